import Base
import ReplicatedStorage

/// Who gets into Ceph with which key.
extension StorageWorld {
    /// The machines that are not gone for good.
    var servers: [StorageServer] {
        nodes.filter { $0.bootAt != .distantFuture }.map {
            StorageServer(name: $0.name, uid: "\($0.name)-\($0.generation)", address: $0.address)
        }
    }

    func accepts(_ name: String, key: String?, from address: String) -> Bool {
        guard let user = ceph.users[name], user.key == key else { return false }
        return user.capabilities.values.allSatisfy {
            !$0.containsBytes(" network ") || $0.containsBytes(" network \(address)/")
        }
    }

    func daemonsWithOldKey(_ index: Int) -> Set<CephDaemon> {
        let node: StorageNode = nodes[index]
        guard let cluster = node.cluster, cluster.keyGeneration > 0 else { return [] }
        var keys: [CephDaemon: String] = [:]
        if ceph.monitors.running[node.name] != nil {
            keys[.monitor] = ceph.monitors.keys[node.name]
        }
        if node.member?.hasOSD == true { keys[.osd] = node.osdKey }
        if node.metadataAddress != nil { keys[.metadataServer] = node.metadataKey }
        return Set(keys.filter { $0.value != cluster.monitorKey }.keys)
    }

    /// As `mon.`.
    func requireMonitorKey(_ index: Int) throws(StorageError) {
        guard reachesMonitors(index),
            ceph.monitors.keys[ceph.monitors.quorum[0]] == nodes[index].cluster?.monitorKey
        else { throw StorageError("permission denied") }
    }

    mutating func provideKey(of daemon: CephDaemon, on index: Int) throws(StorageError) {
        try requireMonitorKey(index)
        let (node, key): (StorageNode, String) = (
            nodes[index], nodes[index].cluster?.monitorKey ?? ""
        )
        let user: CephUser =
            daemon == .osd
            ? .osd(node.member?.osd ?? -1, key: key) : .metadataServer(on: node.name, key: key)
        ceph.users[user.name] = user
        if daemon == .osd { nodes[index].osdKey = key } else { nodes[index].metadataKey = key }
    }

    /// The user of a new mount, with its key.
    mutating func provideUser(of image: String, on index: Int) throws(StorageError) -> CephUser {
        try requireMonitorKey(index)
        guard let cluster = nodes[index].cluster else { throw StorageError("not configured") }
        let mount: MountUser =
            SharedVolumes.isShared(image) ? cluster.user(ofShared: image) : cluster.imageUser
        let user: CephUser =
            ceph.users[mount.name] ?? CephUser(mount.name, key: random.uuid(), mount.capabilities)
        ceph.users[user.name] = user
        return user
    }

    mutating func checkKeys() {
        for node in nodes {
            for client in node.clients where client.isOpen && !client.isDead {
                guard let user = client.user, !ceph.blocklist.contains(client.address ?? ""),
                    !accepts(user.name, key: user.key, from: node.address)
                else { continue }
                fail(.correctness, "the key of \(client.image) on \(node.name) no longer works")
            }
        }
    }

    /// What a removed server can still do with the keys that it has read.
    var unfinishedRevocation: String? {
        let name: String? = stolenUsers.first { user in
            accepts(user.name, key: user.key, from: "192.0.2.1")
                || (user.name == "mon." && ceph.monitors.keys.values.contains(user.key))
        }?.name
        return name.map { "a removed server's key for \($0) still works" }
    }
}
