import Base
import ContainerRuntime
import ImagePlan
import NodeConfiguration

/// Copies the blobs that this node lacks from another node.
struct ImageCopy: Sendable {
    let configuration: MachineConfiguration
    /// With a lease.
    let store: ContentStore
    /// How many times their size must fit on the disk, above what Pods need. With 0, it tries.
    let roomFactor: Int64
    /// Gets the size of each piece. It throws to end the copy.
    var onProgress: @Sendable (Int) throws -> Void = { _ in }

    func run(_ offer: ImageOffer, _ request: ImageRequest, from link: ImageLink) async throws {
        guard offer.isValid else { throw ImageError("its list of blobs is malformed") }
        var missing: [ImageBlob] = []
        for blob in offer.blobs {
            try onProgress(0)
            if try await !store.link(blob) { missing.append(blob) }
        }
        if missing.bytes * roomFactor > 0 {
            try await configuration.requireRoom(
                for: missing.bytes * roomFactor, in: store.directory())
        }
        var absence: ImageLink.Absence?
        for blob in missing {
            do {
                try await copy(blob, request, from: link)
            } catch let error as ImageLink.Absence {
                // It may still have the others.
                absence = error
            }
        }
        if let absence { throw absence }
    }

    private func copy(_ blob: ImageBlob, _ request: ImageRequest, from link: ImageLink) async throws
    {
        var request: ImageRequest = request
        request.action = .blob(digest: blob.digest)
        try await store.write(blob) { [request] sink in
            try await link.stream(request) { bytes in
                try onProgress(bytes.count)
                try await sink(bytes)
            }
        }
    }

    /// Copies a pushed image from the first server that can give it. Returns why none could.
    func run(_ request: ImageRequest, fromOneOf servers: [ImageLink]) async throws -> String? {
        var causes: [String] = []
        for link in servers {
            do {
                try await run(link.ask(request), request, from: link)
                return nil
            } catch {
                try Task.checkCancellation()
                let cause: String = reason(of: error)
                if !causes.contains(where: { $0.hasByteSuffix(cause) }) {
                    causes.append("from \(link.node): \(cause)")
                }
            }
        }
        return causes.isEmpty
            ? "there is no other server to copy it from" : causes.joined(separator: "; ")
    }
}
