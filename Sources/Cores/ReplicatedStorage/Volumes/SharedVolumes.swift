import Base
import JSON
package import Objects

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
    package static let fsType: String = "ceph"
    /// Of one file's extended attributes, as on ext4.
    package static let attributeBytesMax: Int = 4_096
    static let prefix: String = "cephfs-"

    package static func isShared(_ image: String) -> Bool { image.hasBytePrefix(prefix) }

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

    private static let fuseAnnotation: String = "podmesh.io/allow-ceph-fuse"

    /// Why a node without the kernel's client must not mount it; nil if it may. FUSE appends where
    /// the node's own kernel takes the file to end, and `ceph-fuse` has no option against that.
    package func fuseRefusal(on node: String) -> String? {
        guard metadata.annotations[Self.fuseAnnotation] != "true" else { return nil }
        return "the kernel of \(node) has no CephFS client, and with ceph-fuse, appends from two "
            + "nodes to one file overwrite each other; install a kernel with the module ceph or, "
            + "if no two nodes append to the same file, run \"kubectl annotate pvc --namespace "
            + "\(namespace) \(name) \(Self.fuseAnnotation)=true\""
    }
}

extension PersistentVolume {
    package var claimKey: ObjectKey? {
        guard let namespace = spec["claimRef"]?["namespace"]?.string,
            let name = spec["claimRef"]?["name"]?.string
        else { return nil }
        return ObjectKey(.persistentVolumeClaims, namespace: namespace, name: name)
    }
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
