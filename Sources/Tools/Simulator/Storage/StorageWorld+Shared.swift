import Base
import Objects
import ReplicatedStorage

/// CephFS. Its data shares the fate of the images' placement groups.
struct ModelFileSystem {
    var pools: [String: (size: Int, minSize: Int)] = [:]
    var exists: Bool = false
    /// The quotas of its directories.
    var quotas: [String: Int64] = [:]
    /// The directories that hold data.
    var filled: Set<String> = []
    /// The volumes of the clients that were admitted, and have neither left nor been blocklisted.
    var sessions: [String: String] = [:]
}

/// What Ceph would do for shared volumes, and what must hold for them.
extension StorageWorld {
    /// Each node's metadata server is bound to the address at which it started.
    var servesMetadata: Bool {
        ceph.shared.exists && nodes.contains { $0.metadataAddress == $0.address }
    }

    /// Empty for a PersistentVolume that does not exist.
    func image(ofVolume name: String?) -> String {
        api.view.objects.volumes.first { $0.name == name }?.image ?? ""
    }

    mutating func changeFileSystem(_ action: StorageAction) throws(StorageError) {
        switch action {
        case .createFileSystem:
            for name in [SharedVolumes.metadataPool, SharedVolumes.dataPool] {
                ceph.shared.pools[name] = ceph.shared.pools[name] ?? ceph.pool
            }
            ceph.shared.exists = true
        case .provideDirectory(let name, let bytes):
            guard servesMetadata else { throw StorageError("no metadata server runs") }
            ceph.shared.quotas[name] = max(bytes, ceph.shared.quotas[name] ?? 0)
        case .removeDirectory(let name) where ceph.images[name] != nil:
            guard servesMetadata else { throw StorageError("no metadata server runs") }
            ceph.shared.quotas[name] = nil
            ceph.shared.filled.remove(name)
        default: break
        }
    }

    mutating func checkSharedVolumes(_ objects: StorageObjects) {
        for claim in objects.claims where claim.isShared && written[claim.uid] != nil {
            guard ceph.shared.filled.contains(claim.imageName) else {
                return fail(.correctness, "the directory of PVC \(claim.name) is gone")
            }
            if ceph.shared.quotas[claim.imageName] ?? .max > claim.requestedBytes {
                fail(.correctness, "PVC \(claim.name) may take more than it was promised")
            }
        }
    }

    /// What has not converged.
    func unfinishedSharing(_ cluster: StorageCluster) -> String? {
        let objects: StorageObjects = api.view.objects
        let isWanted: Bool = objects.images.contains(where: SharedVolumes.isShared)
        for node in nodes
        where (node.metadataAddress != nil) != (isWanted && cluster[node.name] != nil) {
            return "the metadata server of \(node.name) is not as the volumes need it"
        }
        guard ceph.shared.pools.values.allSatisfy({ $0 == ceph.pool ?? (0, 0) }) else {
            return "shared volumes lack copies"
        }
        for claim in objects.claims where claim.isShared {
            if let image = ceph.images[claim.imageName],
                image.bytes != ceph.shared.quotas[claim.imageName]
            {
                return "the quota of PVC \(claim.name) is not its size"
            }
        }
        guard ceph.shared.filled.isSubset(of: ceph.images.keys) else {
            return "a directory has outlived its volume"
        }
        let running: [ModelClient] = nodes.flatMap(\.clients)
        let isHeldUp: Bool = ceph.shared.sessions.contains { address, image in
            !running.contains { $0.address == address } && running.contains { $0.image == image }
        }
        return isHeldUp ? "a client that is gone still has its locks" : nil
    }
}
