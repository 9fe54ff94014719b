import Base
import GRPCCore
import HostSystem
import JSON

/// The layers and blobs behind containerd's images, which CRI does not show.
struct ImageStore: Sendable {
    struct Layer: Sendable {
        var name: String
        var diffID: String
        /// The digest and the descriptor of its compressed form.
        var blob: String
        var descriptor: WireMessage
    }

    /// An image, as far as its manifests are on this node.
    struct Image: Sendable {
        var names: [String]
        var blobs: Set<String> = []
        /// Each comes after its parent.
        var layers: [Layer] = []

        /// Its manifests and configurations.
        var ownBlobs: Set<String> { blobs.subtracting(layers.map(\.blob)) }
    }

    let runtime: RuntimeClient
    /// The snapshotter's directory, which is named after its plugin.
    let directory: String

    init(of runtime: RuntimeClient) async throws {
        self.runtime = runtime
        directory = try await runtime.connection.call(
            "runtime.v1.ImageService", "ImageFsInfo", WireMessage(), .within(.now + .seconds(120))
        ).message(1).message(2).text(1)
    }

    var content: ContentStore { ContentStore(.pods, of: runtime) }

    /// Nil if the runtime does not reveal it.
    var snapshotter: String? {
        directory.firstMatch(of: /io\.containerd\.snapshotter\.v1\.([\w-]+)$/).map { String($0.1) }
    }

    /// One sync of the file system costs less than one for each of an image's files.
    func sync() async throws {
        // The blobs lie beside the snapshotter's directory, which may be a mount of its own.
        var paths: [UInt64: String] = [:]
        for path in [directory, PodFiles.parent(of: directory)] {
            if let status = try? PodFiles.status(path) { paths[UInt64(status.device)] = path }
        }
        for path in paths.values {
            try await onThreadOfItsOwn { try Folder.syncFileSystem(of: path) }
        }
    }

    func inventory() async throws -> ImageInventory {
        var found: ImageInventory = ImageInventory()
        guard let snapshotter else { return found }
        func stamp(_ name: String, created: WireMessage) {
            found.stamps["\(name) \(created.number(1)) \(created.number(2))"] = name
        }
        let committed: UInt64 = 3
        for info in try await stream("snapshots.v1.Snapshots", "List", .texts(snapshotter)) {
            let isLayer: Bool = info.number(3) == committed
            found.snapshots.append(
                .init(name: info.text(1), parent: info.text(2), isLayer: isLayer))
            if isLayer { stamp(info.text(1), created: info.message(4)) }
        }
        for info in try await stream("content.v1.Content", "List", WireMessage()) {
            found.blobs.insert(info.text(1))
            stamp(info.text(1), created: info.message(3))
        }
        return found
    }

    /// True only if the blob's file could be read, and has another digest.
    func isCorrupt(blob digest: String) async -> Bool {
        guard let match = digest.wholeMatch(of: /sha256:([0-9a-f]{64})/) else { return false }
        let wanted: String = String(match.1)
        let blobs: String = "\(PodFiles.parent(of: directory))/io.containerd.content.v1.content"
        let found: String? = try? await onThreadOfItsOwn {
            try SystemCommand.run(
                "sha256sum", ["\(blobs)/blobs/sha256/\(wanted)"], limit: .minutes(30))
        }
        return found?.hasBytePrefix(wanted) == false
    }

    /// - Parameter readable: the blobs that are on this node.
    func images(reading readable: Set<String>) async throws -> [Image] {
        func read(_ digest: String) async throws -> JSON? {
            readable.contains(digest) ? try await runtime.readBlob(digest) : nil
        }
        let records: [WireMessage] =
            try await call("images.v1.Images", "List", WireMessage()).messages(1)
        var images: [Image] = []
        for (target, records) in Dictionary(grouping: records, by: { $0.message(3).text(2) }) {
            var image: Image = Image(names: records.map { $0.text(1) })
            var pending: [String] = [target]
            while let digest = pending.popLast() {
                guard image.blobs.insert(digest).inserted, let manifest = try await read(digest)
                else { continue }
                pending += (manifest["manifests"]?.array ?? []).compactMap { $0["digest"]?.string }
                guard let id = manifest["config"]?["digest"]?.string else { continue }
                let layers: [Layer] = Self.layers(of: manifest, configuration: try await read(id))
                image.layers += layers
                image.blobs.formUnion([id] + layers.map(\.blob))
            }
            images.append(image)
        }
        return images
    }

    private static func layers(of manifest: JSON, configuration: JSON?) -> [Layer] {
        let diffIDs: [String] =
            (configuration?["rootfs"]?["diff_ids"]?.array ?? []).compactMap(\.string)
        let chain: [String] = ImageInventory.chainIDs(of: diffIDs)
        return zip(diffIDs.indices, manifest["layers"]?.array ?? []).map { index, entry in
            let blob: String = entry["digest"]?.string ?? ""
            var descriptor: WireMessage = .texts(entry["mediaType"]?.string ?? "", blob)
            descriptor.append(3, UInt64(clamping: entry["size"]?.integer ?? 0))
            return Layer(
                name: chain[index], diffID: diffIDs[index], blob: blob, descriptor: descriptor)
        }
    }

    @discardableResult
    func call(_ service: String, _ method: String, _ request: WireMessage, lease: String? = nil)
        async throws -> WireMessage
    {
        var store: ContentStore = content
        store.lease = lease
        return try await store.call(service, method, request)
    }

    /// Returns the first field of all responses.
    private func stream(_ service: String, _ method: String, _ request: WireMessage) async throws
        -> [WireMessage]
    {
        try await content.stream(service, method, request).flatMap { $0.messages(1) }
    }
}

extension WireMessage {
    /// A message with these texts in its first fields.
    static func texts(_ texts: String...) -> WireMessage {
        var message: WireMessage = WireMessage()
        for (index, text) in texts.enumerated() { message.append(UInt64(index + 1), text) }
        return message
    }
}
