import Base
import GRPCCore
import HostSystem
import Objects

/// Compares unpacked layers with the blobs that they came from, and mends those that differ.
/// Where the blob is lost too, it removes the layer and its images, so that a pull starts afresh.
package struct ImageRepair {
    package enum Scope: Sendable {
        /// Layers whose blobs containerd has discarded stay unchecked.
        case all
        case images([String])
        /// These layers and blobs. Nothing has relied on them, so in doubt they go.
        case unsynced(Set<String>)
    }

    /// From the best to the worst.
    package enum Outcome: Sendable, Comparable {
        case sound
        case repaired
        case unchecked
        case removed(cause: String)
        /// It would have been removed, but containers use the layer.
        case inUse(cause: String)
    }

    private let store: ImageStore
    private let scope: Scope
    private let inventory: ImageInventory
    private var images: [ImageStore.Image] = []
    private var lostBlobs: Set<String> = []
    /// By the names of layers.
    private var outcomes: [String: Outcome] = [:]

    /// Returns the outcome for each image that is affected, sorted by name. It can be repeated
    /// after an interruption.
    package static func run(_ scope: Scope, on runtime: RuntimeClient) async throws
        -> [(image: String, outcome: Outcome)]
    {
        var repair: ImageRepair = try await ImageRepair(ImageStore(of: runtime), scope)
        return try await repair.run()
    }

    private init(_ store: ImageStore, _ scope: Scope) async throws {
        (self.store, self.scope) = (store, scope)
        inventory = try await store.inventory()
    }

    private mutating func run() async throws -> [(image: String, outcome: Outcome)] {
        for blob in inventory.blobs where try await !store.content.has(blob) {
            lostBlobs.insert(blob)
        }
        images = try await store.images(reading: inventory.blobs.subtracting(lostBlobs))
        let chosen: Set<String> = try choose()
        // The layers of an interrupted pull belong to no image, but the next pull would use them.
        for name in images.flatMap(\.layers).map(\.name) + inventory.snapshots.map(\.name)
        where chosen.contains(name) && outcomes[name] == nil {
            guard let layer = inventory.snapshots.first(where: { $0.name == name }) else {
                continue
            }
            let outcome: Outcome = try await check(layer)
            outcomes[name] = outcome
        }
        lostBlobs.formIntersection(chosen)
        // A lost blob is the evidence that lets the next run remove a layer that is now in use.
        for layer in images.flatMap(\.layers) {
            if case .inUse = outcomes[layer.name] { lostBlobs.remove(layer.blob) }
        }
        var results: [(image: String, outcome: Outcome)] = []
        for image in images {
            var found: [Outcome] = image.layers.compactMap { outcomes[$0.name] }
            // Without its manifest or its configuration, no container can be created from it.
            if let lost = image.ownBlobs.first(where: lostBlobs.contains) {
                try await remove(image)
                found.append(.removed(cause: "the blob \(lost) is missing"))
            } else if image.layers.isEmpty, chosen.isSuperset(of: image.blobs) {
                found.append(try await check(unreadable: image))
            }
            let name: String? =
                image.names.first { !$0.containsBytes("sha256:") } ?? image.names.first
            if let name, let worst = found.max() { results.append((name, worst)) }
        }
        try await removeLostBlobs()
        return results.sorted { $0.image < $1.image }
    }

    /// The names of the layers and blobs to check.
    private func choose() throws -> Set<String> {
        var chosen: [ImageStore.Image] = images
        switch scope {
        case .unsynced(let names): return names
        case .all: break
        case .images(let names):
            chosen = try names.map { name in
                let forms: [String] = [name, ImageReference.listed(name)]
                guard let image = images.first(where: { $0.names.contains(where: forms.contains) })
                else {
                    throw ShellError(
                        .badRequest, "repair \(name)", underlying: "this node has no such image")
                }
                return image
            }
        }
        return Set(chosen.flatMap { $0.layers.map(\.name) + $0.blobs })
    }

    private func check(unreadable image: ImageStore.Image) async throws -> Outcome {
        guard case .images = scope else { return .unchecked }
        try await remove(image)
        return .removed(cause: "its list of layers cannot be read")
    }

    private mutating func check(_ snapshot: ImageInventory.Snapshot) async throws -> Outcome {
        let sources: [ImageStore.Layer] = images.flatMap(\.layers).filter {
            $0.name == snapshot.name && inventory.blobs.contains($0.blob)
        }
        guard store.mayRestoreLayers, let layer = sources.first else {
            if case .all = scope { return .unchecked }
            return try await discard(snapshot.name, because: "a layer cannot be unpacked again")
        }
        do {
            return try await store.restore(layer, parent: snapshot.parent) ? .repaired : .sound
        } catch {
            guard await isReasonToDiscard(error, layer) else { throw error }
            let cause: String = (error as? RPCError)?.message ?? "\(error)"
            let outcome: Outcome = try await discard(snapshot.name, because: cause)
            if case .removed = outcome { lostBlobs.insert(layer.blob) }
            return outcome
        }
    }

    /// A full disk or a stopped runtime says nothing about an image, which may be the only copy.
    private func isReasonToDiscard(_ error: any Error, _ layer: ImageStore.Layer) async -> Bool {
        let failure: RPCError? = error as? RPCError
        if failure?.code == .unavailable || Task.isCancelled { return false }
        if case .unsynced = scope { return true }
        let lacksDirectory: Bool = failure?.message.containsBytes("failed to stat parent") == true
        if lacksDirectory || lostBlobs.contains(layer.blob) { return true }
        return await store.isCorrupt(blob: layer.blob)
    }

    /// The images go first, so that an interruption leaves none that lacks a layer.
    private mutating func discard(_ layer: String, because cause: String) async throws -> Outcome {
        guard let order = try await store.inventory().removalOrder(of: layer) else {
            return .inUse(cause: cause)
        }
        let affected: [ImageStore.Image] = images.filter { $0.layers.contains { $0.name == layer } }
        try await endLeases(on: Set(order + affected.flatMap(\.ownBlobs)))
        for image in affected { try await remove(image) }
        for name in order {
            let request: WireMessage = .texts(store.snapshotter ?? "", name)
            try await delete("snapshots.v1.Snapshots", "Remove", request)
            outcomes[name] = .removed(cause: cause)
        }
        return .removed(cause: cause)
    }

    /// An interrupted pull leaves a lease for a day. Once containerd's garbage collector has taken
    /// a layer's child, it alone can remove that layer, and it spares what a lease holds.
    private func endLeases(on names: Set<String>) async throws {
        let service: String = "leases.v1.Leases"
        for lease in try await store.call(service, "List", WireMessage()).messages(1) {
            let held: WireMessage? = try? await store.call(
                service, "ListResources", .texts(lease.text(1)))
            guard held?.messages(1).contains(where: { names.contains($0.text(1)) }) == true
            else { continue }
            try await delete(service, "Delete", ImageStore.deletion(of: lease.text(1)))
        }
    }

    private func remove(_ image: ImageStore.Image) async throws {
        for name in image.names {
            try await delete("images.v1.Images", "Delete", ImageStore.deletion(of: name))
        }
    }

    /// containerd downloads no blob that its database lists.
    private func removeLostBlobs() async throws {
        for blob in lostBlobs { try await delete("content.v1.Content", "Delete", .texts(blob)) }
    }

    private func delete(_ service: String, _ method: String, _ request: WireMessage) async throws {
        try await ignoringNotFound { try await store.call(service, method, request) }
    }
}
