import APIResources
import APISchema
import APITypes
import Objects

/// A resource that is only ever created and never stored: its answer is in the response.
struct ReviewKind: Sendable, Equatable {
    let group: String
    let plural: String
    let kind: String
    let isNamespaced: Bool
    /// What decoding and OpenAPI must know of it.
    let definition: ResourceDefinition
    var version: String { "v1" }
    var apiVersion: String { "\(group)/\(version)" }

    static let all = [
        selfSubjectReview, tokenReview, localSubjectAccessReview, selfSubjectAccessReview,
        selfSubjectRulesReview, subjectAccessReview,
    ]

    static let selfSubjectReview = ReviewKind(
        "authentication.k8s.io", "selfsubjectreviews", BodyTypes.selfSubjectReview)
    static let tokenReview = ReviewKind(
        "authentication.k8s.io", "tokenreviews", BodyTypes.tokenReview)
    static let localSubjectAccessReview = ReviewKind(
        "authorization.k8s.io", "localsubjectaccessreviews", BodyTypes.localSubjectAccessReview,
        isNamespaced: true)
    static let selfSubjectAccessReview = ReviewKind(
        "authorization.k8s.io", "selfsubjectaccessreviews", BodyTypes.selfSubjectAccessReview)
    static let selfSubjectRulesReview = ReviewKind(
        "authorization.k8s.io", "selfsubjectrulesreviews", BodyTypes.selfSubjectRulesReview)
    static let subjectAccessReview = ReviewKind(
        "authorization.k8s.io", "subjectaccessreviews", BodyTypes.subjectAccessReview)

    private init(
        _ group: String, _ plural: String, _ schema: ObjectSchema, isNamespaced: Bool = false
    ) {
        self.group = group
        self.plural = plural
        kind = schema.name
        self.isNamespaced = isNamespaced
        definition = ResourceDefinition(
            Resource(
                group: group, version: "v1", plural: plural, kind: schema.name,
                isNamespaced: isNamespaced),
            verbs: ["create"], schema: schema, columns: [], strategy: .unstored())
    }

    static func == (left: ReviewKind, right: ReviewKind) -> Bool {
        left.definition === right.definition
    }
}
