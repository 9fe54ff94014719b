import Base
import GRPCCore
import HostSystem
import Kubelet
package import Logging
import NIOConcurrencyHelpers

/// Lets the kubelet see an image only once it would survive a power cut.
///
/// containerd commits a layer to its database while the layer's files are still in the page cache.
/// This syncs them, and then lists the layer in a file. After a boot, whatever containerd has and
/// the file lacks may be torn, and goes through ``ImageRepair``.
package final class DurableImages: Sendable {
    private struct State {
        /// The stamps of layers and blobs; see ``ImageInventory/stamps``.
        var synced: Set<String> = []
        /// These stay out of the file, so that the next boot checks them.
        var doubted: Set<String> = []
        var imageIDs: Set<String> = []
    }

    /// The file has the boot ID in its first line, and a stamp in each other line.
    package static let fileName: String = "synced-layers"

    private let runtime: RuntimeClient
    private let directory: String
    private let logger: Logger
    private let bootID: String
    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
    private let turns: TaskSemaphore = TaskSemaphore(width: 1)

    private init(_ runtime: RuntimeClient, directory: String, _ logger: Logger) throws {
        (self.runtime, self.directory, self.logger) = (runtime, directory, logger)
        bootID = String(
            try SystemFile.text(of: "/proc/sys/kernel/random/boot_id").prefix(beforeByte: "\n"))
    }

    /// Repairs what a power cut has left, and from then on holds back the client's responses about
    /// new images. Does nothing once it has succeeded.
    ///
    /// - Parameter willRepair: called before work that can take minutes.
    package static func start(
        on runtime: RuntimeClient, dataDirectory: String, _ logger: Logger, willRepair: () -> Void
    ) async throws {
        guard runtime.durableImages.withLockedValue({ $0 == nil }) else { return }
        let images: DurableImages = try DurableImages(runtime, directory: dataDirectory, logger)
        try await images.recover(willRepair)
        runtime.durableImages.withLockedValue { $0 = images }
    }

    private func recover(_ willRepair: () -> Void) async throws {
        let path: String = "\(directory)/\(Self.fileName)"
        let text: String? = try await onBlockingThread { try? SystemFile.text(of: path) }
        let lines: [String] = (text ?? "").splitBytes(separator: "\n").map(String.init)
        let synced: Set<String> = Set(lines.dropFirst())
        state.withLockedValue { $0.synced = synced }
        guard lines.first != bootID else { return }
        let store: ImageStore = try await ImageStore(of: runtime)
        // Without a file, the images are an earlier version's. Checking all of them would keep an
        // upgraded node from its Pods for minutes.
        guard text != nil else { return try await sync(store) }
        let stamps: [String: String] = try await store.inventory().stamps
        await runtime.removeUnloadedContainers()
        let unsynced: [String: String] = stamps.filter { !synced.contains($0.key) }
        if !unsynced.isEmpty {
            willRepair()
            if try await !repair(Set(unsynced.values)) {
                state.withLockedValue { $0.doubted = Set(unsynced.keys) }
            }
        }
        await write(synced)
    }

    /// Returns false if damage may remain. That must not keep the node from its other images.
    private func repair(_ names: Set<String>) async throws -> Bool {
        var problem: String?
        do {
            for (image, outcome) in try await ImageRepair.run(.unsynced(names), on: runtime) {
                logger.info("checked the unsynced image \(image): \(outcome)")
                if case .inUse(let cause) = outcome { problem = "\(image): \(cause)" }
            }
        } catch  where (error as? RPCError)?.code != .unavailable && !Task.isCancelled {
            problem = "\(error)"
        }
        guard let problem else { return true }
        logger.error("an image may be damaged; run \"podmesh images repair\": \(problem)")
        return false
    }

    /// Returns once the images in the response are durable.
    func hold(_ response: RuntimeResponse, to request: RuntimeRequest) async throws {
        switch (request, response) {
        case (.imageStatus, .image(let image?))
        where state.withLockedValue({ $0.imageIDs.contains(image.id) }):
            break
        case (_, .image(let image?)):
            try await syncNewLayers()
            state.withLockedValue { _ = $0.imageIDs.insert(image.id) }
        case (_, .images(let images)):
            try await syncNewLayers()
            state.withLockedValue { $0.imageIDs = Set(images.map(\.id)) }
        case (.removeImage(let id), _): state.withLockedValue { _ = $0.imageIDs.remove(id) }
        default: break
        }
    }

    func syncNewLayers() async throws {
        let store: ImageStore = try await ImageStore(of: runtime)
        guard store.snapshotter != nil else { return try await store.sync() }
        let needed: Set<String> = Set(try await store.inventory().stamps.keys)
        guard !isSynced(needed) else { return }
        let failure: (any Error)? = await turns.within {
            do {
                if !self.isSynced(needed) { try await self.sync(store) }
                return nil
            } catch {
                return error
            }
        }
        if let failure { throw failure }
    }

    private func isSynced(_ stamps: Set<String>) -> Bool {
        state.withLockedValue { $0.synced.isSuperset(of: stamps) }
    }

    private func sync(_ store: ImageStore) async throws {
        // A sync covers only what was complete before it began.
        let stamps: Set<String> = Set(try await store.inventory().stamps.keys)
        do {
            try await store.sync()
        } catch {
            // The kernel reports a failed write once, so a later success proves nothing.
            state.withLockedValue { $0.doubted.formUnion(stamps.subtracting($0.synced)) }
            throw error
        }
        await write(stamps.subtracting(state.withLockedValue { $0.doubted }))
        state.withLockedValue { $0.synced = stamps }
    }

    /// A failure, as on a full disk, only makes the next boot check more layers.
    private func write(_ stamps: Set<String>) async {
        let bytes: [UInt8] = ([bootID] + stamps.sorted()).flatMap { "\($0)\n".utf8 }
        do {
            try await onThreadOfItsOwn { [directory] in
                try Folder.replace(Self.fileName, in: directory, with: [bytes])
            }
        } catch {
            logger.warning("cannot record the synced image layers: \(error)")
        }
    }
}
