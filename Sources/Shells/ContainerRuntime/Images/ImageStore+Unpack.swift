import GRPCCore
package import ImagePlan
import Kubelet

extension ContentStore {
    /// Unpacks an image whose blobs are under the lease, and only then lets CRI see it.
    package func install(_ tree: ImageTree, for architecture: String, as name: String) async throws
    {
        guard let variant = tree.variant(for: architecture),
            let snapshotter = try await ImageStore(of: runtime).snapshotter
        else { throw ImageError("the container runtime cannot unpack it") }
        let chain: [String] = ImageInventory.chainIDs(of: variant.diffIDs)
        for (index, layer) in zip(chain.indices, variant.layers) {
            try await unpack(
                layer, expecting: variant.diffIDs[index], as: chain[index],
                on: index > 0 ? chain[index - 1] : "", with: snapshotter)
        }
        try await add(
            labels: ["containerd.io/gc.ref.snapshot.\(snapshotter)": chain.last ?? ""],
            to: variant.configuration.digest)
        try await self.name(tree.roots[0], as: name, keeping: tree.blobs(for: architecture))
        // CRI learns of it by an event.
        let deadline: ContinuousClock.Instant = .now + .seconds(30)
        while try await runtime.imageStatus(name, .within(deadline)) == nil {
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func hasSnapshot(_ name: String, of snapshotter: String) async -> Bool {
        (try? await call("snapshots.v1.Snapshots", "Stat", .texts(snapshotter, name))) != nil
    }

    private func unpack(
        _ layer: ImageBlob, expecting diffID: String, as name: String, on parent: String,
        with snapshotter: String
    ) async throws {
        let service: String = "snapshots.v1.Snapshots"
        var hold: WireMessage = .texts(lease ?? "")
        hold.append(2, WireMessage.texts(name, "snapshots/\(snapshotter)").bytes)
        try await call("leases.v1.Leases", "AddResource", hold)
        if await hasSnapshot(name, of: snapshotter) { return }
        let key: String = "\(ImageInventory.draftPrefix)podmesh-\(UInt64.random(in: 0...(.max)))"
        var request: WireMessage = WireMessage()
        request.append(1, layer.descriptor.bytes)
        for mount in try await call(service, "Prepare", .texts(snapshotter, key, parent)).messages(
            1)
        {
            request.append(2, mount.bytes)
        }
        do {
            guard try await call("diff.v1.Diff", "Apply", request).message(1).text(2) == diffID
            else { throw ImageError("its layer \(layer.digest) is not the one that it names") }
            try await call(service, "Commit", .texts(snapshotter, name, key))
        } catch {
            _ = try? await call(service, "Remove", .texts(snapshotter, key))
            // Another Pod's pull may have been quicker.
            guard (error as? RPCError)?.code == .alreadyExists else { throw error }
        }
    }
}
