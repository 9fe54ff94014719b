package import APISchema
import JSON

/// Which server answers for a group version.
extension ApiregistrationV1 {
    package static let apiService = ObjectSchema(
        .apiregistration, "APIService",
        "Says which server answers for a group version; its name is VERSION.GROUP."
    ) {
        MetaV1.header
        Field("spec", apiServiceSpec, "The group version and where its server is.", default: [:])
        Field("status", apiServiceStatus, "Whether the server answers.")
    }

    private static let apiServiceSpec = ObjectSchema(
        .apiregistration, "APIServiceSpec", "A group version and where its server is."
    ) {
        Field(
            "caBundle", .bytes,
            "The certificates, in PEM, of who signs the server's; the machine's own without.")
        Field("group", .string, "Name of the API group.")
        Field(
            "groupPriorityMinimum", .int32,
            "How early clients look into the group, 1 to 20000: the highest number first.",
            required: true, mayBeEmpty: true)
        Field(
            "insecureSkipTLSVerify", .boolean,
            "Whether the server may show any certificate; better give a caBundle.")
        Field(
            "service", serviceReference,
            "The Service of the server; without one, this server answers itself.")
        Field("version", .string, "Name of the version, such as v1.")
        Field(
            "versionPriority", .int32,
            "The place of the version within its group, 1 to 1000: the highest number first.",
            required: true, mayBeEmpty: true)
    }

    private static let serviceReference = ObjectSchema(
        .apiregistration, "ServiceReference", "Names a Service."
    ) {
        Field("name", .string, "Name of the Service.")
        Field("namespace", .string, "Namespace of the Service.")
        Field("port", .int32, "The port of the Service.", default: 443)
    }

    private static let apiServiceStatus = ObjectSchema(
        .apiregistration, "APIServiceStatus", "Whether the server answers."
    ) {
        Field("conditions", .list(apiServiceCondition, by: "type"), "What is true of the server.")
    }

    private static let apiServiceCondition = ObjectSchema(
        .apiregistration, "APIServiceCondition", "Something that is true of the server, or not."
    ) {
        Field("lastTransitionTime", .time, "When the status last changed.")
        Field("message", .string, "Why, for people.")
        Field("reason", .string, "Why, in one word.")
        Field("status", .string, "True, False or Unknown.", required: true)
        Field("type", .string, "Available.", required: true)
    }
}
