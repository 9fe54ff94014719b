package import APISchema

/// The types of answers that are no stored documents. OpenAPI and protobuf need them.
package enum AnswerTypes {
    private static let typeFields = [
        Field("apiVersion", .string, "Group and version of the type of this document."),
        Field("kind", .string, "The type of this document."),
    ]

    package static let status = ObjectSchema(.meta, "Status", "How a request ended.") {
        typeFields
        Field("code", .int32, "The HTTP status code of the response.")
        Field("details", statusDetails, "Of which object it tells, and what was wrong.")
        Field("message", .string, "What happened, for people.")
        Field("metadata", MetaV1.listMeta, "How a list that has expired may be continued.")
        Field("reason", .string, "Why it failed, in one word.")
        Field("status", .string, "Success or Failure.")
    }

    private static let statusDetails = ObjectSchema(
        .meta, "StatusDetails", "What a Status tells beside its reason."
    ) {
        Field("causes", .atomicList(statusCause), "The faults, one by one.")
        Field("group", .string, "Group of the object.")
        Field("kind", .string, "Kind or resource of the object.")
        Field("name", .string, "Name of the object.")
        Field("retryAfterSeconds", .int32, "Seconds after which to ask again.")
        Field("uid", .string, "UID of the object.")
    }

    private static let statusCause = ObjectSchema(.meta, "StatusCause", "One fault.") {
        Field("field", .string, "The path of the field that has it.")
        Field("message", .string, "What is wrong, for people.")
        Field("reason", .string, "What is wrong, in one word.")
    }

    package static let partialMetadata: ObjectSchema = ObjectSchema(
        .meta, "PartialObjectMetadata", "The metadata of an object of any kind."
    ) {
        MetaV1.header
    }

    package static let watchEvent = ObjectSchema(
        .meta, "WatchEvent", "One change that a watch tells."
    ) {
        Field("type", .string, "ADDED, MODIFIED, DELETED, BOOKMARK or ERROR.", required: true)
        Field("object", .any(.object), "The object, or the Status of an error.", required: true)
    }

    /// That of ``BodyTypes``, with the answer.
    package static let tokenRequest = ObjectSchema(
        .authentication, "TokenRequest", "Asks for a token of a service account."
    ) {
        MetaV1.header
        Field("spec", BodyTypes.tokenRequestSpec, "What is asked.", required: true)
        Field("status", tokenRequestStatus, "The answer.")
    }

    private static let tokenRequestStatus = ObjectSchema(
        .authentication, "TokenRequestStatus", "A token that was issued."
    ) {
        Field("token", .string, "The token.", required: true)
        Field("expirationTimestamp", .time, "When it ends.", required: true)
    }

    package static let version = ObjectSchema(
        .custom(prefix: "io.k8s.apimachinery.pkg.version."), "Info", "What the server is."
    ) {
        Field("major", .string, "First number of the API's version.", required: true)
        Field("minor", .string, "Second number of the API's version.", required: true)
        Field("gitVersion", .string, "The whole version.", required: true)
        Field("gitCommit", .string, "The commit that was built.", required: true)
        Field("gitTreeState", .string, "Whether the sources had other changes.", required: true)
        Field("buildDate", .string, "When it was built.", required: true)
        Field("goVersion", .string, "The version of the language.", required: true)
        Field("compiler", .string, "What built it.", required: true)
        Field("platform", .string, "Operating system and CPU architecture.", required: true)
        Field("emulationMajor", .string, "First number of the version that it acts as.")
        Field("emulationMinor", .string, "Second number of the version that it acts as.")
        Field("minCompatibilityMajor", .string, "First number of the oldest that it works with.")
        Field("minCompatibilityMinor", .string, "Second number of the oldest that it works with.")
    }
}

extension AnswerTypes {
    /// The answers of `/api`, `/apis` and what lies below them.
    package static let discovery = [versions, groupList, group, resourceList]

    private static let versions = ObjectSchema(
        .meta, "APIVersions", "The versions of the core group."
    ) {
        typeFields
        Field("versions", .strings, "Their names.", required: true)
        Field(
            "serverAddressByClientCIDRs", .atomicList(address), "Where clients reach the server.",
            required: true)
    }

    private static let groupList = ObjectSchema(.meta, "APIGroupList", "The groups served.") {
        typeFields
        Field("groups", .atomicList(group), "All but the core group.", required: true)
    }

    private static let group = ObjectSchema(.meta, "APIGroup", "A group and its versions.") {
        typeFields
        Field("name", .string, "Name of the group.", required: true)
        Field("versions", .atomicList(groupVersion), "The versions served.", required: true)
        Field("preferredVersion", groupVersion, "The one to use when in doubt.")
        Field(
            "serverAddressByClientCIDRs", .atomicList(address), "Where clients reach the server.")
    }

    private static let groupVersion = ObjectSchema(
        .meta, "GroupVersionForDiscovery", "A version of a group."
    ) {
        Field("groupVersion", .string, "As apiVersion writes it.", required: true)
        Field("version", .string, "The version alone.", required: true)
    }

    private static let address = ObjectSchema(
        .meta, "ServerAddressByClientCIDR", "Where some clients reach the server."
    ) {
        Field("clientCIDR", .string, "The addresses of the clients.", required: true)
        Field("serverAddress", .string, "Host and port of the server.", required: true)
    }

    private static let resourceList = ObjectSchema(
        .meta, "APIResourceList", "The resources of one version of a group."
    ) {
        typeFields
        Field("groupVersion", .string, "As apiVersion writes it.", required: true)
        Field("resources", .atomicList(resource), "With their subresources.", required: true)
    }

    private static let resource = ObjectSchema(
        .meta, "APIResource", "A resource or subresource, and what can be done with it."
    ) {
        Field("name", .string, "Its name in paths.", required: true)
        Field("singularName", .string, "The word for one of its objects.", required: true)
        Field("namespaced", .boolean, "Whether its objects are in namespaces.", required: true)
        Field("kind", .string, "The type of its documents.", required: true)
        Field("verbs", .strings, "The requests that it takes.", required: true)
        Field("categories", .strings, "Names of sets of resources that it is part of.")
        Field("group", .string, "The group of its documents, where it is another.")
        Field("shortNames", .strings, "Its abbreviations.")
        Field("storageVersionHash", .string, "Changes with the version in which it is stored.")
        Field("version", .string, "The version of its documents, where it is another.")
    }
}
