import APIResources
import JSON
import Objects
import Synchronization

/// The answers of aggregated discovery, which are made on first use and kept. Each has a tag by
/// which clients ask whether their copy is still good.
final class AggregatedDiscovery: Sendable {
    private struct Answer: Sendable {
        let bytes: [UInt8]
        let tag: String
    }

    private let documents: DiscoveryDocuments
    /// That of the core group stands under true.
    private let answers = Mutex<[Bool: Answer]>([:])

    init(_ registry: ResourceRegistry) { documents = DiscoveryDocuments(registry: registry) }

    /// - Parameter known: the tag of the answer that the client has.
    func response(core isCore: Bool, contentType: String, known: String?) -> APIResponse {
        let answer = answer(core: isCore)
        return .tagged(
            answer.bytes, answer.tag, known: known, contentType: contentType, caching: "public")
    }

    private func answer(core isCore: Bool) -> Answer {
        answers.withLock { answers in
            if let known = answers[isCore] { return known }
            let bytes = documents.aggregated(core: isCore).bytes
            let answer = Answer(bytes: bytes, tag: "\"\(OpenAPIDocuments.hash(bytes))\"")
            answers[isCore] = answer
            return answer
        }
    }
}
