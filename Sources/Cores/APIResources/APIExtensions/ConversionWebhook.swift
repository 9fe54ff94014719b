package import JSON
package import Objects
package import Store

/// Who converts the objects of a definition between its versions (`spec.conversion.webhook`).
package final class ConversionWebhook: Sendable {
    package let server: WebhookServer
    /// In which version of ConversionReview it is asked; nil when it knows none that podmesh does.
    package let reviewVersion: String?
    /// That in which the definition was written.
    package let revision: Revision
    package let memory: ConversionMemory
    /// Completes a stored document by the schema of the version that it names.
    package let completed: @Sendable (JSON) -> JSON

    static let reviewVersions = ["v1", "v1beta1"]
    /// Kubernetes waits as long.
    private static let timeoutSeconds = 30

    /// - Parameter webhook: `spec.conversion.webhook`
    init(
        _ webhook: JSON, since revision: Revision, _ memory: ConversionMemory,
        completed: @escaping @Sendable (JSON) -> JSON
    ) {
        server = WebhookServer(
            webhook["clientConfig"] ?? [:], timeoutSeconds: Self.timeoutSeconds)
        reviewVersion = webhook["conversionReviewVersions"].strings
            .first(where: Self.reviewVersions.contains)
        self.revision = revision
        self.memory = memory
        self.completed = completed
    }
}

/// The text of an object and the version in which it is wanted.
package struct WantedText: Hashable, Sendable {
    package let resource: Resource
    /// That in which the definition was written by which it is converted.
    package let revision: Revision
    package let text: [UInt8]

    package init(resource: Resource, revision: Revision, text: [UInt8]) {
        self.resource = resource
        self.revision = revision
        self.text = text
    }
}
