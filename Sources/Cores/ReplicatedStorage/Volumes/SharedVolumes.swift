import Base
import Objects

/// ReadWriteMany volumes. Each is a directory of CephFS, and has an empty image of the same name
/// and size. The image stands for it wherever volumes are listed or counted, so that this needs no
/// metadata server.
///
/// Invariants:
/// 1. The directory is created before the image, and is removed only just before it.
/// 2. The image grows before the directory's quota does.
/// 3. ``StorageCluster/isSharing`` is set only once the file system exists.
package enum SharedVolumes {
    package static let fileSystem: String = "shared"
    package static let metadataPool: String = "shared-metadata"
    package static let dataPool: String = "shared-data"
    /// Nodes before 0.17.0 reject it, and so never format the image.
    package static let fsType: String = "ceph"
    static let prefix: String = "cephfs-"

    package static func isShared(_ image: String) -> Bool { image.hasBytePrefix(prefix) }

    /// Those of a Ceph user that opens only this volume, and can set no quota and take no snapshot.
    package static func capabilities(of image: String) -> [String] {
        [
            "mon", "allow r", "mds", "allow rw path=/\(image)",
            "osd", "allow rw pool=\(dataPool) namespace=\(image)",
        ]
    }

    /// A file takes space that the quota of bytes does not count. The ratio is ext4's.
    package static func filesMax(bytes: Int64) -> Int64 { max(4_096, bytes >> 14) }

    /// What a volume of this size counts against the capacity. Each file of a shared one wastes up
    /// to a block of 4 KiB. Its metadata, about 2.5 KiB, fits in what the capacity leaves unused.
    static func footprint(of image: String, bytes: Int64) -> Int64 {
        isShared(image) ? bytes + bytes / 4 : bytes
    }

    static func footprint(of sizes: [String: Int64]) -> Int64 {
        sizes.reduce(0) { $0 + footprint(of: $1.key, bytes: $1.value) }
    }

    /// Creates the directory of a shared volume, or raises its quota.
    static func provision(_ image: String, bytes: Int64) -> [StorageAction] {
        isShared(image) ? [.provideDirectory(image, bytes: bytes)] : []
    }

    /// Starts the metadata servers for the first volume, and stops them after the last.
    static func task(isWanted: Bool, _ cluster: StorageCluster, or failure: StorageWarning?)
        -> StorageTask?
    {
        guard isWanted != cluster.isSharing else { return nil }
        return StorageTask(
            .image(prefix), or: failure,
            (isWanted ? [.createFileSystem] : []) + [.write(cluster.write(isSharing: isWanted))])
    }
}

extension VolumeClaim {
    package var isShared: Bool { accessModes.contains("ReadWriteMany") }
}

extension StorageCluster {
    var metadataServerCount: Int { members.count { !$0.lacksMetadataServer } }

    var missingMetadataServers: String? {
        let names: [String] = members.filter(\.lacksMetadataServer).map(\.name)
        guard isSharing, !names.isEmpty else { return nil }
        return "ReadWriteMany volumes have no metadata server on \(names.joined(separator: ", ")); "
            + "run \"apt install --no-install-recommends ceph-mds\" there"
    }
}
