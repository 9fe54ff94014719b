import Base
import ContainerRuntime
import HostSystem
import ImagePlan
import Kubelet
import NodeConfiguration
import Objects

/// Where a node's pulls get their blobs: pushed images from servers, and others from a node that
/// has them, before the registry.
struct ImageSupply: ImageSupplier {
    let host: ImageHost
    let keeper: ImageKeeper
    /// So that two Pods do not copy the same blobs.
    private let copies: Exclusion = Exclusion()

    init(host: ImageHost, keeper: ImageKeeper) { (self.host, self.keeper) = (host, keeper) }

    func supply(_ pull: ImagePull) async throws -> String {
        var request: ImageRequest = ImageRequest(
            .offer, about: ImageReference.listed(pull.image), for: pull.need.pod)
        request.architecture = ImageHost.architecture
        if let digest = request.pushedDigest {
            try await copies.within(request.image) {
                try await install(digest, request, pull.store)
            }
            return request.image
        }
        guard host.configuration.kubelet.shareImages, pull.store.lease != nil else {
            return try await pull.fromRegistry().id
        }
        return try await SharedPull(pull, request, host, host.observe()).run(copies)
    }

    private func install(_ digest: String, _ request: ImageRequest, _ store: ContentStore)
        async throws
    {
        let view: ImageHost.View = await host.observe()
        let servers: [ImageLink] = host.liveServers(in: view).compactMap {
            host.link(to: $0, in: view)
        }
        let copy: ImageCopy = ImageCopy(
            configuration: host.configuration, store: store, roomFactor: 0)
        if let cause = try await copy.run(request, fromOneOf: servers) {
            throw ImageError("cannot copy the pushed image: \(cause)")
        }
        do {
            guard let tree = try await store.tree(of: digest) else {
                throw ImageError("its manifest is missing")
            }
            try await store.install(tree, for: ImageHost.architecture, as: request.image)
        } catch {
            // A server's own blobs were only linked, and nothing has read them.
            if !host.isWorker, !Task.isCancelled { _ = try? await keeper.verify(digest) }
            throw ImageError("cannot unpack the pushed image: \(reason(of: error))")
        }
    }
}
