import Base
import GRPCCore
package import ImagePlan
package import Kubelet
import SwiftProtobuf

/// Gets images from elsewhere before, or instead of, their registry.
package protocol ImageSupplier: Sendable {
    /// Returns the image's ID, or a name by which CRI knows it.
    func supply(_ pull: ImagePull) async throws -> String
}

/// One pull that the kubelet has asked for.
package struct ImagePull: Sendable {
    package struct Outcome: Sendable {
        package let id: String
        /// The one that the registry has accepted.
        package let credential: RegistryCredential?
    }

    /// How often a pull's progress is read within its stall limit.
    private static let looksPerStall: Int64 = 10

    package let image: String
    package let credentials: [RegistryCredential]
    package let need: ImageNeed
    /// How long it may make no progress. containerd 1.6 has no such limit.
    let stallLimit: Span
    let lease: PullLease?
    let runtime: RuntimeClient

    /// What is written to it stays for as long as the pull lasts, and is not downloaded.
    package var store: ContentStore {
        var store: ContentStore = ContentStore(.pods, of: runtime)
        store.lease = lease?.id
        return store
    }

    package func progress() async -> PullProgress? { try? await lease?.progress() }

    /// Those of the registry's manifest that the node has yet to unpack; nil until that and the
    /// configuration have arrived.
    package func layers() async -> [ImageBlob]? {
        guard let manifest = await progress()?.manifest,
            let variant = try? await store.tree(of: manifest)?.variants.first,
            let snapshotter = try? await ImageStore(of: runtime).snapshotter
        else { return nil }
        var layers: [ImageBlob] = []
        for (layer, name) in zip(variant.layers, ImageInventory.chainIDs(of: variant.diffIDs))
        where await !store.hasSnapshot(name, of: snapshotter) {
            layers.append(layer)
        }
        return layers
    }

    /// Takes as long as the pull advances. Throws the registry's last response when that accepts
    /// none of the logins.
    package func fromRegistry() async throws -> Outcome {
        try await withThrowingTaskGroup(of: Outcome.self) { group in
            group.addTask {
                for credential in credentials.dropLast() {
                    if let outcome = try? await attempt(credential) { return outcome }
                    try Task.checkCancellation()
                }
                return try await attempt(credentials.last)
            }
            group.addTask { throw try await stall() }
            defer { group.cancelAll() }
            guard let outcome = try await group.next() else { throw CancellationError() }
            return outcome
        }
    }

    /// Returns the error of the pull once it has stalled.
    private func stall() async throws -> RPCError {
        var last: PullProgress = PullProgress()
        var idleLooks: Int64 = 0
        while idleLooks < Self.looksPerStall {
            try await Task.sleep(for: .nanoseconds(stallLimit.nanoseconds / Self.looksPerStall))
            let current: PullProgress = await progress() ?? last
            idleLooks = current == last ? idleLooks + 1 : 0
            last = current
        }
        return RPCError(
            code: .deadlineExceeded,
            message: "the pull made no progress for \(Int(stallLimit.seconds)) s")
    }

    private func attempt(_ credential: RegistryCredential?) async throws -> Outcome {
        var options: CallOptions = .within(.now)
        options.timeout = nil
        var metadata: Metadata = [:]
        if let lease { metadata.addString(lease.id, forKey: "containerd-lease") }
        var request: Runtime_V1_PullImageRequest = .with { $0.image.image = image }
        if let credential {
            // Without the server, as Kubernetes sends it: the runtime would take it for a URL, and
            // for the one host that it asks, which Docker's registry is not.
            request.auth.username = credential.username
            request.auth.password = credential.password
        }
        let id: String =
            try await runtime.images.pullImage(request, metadata: metadata, options: options)
            .imageRef
        return Outcome(id: id, credential: credential)
    }
}
