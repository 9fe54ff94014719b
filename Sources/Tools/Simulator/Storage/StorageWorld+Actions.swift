import Base
import JSON
import Objects
import ReplicatedStorage

/// What the shell and Ceph's tools would do.
extension StorageWorld {
    func local(_ index: Int) -> LocalStorage {
        let node: StorageNode = nodes[index]
        var local: LocalStorage = LocalStorage()
        (local.cluster, local.member, local.goal) = (node.cluster, node.member, node.goal)
        local.isConfigured = node.configuredAddress == node.address
        local.monitors = ceph.monitors.stores[node.name]?.addresses
        local.hasMonitor = local.monitors != nil
        local.isInQuorum = ceph.monitors.quorums.contains { $0.contains(node.name) }
        if node.osdAddress != nil { local.running.insert(.osd) }
        local.osdState = node.osdAddress.map { _ in
            ceph.osds[node.member?.osd ?? -1]?.isUp == true ? "active" : "preboot"
        }
        if node.metadataAddress != nil { local.running.insert(.metadataServer) }
        if ceph.monitors.running[node.name] != nil { local.running.insert(.monitor) }
        local.readErrors = node.readErrors
        local.withOldKey = daemonsWithOldKey(index)
        local.hasRemains = node.disk != nil || !node.clients.isEmpty
        return local
    }

    func reachesCeph(_ index: Int) -> Bool {
        let node: StorageNode = nodes[index]
        return reachesMonitors(index)
            && accepts(CephUser.admin, key: node.cluster?.adminKey, from: node.address)
    }

    /// Whether the node's configuration names a monitor of the quorum, and is for that cluster.
    func reachesMonitors(_ index: Int) -> Bool {
        guard let cluster = nodes[index].cluster else { return false }
        let named: [String] = cluster.monitorAddresses(
            on: nodes[index].name, at: nodes[index].configuredAddress ?? "")
        return ceph.monitors.quorum.contains { name in
            named.contains(ceph.monitors.running[name] ?? "")
                && nodes.first { $0.name == name }?.cluster?.fsid == cluster.fsid
        }
    }

    private func ports(at address: String) -> OSDPorts {
        guard let node = nodes.first(where: { $0.address == address }), node.core != nil,
            node.firewalledUntil <= now
        else { return .timedOut }
        return node.osdAddress == address ? .open : .closed
    }

    /// What a power cut leaves of an action that was under way.
    mutating func interrupt(_ action: StorageAction, on index: Int) {
        let isServed: Bool = reachesCeph(index) && ceph.serves
        switch action {
        case .removeImage(let name) where isServed && ceph.images[name]?.watchers == []:
            ceph.images[name]?.isBroken = true
        case .createImage(let name, let bytes) where isServed && ceph.images[name] == nil:
            ceph.images[name] = ModelCeph.Image(bytes: bytes, isNew: false)
        case .createFileSystem where isServed && ceph.shared.pools.isEmpty:
            ceph.shared.pools[SharedVolumes.metadataPool] = ceph.pool.map { ($0.size, 1) }
        case .eraseOSD, .formatOSD: eraseDisk(index)
        case .replaceOSDKey:
            let old: String? = nodes[index].osdKey
            try? provideKey(of: .osd, on: index)
            nodes[index].osdKey = old
        default: _ = try? perform(action, on: index)
        }
    }

    mutating func perform(_ action: StorageAction, on index: Int) throws(StorageError)
        -> StorageResponse
    {
        switch action {
        case .inspectNode: return .node(local(index))
        case .inspectClients: return .clients(clients(index))
        case .probeOSDs(let addresses): return .ports(addresses.map(ports))
        case .write(let change): try write(change, from: index)
        case .warn(let warning): try write(warning.write(at: WallTime(seconds: 0)), from: index)
        case .createCluster: try write(founding(on: index), from: index)
        case .replaceKeys(let cluster, let ofDaemons):
            let next: StorageCluster = cluster.replacingKeys(ofDaemons: ofDaemons, using: &random)
            try write(cluster.write(keysOf: next), from: index)
        case .inspectShared: return .shared(ceph.usage, nil)
        case .inspectUsers:
            try requireMonitorKey(index)
            return .users(
                CephUsers(ceph.users.values.sorted { $0.name < $1.name }, ceph.state(.maps)))
        case .storeUsers(let users):
            try requireMonitorKey(index)
            for user in users { ceph.users[user.name] = user }
        case .removeUser(let name):
            try requireMonitorKey(index)
            ceph.users[name] = nil
        case .replaceOSDKey: try provideKey(of: .osd, on: index)
        case .saveCluster, .saveMember, .setGoal, .start, .stop, .injectMonitors, .discardMonitor,
            .provideDisk, .formatOSD, .expandOSD, .eraseOSD, .removeFiles, .releaseImage,
            .abortMount, .killHolders, .forgetClient, .rejectMonitorClients,
            .createMonitor(isFirst: true):
            try performLocally(action, on: index)
        case .inspectCeph(let depth):
            try requireCeph(index)
            return .ceph(ceph.state(depth))
        case .createMonitor, .removeMonitor, .registerOSD, .markIn, .markOut, .markDown, .holdDown,
            .allowBoot, .purge, .createPool, .setPool, .requireRelease, .trimMaps, .blocklist,
            .unblocklist:
            try requireCeph(index)
            try changeMaps(action, on: index)
        case .listImages(let known):
            try requireCeph(index, withPool: true)
            try requireAPI(index)
            var pool: PoolContents = ceph.contents
            pool.unused = Set(pool.sizes.keys.filter { ceph.images[$0]?.isNew == true })
                .subtracting(known)
            pool.watched = Set(pool.temporaryImages.filter { ceph.images[$0]?.watchers != [] })
            return .images(pool)
        case .listSnapshots:
            try requireCeph(index, withPool: true)
            return .images(ceph.contents)
        case .evictWatchers(let name):
            try requireCeph(index, withPool: true)
            ceph.images[name]?.watchers = []
        case .evictSnapshotReaders, .refreshOSD: try requireCeph(index)
        case .createImage, .renameImage, .growImage, .removeImage, .removeExportSnapshot:
            try requireCeph(index, withPool: true)
            try changeImage(action)
        case .createFileSystem, .failMetadataServer, .provideDirectory, .removeDirectory:
            try requireCeph(index, withPool: true)
            try changeFileSystem(action)
        }
        return .done
    }

    mutating func founding(on index: Int) -> ObjectWrite {
        let cluster: StorageCluster = StorageCluster(
            fsid: random.uuid(), monitorKey: "m", adminKey: "a", founder: nodes[index].name)
        return .create(.secrets, cluster.secret)
    }

    private func requireAPI(_ index: Int) throws(StorageError) {
        guard !isIsolated(index) else { throw StorageError("the API has no leader") }
    }

    private mutating func write(_ write: ObjectWrite, from index: Int) throws(StorageError) {
        try requireAPI(index)
        try api.perform(write)
    }

    private func requireCeph(_ index: Int, withPool: Bool = false) throws(StorageError) {
        guard reachesCeph(index), !withPool || ceph.serves else { throw StorageError("timed out") }
    }

    private func clients(_ index: Int) -> LocalClients {
        let node: StorageNode = nodes[index]
        var found: LocalClients = LocalClients()
        for client in node.clients where client.isOpen && client.isDead {
            found.dead[client.image] = client.attachment.uid
        }
        if node.osdAddress != nil { found.osdUsage = ceph.usage }
        found.abandoned = node.abandoned.keys.sorted()
        found.gone = node.clientRecords.subtracting(node.clients.compactMap(\.address)).sorted()
        return found
    }

    private mutating func performLocally(_ action: StorageAction, on index: Int)
        throws(StorageError)
    {
        let node: StorageNode = nodes[index]
        switch action {
        case .saveCluster(let cluster):
            nodes[index].cluster = StorageCluster(secret: cluster.secret)
            nodes[index].configuredAddress = node.address
        case .saveMember(let member): nodes[index].member = member
        case .setGoal(let goal, let old): if node.goal == old { nodes[index].goal = goal }
        case .start(.osd): if node.disk != nil { nodes[index].osdAddress = node.configuredAddress }
        case .start(.monitor):
            guard ceph.monitors.running[node.name] == nil else { break }
            ceph.monitors.keys[node.name] = node.cluster?.monitorKey
            ceph.monitors.start(node.name, at: node.address)
        case .start(.metadataServer):
            try provideKey(of: .metadataServer, on: index)
            nodes[index].metadataAddress = node.configuredAddress
        case .stop(.metadataServer): nodes[index].metadataAddress = nil
        case .stop(.osd): (nodes[index].osdAddress, nodes[index].readErrors) = (nil, 0)
        case .stop(.monitor): ceph.monitors.running[node.name] = nil
        case .createMonitor:
            ceph = ModelCeph()
            ceph.users[CephUser.admin] = .admin(key: node.cluster?.adminKey ?? "")
            ceph.monitors.stores[node.name] = ModelMonitors.Map(
                epoch: 1, addresses: [node.name: node.address])
        case .injectMonitors(let addresses):
            ceph.monitors.stores[node.name]?.addresses = addresses
            ceph.monitors.stores[node.name]?.epoch += 1
        case .discardMonitor: ceph.monitors.discard(node.name)
        case .formatOSD:
            try provideKey(of: .osd, on: index)
            eraseDisk(index)
            nodes[index].disk = node.member?.uuid
        case .expandOSD: if node.osdAddress != nil { throw StorageError("the OSD runs") }
        case .eraseOSD:
            eraseDisk(index)
            nodes[index].member = nil
        case .removeFiles: (nodes[index].cluster, nodes[index].clientRecords) = (nil, [])
        case .releaseImage(let image):
            if let client = nodes[index].abandoned.removeValue(forKey: image) { unwatch(client) }
        case .forgetClient(let client): nodes[index].clientRecords.remove(client)
        default: break
        }
    }

    private mutating func changeMaps(_ action: StorageAction, on index: Int) throws(StorageError) {
        ceph.epoch += 1
        switch action {
        case .createMonitor: ceph.monitors.stores[nodes[index].name] = ceph.monitors.map
        case .removeMonitor(let name):
            guard ceph.monitors.map?.addresses.keys.contains(where: { $0 != name }) == true else {
                throw StorageError("refusing removal of the last monitor")
            }
            ceph.monitors.set(name, to: nil)
        case .registerOSD(let uuid):
            guard !ceph.osds.values.contains(where: { $0.uuid == uuid }) else { return }
            let free: Int64 = (0...).first { ceph.osds[$0] == nil } ?? 0
            ceph.osds[free] = ModelCeph.OSD(uuid: uuid)
        case .markIn(let osd):
            ceph.osds[osd]?.isIn = true
            ceph.osds[osd]?.isHeld = false
        case .markOut(let osd): ceph.osds[osd]?.isIn = false
        case .markDown(let osds): for osd in osds { ceph.osds[osd]?.isUp = false }
        case .holdDown(let osd):
            ceph.osds[osd]?.isUp = false
            ceph.osds[osd]?.isHeld = true
        case .allowBoot(let osd): ceph.osds[osd]?.isHeld = false
        case .purge(let number):
            guard ceph.osds[number]?.isUp != true else { throw StorageError("the OSD is up") }
            guard let osd = ceph.osds.removeValue(forKey: number) else { return }
            ceph.users["osd.\(number)"] = nil
            for group in ceph.copies.indices { ceph.copies[group].remove(osd.uuid) }
        case .createPool: ceph.createPool()
        case .setPool("size", let size, "rbd"): ceph.pool = (size, 1)
        case .setPool(_, let size, "rbd"):
            guard size <= ceph.pool?.size ?? 0 else { throw StorageError("min_size exceeds size") }
            ceph.pool?.minSize = size
        case .setPool("size", let size, let pool): ceph.shared.pools[pool]? = (size, 1)
        case .setPool(_, let size, let pool):
            guard size <= ceph.shared.pools[pool]?.size ?? 0 else {
                throw StorageError("min_size exceeds size")
            }
            ceph.shared.pools[pool]?.minSize = size
        case .requireRelease(let name): ceph.release.required = name
        case .trimMaps(let epoch): ceph.trimmedEpoch = epoch
        case .blocklist(let client):
            ceph.blocklist.insert(client)
            ceph.shared.sessions[client] = nil
            unwatch(client)
        case .unblocklist(let client): ceph.blocklist.remove(client)
        default: break
        }
    }

    private mutating func changeImage(_ action: StorageAction) throws(StorageError) {
        switch action {
        case .createImage(let name, let bytes):
            guard ceph.images[name] == nil else { throw StorageError("\(name) exists") }
            ceph.images[name] = ModelCeph.Image(bytes: bytes, isNew: true)
        case .renameImage(let name, let new):
            guard ceph.images[name]?.isBroken == false, ceph.images[new] == nil else {
                throw StorageError("cannot rename \(name)")
            }
            ceph.images[new] = ceph.images.removeValue(forKey: name)
        case .growImage(let name, let bytes):
            guard let image = ceph.images[name], !image.isBroken, image.bytes < bytes else {
                throw StorageError("cannot grow \(name)")
            }
            ceph.images[name]?.bytes = bytes
        case .removeImage(let name):
            guard ceph.images[name]?.watchers ?? [] == [], !stuckImages.contains(name) else {
                throw StorageError("cannot remove \(name)")
            }
            ceph.images[name] = nil
        case .removeExportSnapshot(let name): ceph.images[name]?.hasSnapshot = false
        default: break
        }
    }
}
