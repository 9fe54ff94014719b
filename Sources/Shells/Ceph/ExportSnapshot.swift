import Base
import HostSystem
import JSON
import Objects
import ReplicatedStorage

/// The snapshot of a volume that an export or a backup reads.
///
/// An image is read through a clone, because ext4 must replay its journal. The clone's watcher
/// tells other nodes that the reader lives, and they evict it before they drop the snapshot. A
/// shared volume gets an empty image in the clone's place, and its directory has a snapshot only
/// while its image has one. So both kinds are counted, swept and dropped alike.
struct ExportSnapshot {
    private static let name: String = PoolContents.exportSnapshot
    static let dropped: StorageError = StorageError(
        "the volume's snapshot was dropped, because replicated storage was nearly full or this "
            + "node was cut off; repeat this when less is written, or run "
            + "\"podmesh storage enable\" with a larger size on each storage node")

    private let image: String
    private let lease: ImageLease
    private var watchers: Set<String> = []
    private var session: Int64?

    private var client: CephClient { lease.device.client }
    private var clone: String { lease.device.image }

    /// - Parameter lease: that of the image's clone.
    init(of image: String, lease: ImageLease) { (self.image, self.lease) = (image, lease) }

    /// Returns the path of its files, or of its device.
    mutating func open(isBlock: Bool) async throws -> String {
        let snapshot: String = "\(image)@\(Self.name)"
        let isShared: Bool = SharedVolumes.isShared(image)
        try await client.rbd(["snap", "create", snapshot])
        // Without an object map, removing a large clone from a busy pool takes minutes.
        let features: String = "--image-feature=layering,exclusive-lock,object-map"
        try await client.rbd(
            isShared ? ["create", "--size", "1M", clone] : ["clone", features, snapshot, clone])
        let device: String = try await lease.device.map()
        watchers = Set(try await client.watchers(of: clone))
        try Folder.make(lease.directory)
        if isShared { return try await openDirectory() }
        if isBlock { return device }
        if try await !client.isNew(clone) {
            try await execute(["mount", "-t", "ext4", "-o", "ro", device, lease.directory])
        }
        return lease.directory
    }

    private mutating func openDirectory() async throws -> String {
        try await client.createSnapshot(Self.name, ofDirectory: image)
        // If the image's snapshot was dropped just before, no node would watch this one.
        guard try await isIntact(), try await client.hasExportSnapshot(image) else {
            throw Self.dropped
        }
        let id: Int64 = try await client.mount(
            shared: image, with: lease.mount, at: lease.directory, options: ["ro"])
        session = id
        for own in try await client.sessions() where own.id == id {
            try await client.recordSnapshotReader(own.address, of: image)
        }
        return "\(lease.directory)/.snap/\(Self.name)"
    }

    var wasMapped: Bool { !watchers.isEmpty }

    /// Whether all that was read so far is true. A client that has lost its snapshot may see zeros
    /// or empty directories, and no error.
    func isIntact() async throws -> Bool {
        if let session {
            guard !lease.mount.hasDied, try await client.hasSnapshot(Self.name, ofDirectory: image),
                try await client.sessions().contains(where: { $0.id == session })
            else { return false }
        }
        return try await !watchers.isDisjoint(with: client.watchers(ofTemporary: clone))
    }

    func remove() async throws {
        guard try await client.watchers(ofTemporary: clone).isEmpty else {
            throw StorageError(
                "another node is backing up or exporting the PVC, or has just been interrupted; "
                    + "wait for it")
        }
        try await client.perform([.removeImage(clone), .removeExportSnapshot(of: image)])
    }
}

extension CephClient {
    /// In the monitors' store, which responds while no metadata server does.
    private static let readersPrefix: String = "podmesh/snapshot-readers/"

    fileprivate func hasExportSnapshot(_ image: String) async throws -> Bool {
        CephOutput.snapshots(in: try await query("snap", "ls", image))
            .contains(PoolContents.exportSnapshot)
    }

    /// None if the image is gone, or half removed.
    fileprivate func watchers(ofTemporary image: String) async throws -> [String] {
        do {
            return try await watchers(of: image)
        } catch  where "\(error)".containsBytes("No such file or directory") {
            return []
        }
    }

    /// Another node may do the same meanwhile.
    func removeExportSnapshot(of image: String) async throws {
        let name: String = PoolContents.exportSnapshot
        if SharedVolumes.isShared(image) {
            try await removeSnapshot(name, ofDirectory: image)
            try await ceph(["config-key", "rm", Self.readersPrefix + image])
        }
        do {
            try await rbd(["snap", "rm", "--no-progress", "\(image)@\(name)"])
        } catch {
            if try await hasExportSnapshot(image) { throw error }
        }
    }

    func evictWatchers(of image: String) async throws {
        for address in try await watchers(ofTemporary: image) { try await evict(address) }
    }

    fileprivate func recordSnapshotReader(_ address: String, of image: String) async throws {
        try await ceph(
            ["config-key", "set", Self.readersPrefix + image, "\(files.node) \(address)"])
    }

    func evictSnapshotReaders(on nodes: [String]) async throws {
        let records: JSON? = .some(try await ceph(["config-key", "dump", Self.readersPrefix]))
        for record in records.stringMap.values {
            let words: [String] = record.splitBytes(separator: " ").map(String.init)
            if words.count == 2, nodes.contains(words[0]) { try await evict(words[1]) }
        }
    }

    /// The entry may expire, since a reader cannot change its volume.
    private func evict(_ address: String) async throws {
        try await setBlocklisted(address, true, seconds: "3600")
    }
}
