package import APISchema
import JSON

/// Which webhooks judge writes, and which may change them first.
extension AdmissionregistrationV1 {
    package static let placeMissing = "exactly one of url or service is required"

    package static let mutatingWebhookConfiguration = ObjectSchema(
        .admissionregistration, "MutatingWebhookConfiguration",
        "Webhooks that may change what is written, and reject it."
    ) {
        MetaV1.header
        Field("webhooks", .list(mutatingWebhook, by: "name"), "The webhooks, in their order.")
    }

    package static let validatingWebhookConfiguration = ObjectSchema(
        .admissionregistration, "ValidatingWebhookConfiguration",
        "Webhooks that may reject what is written."
    ) {
        MetaV1.header
        Field("webhooks", .list(validatingWebhook, by: "name"), "The webhooks.")
    }

    private static let mutatingWebhook = ObjectSchema(
        .admissionregistration, "MutatingWebhook", "Who may change writes, and which."
    ) {
        webhookFields
        Field(
            "reinvocationPolicy", .choice(["IfNeeded", "Never"]),
            "Whether the webhook is asked again when a later one changed the object.",
            default: "Never")
    }

    private static let validatingWebhook = ObjectSchema(
        .admissionregistration, "ValidatingWebhook",
        "A webhook, and the writes that it is called for."
    ) {
        webhookFields
    }

    private static let webhookFields: [Field] = [
        Field(
            "admissionReviewVersions", .strings,
            "The versions of AdmissionReview that the webhook knows; the first one counts.",
            required: true, missing: "must specify one of v1, v1beta1"),
        Field(
            "clientConfig", .object(webhookClientConfig), "Where the webhook is.", required: true,
            missing: placeMissing),
        Field(
            "failurePolicy", .choice(["Fail", "Ignore"]),
            "What becomes of a write when the webhook does not answer.", default: "Fail"),
        Field(
            "matchConditions", .list(matchCondition, by: "name"),
            "Expressions that must be true of a write."),
        Field(
            "matchPolicy", .choice(["Equivalent", "Exact"]),
            "Whether rules also mean other versions of the resources that they name.",
            default: "Equivalent"),
        Field("name", .string, "A domain of at least three parts.", required: true),
        Field(
            "namespaceSelector", MetaV1.labelSelector, "Selects by the labels of the namespace.",
            default: [:]),
        Field(
            "objectSelector", MetaV1.labelSelector,
            "Selects by the labels of the object, old or new.", default: [:]),
        Field("rules", .atomicList(ruleWithOperations), "The writes; one rule must match."),
        Field(
            "sideEffects", .choice(["None", "NoneOnDryRun"]),
            "Whether the webhook does more than answer; nobody tries a write with one that does.",
            required: true, missing: "must specify one of None, NoneOnDryRun"),
        Field(
            "timeoutSeconds", .int32, "How long an answer may take, 1 to 30 seconds.",
            default: 10),
    ]

    static let matchCondition = ObjectSchema(
        .admissionregistration, "MatchCondition", "An expression that must be true of a write."
    ) {
        Field("expression", .string, "The expression, in CEL.", required: true)
        Field("name", .string, "Name of the condition.", required: true)
    }

    private static let ruleWithOperations = ObjectSchema(
        .admissionregistration, "RuleWithOperations", "Chooses writes by what they write."
    ) {
        ruleFields
    }

    static let ruleFields: [Field] = [
        Field("apiGroups", .strings, "API groups, or * for all."),
        Field("apiVersions", .strings, "Versions, or * for all."),
        Field("operations", .strings, "CREATE, UPDATE, DELETE, CONNECT, or * for all."),
        Field(
            "resources", .strings,
            "Resources by their plural names; pods/status is a subresource, */* is everything."),
        Field(
            "scope", .choice(["*", "Cluster", "Namespaced"]),
            "Whether the resources have namespaces; * for both.", default: "*"),
    ]

    private static let webhookClientConfig = ObjectSchema(
        .admissionregistration, "WebhookClientConfig", "Where a webhook is: a Service or a URL."
    ) {
        Field(
            "caBundle", .bytes,
            "The certificates, in PEM, of who signs the webhook's; the machine's own without.")
        Field("service", serviceReference, "The Service of the webhook.")
        Field("url", .string, "The address of a webhook without Service: https://host[:port]/path.")
    }

    private static let serviceReference = ObjectSchema(
        .admissionregistration, "ServiceReference", "Names a Service."
    ) {
        Field(
            "name", .string, "Name of the Service.", required: true,
            missing: "service name is required")
        Field(
            "namespace", .string, "Namespace of the Service.", required: true,
            missing: "service namespace is required")
        Field("path", .string, "The path that is asked for.")
        Field("port", .int32, "The port of the Service.", default: 443)
    }
}
