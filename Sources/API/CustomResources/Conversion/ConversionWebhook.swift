import JSON
import Objects
import Store

/// Who converts the objects of a definition between its versions (`spec.conversion.webhook`).
final class ConversionWebhook: Sendable {
    let server: WebhookServer
    /// In which version of ConversionReview it is asked; nil when it knows none that podmesh does.
    let reviewVersion: String?
    /// That in which the definition was written.
    let revision: Revision
    let memory: ConversionMemory
    /// Completes a stored document by the schema of the version that it names.
    let completed: @Sendable (JSON) -> JSON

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
struct WantedText: Hashable, Sendable {
    let resource: Resource
    /// That in which the definition was written by which it is converted.
    let revision: Revision
    let text: [UInt8]
}
