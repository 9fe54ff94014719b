import APISchema

/// The answers of reviews.
extension BodyTypes {
    static let selfSubjectReviewStatus = ObjectSchema(
        .authentication, "SelfSubjectReviewStatus", "Who the client is."
    ) {
        Field("userInfo", userInfo, "What is known of the client.")
    }

    static let tokenReviewStatus = ObjectSchema(
        .authentication, "TokenReviewStatus", "Whether a token is good, and whose it is."
    ) {
        Field("audiences", .strings, "Who may accept the token, of those that were asked about.")
        Field("authenticated", .boolean, "Whether the token is good.")
        Field("error", .string, "Why it is not.")
        Field("user", userInfo, "Whose it is.")
    }

    private static let userInfo = ObjectSchema(
        .authentication, "UserInfo", "What is known of a user."
    ) {
        Field("extra", .map(of: .strings, keys: .plain), "What else is known of the user.")
        Field("groups", .strings, "The user's groups.")
        Field("uid", .string, "The user's identity.")
        Field("username", .string, "The user's name.")
    }

    static let subjectAccessReviewStatus = ObjectSchema(
        .authorization, "SubjectAccessReviewStatus", "Whether something may be done."
    ) {
        Field("allowed", .boolean, "Whether it may be done.", required: true)
        Field("denied", .boolean, "Whether nobody else may allow it.")
        Field("evaluationError", .string, "What went wrong while it was found out.")
        Field("reason", .string, "Why it may be done or not.")
    }

    static let subjectRulesReviewStatus = ObjectSchema(
        .authorization, "SubjectRulesReviewStatus", "What may be done in a namespace."
    ) {
        Field("evaluationError", .string, "What went wrong while it was found out.")
        Field("incomplete", .boolean, "Whether more may be allowed.", required: true)
        Field("nonResourceRules", .atomicList(nonResourceRule), "Paths.", required: true)
        Field("resourceRules", .atomicList(resourceRule), "Resources.", required: true)
    }

    private static let nonResourceRule = ObjectSchema(
        .authorization, "NonResourceRule", "Verbs that may be used on some paths."
    ) {
        Field("nonResourceURLs", .strings, "The paths; * at the end for all below.")
        Field("verbs", .strings, "What may be done; * for all.", required: true)
    }

    private static let resourceRule = ObjectSchema(
        .authorization, "ResourceRule", "Verbs that may be used on some resources."
    ) {
        Field("apiGroups", .strings, "Groups of the resources; * for all.")
        Field("resourceNames", .strings, "Names of the objects; all when left out.")
        Field("resources", .strings, "Resources, with subresource behind a slash; * for all.")
        Field("verbs", .strings, "What may be done; * for all.", required: true)
    }
}
