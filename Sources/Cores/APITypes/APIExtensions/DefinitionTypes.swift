package import APISchema
import JSON

extension ApiextensionsV1 {
    private static let package = APIPackage.apiextensions
    package static let columnTypes = ["boolean", "date", "integer", "number", "string"]

    package static let customResourceDefinition = ObjectSchema(
        package, "CustomResourceDefinition", "Adds a resource to the API."
    ) {
        MetaV1.header
        Field("spec", spec, "The resource.", required: true, default: [:])
        Field("status", status, "What became of the definition.", default: [:])
    }

    private static let spec = ObjectSchema(
        package, "CustomResourceDefinitionSpec", "The names, versions and form of a resource."
    ) {
        Field("conversion", conversion, "How documents of one version become those of another.")
        Field("group", .string, "The API group; a domain.", required: true)
        Field("names", names, "What the resource is called.", required: true, default: [:])
        Field(
            "preserveUnknownFields", .boolean,
            "Older form of x-kubernetes-preserve-unknown-fields; must be false.")
        Field("scope", .string, "Cluster or Namespaced.", required: true)
        Field(
            "versions", .atomicList(version), "The versions in which the resource is served.",
            required: true)
    }

    private static let names = ObjectSchema(
        package, "CustomResourceDefinitionNames", "What a resource is called."
    ) {
        Field("categories", .strings, "Groups of resources that the resource belongs to.")
        Field("kind", .string, "The type that documents say, in the singular.", required: true)
        Field("listKind", .string, "The type that lists say; the kind with List by default.")
        Field("plural", .string, "The name in paths.", required: true)
        Field("shortNames", .strings, "Short names for command lines.")
        Field("singular", .string, "The name of one; the kind in lower case by default.")
    }

    private static let version = ObjectSchema(
        package, "CustomResourceDefinitionVersion", "One version of a resource."
    ) {
        Field(
            "additionalPrinterColumns", .atomicList(column), "Columns of tables beside the name.")
        Field("deprecated", .boolean, "Whether clients are warned of the version.")
        Field("deprecationWarning", .string, "What they are told; a plain sentence by default.")
        Field("name", .string, "The name in paths, such as v1.", required: true)
        Field("schema", validation, "What documents look like.")
        Field("selectableFields", .atomicList(selectableField), "What field selectors may name.")
        Field(
            "served", .boolean, "Whether clients may use the version.", required: true,
            mayBeEmpty: true)
        Field(
            "storage", .boolean, "Whether documents are kept in this version.", required: true,
            mayBeEmpty: true)
        Field("subresources", subresources, "What each object has below its path.")
    }

    private static let validation = ObjectSchema(
        package, "CustomResourceValidation", "What documents must look like."
    ) {
        Field("openAPIV3Schema", .userSchema(.alone), "A structural schema of OpenAPI v3.")
    }

    private static let column = ObjectSchema(
        package, "CustomResourceColumnDefinition", "One column of a table."
    ) {
        Field("description", .string, "What the column tells.")
        Field("format", .string, "The format of the values, as in OpenAPI.")
        Field("jsonPath", .string, "Where documents hold the value.", required: true)
        Field("name", .string, "The title of the column.", required: true)
        Field("priority", .int32, "Columns above 0 are shown only in wide output.")
        Field(
            "type", .string, "The type of the values, as in OpenAPI.", required: true,
            missing: "must be one of " + columnTypes.joined(separator: ","))
    }

    private static let selectableField = ObjectSchema(
        package, "SelectableField", "A field that selectors may name."
    ) {
        Field("jsonPath", .string, "Where documents hold the value.", required: true)
    }

    private static let subresources = ObjectSchema(
        package, "CustomResourceSubresources", "What each object has below its path."
    ) {
        Field("scale", scale, "The number of replicas of an object.")
        Field("status", statusSubresource, "Whether the status is written apart from the rest.")
    }

    private static let statusSubresource = ObjectSchema(
        package, "CustomResourceSubresourceStatus", "That the status is written apart."
    ) {}

    private static let scale = ObjectSchema(
        package, "CustomResourceSubresourceScale", "Where the numbers of a Scale stand."
    ) {
        Field("labelSelectorPath", .string, "Where the status holds a selector as text.")
        Field("specReplicasPath", .string, "Where the spec holds how many.", required: true)
        Field(
            "statusReplicasPath", .string, "Where the status holds how many there are.",
            required: true)
    }

    private static let conversion = ObjectSchema(
        package, "CustomResourceConversion",
        "How documents of one version become those of another."
    ) {
        Field("strategy", .string, "None or Webhook.", required: true)
        Field("webhook", webhook, "Who converts, with the strategy Webhook.")
    }

    private static let webhook = ObjectSchema(
        package, "WebhookConversion", "Who converts documents."
    ) {
        Field("clientConfig", clientConfig, "Where the webhook is.")
        Field(
            "conversionReviewVersions", .strings,
            "The versions of ConversionReview that the webhook knows.", required: true)
    }

    private static let clientConfig = ObjectSchema(
        package, "WebhookClientConfig", "Where a webhook is."
    ) {
        Field("caBundle", .bytes, "The certificates of who signs that of the webhook.")
        Field("service", service, "The Service of the webhook.")
        Field("url", .string, "The address of a webhook without Service.")
    }

    private static let service = ObjectSchema(
        package, "ServiceReference", "The Service of a webhook."
    ) {
        Field(
            "name", .string, "Name of the Service.", required: true,
            missing: "service name is required")
        Field(
            "namespace", .string, "Namespace of the Service.", required: true,
            missing: "service namespace is required")
        Field("path", .string, "The path of the webhook.")
        Field("port", .port, "The port of the Service.", default: 443)
    }

    private static let status = ObjectSchema(
        package, "CustomResourceDefinitionStatus", "What became of a definition."
    ) {
        Field("acceptedNames", names, "The names by which the resource is served.", default: [:])
        Field("conditions", .list(condition, by: "type"), "What is true of the definition.")
        Field("observedGeneration", .int64, "The generation that the status tells of.")
        Field("storedVersions", .strings, "The versions in which documents were ever kept.")
    }

    private static let condition = ObjectSchema(
        package, "CustomResourceDefinitionCondition", "One thing that is true of a definition."
    ) {
        Field("lastTransitionTime", .time, "When the condition last changed.")
        Field("message", .string, "Why, for people.")
        Field("observedGeneration", .int64, "The generation that the condition tells of.")
        Field("reason", .string, "Why, in one word.")
        Field("status", .string, "True, False or Unknown.", required: true)
        Field("type", .string, "Name of the condition.", required: true)
    }
}
