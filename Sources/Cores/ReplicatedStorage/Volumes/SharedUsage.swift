import Base
package import JSON

/// What the shared volumes hold, as the active metadata server knows it.
package struct SharedUsage: Sendable {
    package struct Volume: Sendable {
        package var sizeBytes: Int64
        /// Of the files that have a name. It lags by several seconds.
        package var namedBytes: Int64
        package var deleted: [DeletedFile] = []

        var deletedBytes: Int64 { deleted.reduce(0) { $0 + $1.bytes } }
    }

    /// One that a client still holds.
    package struct DeletedFile: Sendable {
        package let inode: Int64
        package let bytes: Int64
        package let isOpenForWriting: Bool
        /// Their addresses.
        package let clients: [String]
    }

    /// Keeps the sum of as many files as a cache can hold from overflowing.
    private static let fileBytesMax: Int64 = 1 << 40

    /// By image.
    package private(set) var volumes: [String: Volume] = [:]

    /// - Parameters:
    ///   - root: the output of `dump tree / 1`.
    ///   - strays: that of `dump tree ~mdsdir`, where CephFS keeps deleted files.
    ///   - sessions: the clients' addresses by ID.
    package init(root: [JSON], strays: [JSON], sessions: [Int64: String]) {
        var names: [Int64: String] = [:]
        for top in root where top["ino"] == 1 {
            for entry in (top["dirfrags"]?.array ?? []).flatMap({ $0["dentries"]?.array ?? [] }) {
                names[entry["inode"]?.integer ?? 0] = entry["path"]?.string
            }
        }
        for directory in root {
            guard let name = names[directory["ino"]?.integer ?? -1], SharedVolumes.isShared(name),
                let size = directory["quota"]?["max_bytes"]?.integer, (1...1 << 60).contains(size)
            else { continue }
            let bytes: Int64 = directory["rstat"]?["rbytes"]?.integer ?? 0
            volumes[name] = Volume(sizeBytes: size, namedBytes: max(0, min(1 << 60, bytes)))
        }
        for file in strays {
            // One that nobody holds is being purged, or belongs to a snapshot.
            guard let name = file["layout"]?["pool_ns"]?.string, let inode = file["ino"]?.integer,
                let bytes = file["size"]?.integer, bytes > 0, file["nlink"] == 0,
                let holders = file["client_caps"]?.array, !holders.isEmpty
            else { continue }
            volumes[name]?.deleted.append(
                DeletedFile(
                    inode: inode, bytes: min(Self.fileBytesMax, bytes),
                    isOpenForWriting: file["client_ranges"]?.array?.isEmpty == false,
                    clients: holders.compactMap { sessions[$0["client_id"]?.integer ?? -1] }))
        }
    }
}
