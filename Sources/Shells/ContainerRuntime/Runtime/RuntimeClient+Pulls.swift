package import Base
import GRPCCore
package import Kubelet
import NIOConcurrencyHelpers

extension RuntimeClient {
    package func pullImages(through supplier: any ImageSupplier) {
        imageSupplier.withLockedValue { $0 = supplier }
    }

    /// - Parameters:
    ///   - stallLimit: how long it may make no progress.
    ///   - need: nil for an image that comes straight from its registry.
    ///   - isResumable: whether what it has fetched stays if its task is cancelled.
    package func pullImage(
        _ image: String, _ credentials: [RegistryCredential], stallLimit: Span,
        for need: ImageNeed? = nil, isResumable: Bool = false
    ) async throws -> ImageState? {
        let name: String =
            isResumable
            ? Base64.encodeForURL(SHA2.digest256(Array(image.utf8))).filter(\.isLetter)
            : String(UInt64.random(in: 0 ... .max))
        let lease: PullLease? = await PullLease(named: name, on: self)
        let pull: ImagePull = ImagePull(
            image: image, credentials: credentials, need: need ?? ImageNeed(),
            stallLimit: stallLimit, lease: lease, runtime: self)
        do {
            let id: String =
                if need != nil, let supplier = imageSupplier.withLockedValue({ $0 }) {
                    try await supplier.supply(pull)
                } else {
                    try await pull.fromRegistry().id
                }
            await lease?.delete()
            return try await imageStatus(id, named: image, .within(.now + .seconds(120)))
        } catch {
            // After any other failure the download may be corrupt, or have filled the disk.
            if isResumable, Task.isCancelled { lease?.leave() } else { await lease?.delete() }
            throw error
        }
    }
}
