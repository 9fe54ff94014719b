import Base
import ClusterSetup
import HostSystem
import Objects
import ReplicatedStorage

/// Carries out the effects of ``StorageCore``.
extension CephClient {
    /// Without a manager their number cannot change later.
    static let placementGroups: String = "32"

    func perform(_ actions: [StorageAction]) async throws {
        for action in actions { _ = try await perform(action) }
    }

    func perform(_ action: StorageAction) async throws -> StorageResponse {
        let local: LocalCeph = LocalCeph(files: files)
        switch action {
        case .inspectNode: return .node(try await local.inspect())
        case .inspectClients:
            return .clients(try await onThreadOfItsOwn { ClientRecords(client: self).inspect() })
        case .inspectCeph(let depth): return .ceph(try await state(depth))
        case .listImages(let known):
            let pool: PoolContents = try await contents(besides: known)
            // A read responds once this node has every write that was acknowledged before it.
            _ = try await api.get(StorageReport.key)
            return .images(pool)
        case .listSnapshots: return .images(try await contents())
        case .probeOSDs(let addresses):
            return .ports(try await onThreadOfItsOwn { try addresses.map(OSDProbe.ports) })
        case .inspectUsers: return .users(try await CephKeys(files: files).users())
        case .inspectShared(let bytes): return try await onThreadOfItsOwn { Self.usage(bytes) }
        case .write(let write): try await api.perform(write)
        case .warn(let warning): try await api.perform(warning.write(at: .now))
        case .createCluster: try await api.perform(.create(.secrets, local.newCluster().secret))
        case .replaceKeys(let cluster, let ofDaemons):
            var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
            let next: StorageCluster = cluster.replacingKeys(ofDaemons: ofDaemons, using: &random)
            try await api.perform(cluster.write(keysOf: next))
        case .storeUsers(let users): try await CephKeys(files: files).store(users)
        case .removeUser(let name): try await CephKeys(files: files).remove(name)
        case .saveCluster, .saveMember, .setGoal, .start, .stop, .createMonitor, .injectMonitors,
            .rejectMonitorClients, .discardMonitor, .provideDisk, .formatOSD, .expandOSD, .eraseOSD,
            .replaceOSDKey, .removeFiles:
            try await CephFiles.withLock { try await change(local, action) }
        case .refreshOSD:
            try await ceph(["daemon", "\(CephFiles.run)/osd.asok", "get_latest_osdmap"])
        case .removeMonitor, .registerOSD, .markIn, .markOut, .markDown, .holdDown, .allowBoot,
            .purge, .createPool, .setPool, .requireRelease, .trimMaps:
            try await changeMaps(action)
        case .blocklist(let client): try await setBlocklisted(client, true)
        case .unblocklist(let client): try await setBlocklisted(client, false)
        case .createImage(let image, let bytes): try await create(image, bytes: bytes)
        case .renameImage(let image, let name): try await rbd(["rename", image, name])
        case .growImage(let image, let bytes):
            try await rbd(["resize", "--no-progress", "--size", "\(bytes >> 20)M", image])
        case .removeImage(let image): try await remove(image)
        case .removeExportSnapshot(let image): try await removeExportSnapshot(of: image)
        case .evictWatchers(let image): try await evictWatchers(of: image)
        case .evictSnapshotReaders(let nodes): try await evictSnapshotReaders(on: nodes)
        case .createFileSystem: try await createFileSystem()
        case .failMetadataServer(let node): try await failMetadataServer(on: node)
        case .provideDirectory(let image, let bytes):
            try await provideDirectory(image, bytes: bytes)
        case .removeDirectory(let image): try await removeDirectory(image)
        case .releaseImage(let image): try await ImageLease(image, client: self)?.release()
        case .abortMount(let image):
            try await onThreadOfItsOwn { SharedMount(name: image, files: files).abortIfDied() }
        case .killHolders(let inodes, let image, let volume):
            try await killHolders(of: inodes, in: image, persistentVolume: volume)
        case .forgetClient(let address): try ClientRecords(client: self).forget(address)
        }
        return .done
    }

    private func changeMaps(_ action: StorageAction) async throws {
        switch action {
        case .removeMonitor(let name): try await ceph(["mon", "rm", name])
        case .registerOSD(let uuid): try await ceph(["osd", "new", uuid])
        case .markIn(let osd):
            for verb in ["rm-noup", "in"] { try await ceph(["osd", verb, "\(osd)"]) }
        case .markOut(let osd): try await ceph(["osd", "out", "\(osd)"])
        case .markDown(let osds): try await markDown(osds)
        case .holdDown(let osd):
            for verb in ["add-noup", "down"] { try await ceph(["osd", verb, "\(osd)"]) }
        case .allowBoot(let osd): try await ceph(["osd", "rm-noup", "\(osd)"])
        case .purge(let osd):
            // `osd purge` asks the manager first.
            try await ceph(["osd", "purge-actual", "\(osd)", "--yes-i-really-mean-it"])
        case .createPool:
            try await ceph(["osd", "pool", "create", "rbd", Self.placementGroups])
            try await rbd(["pool", "init"], limit: .minutes(5))
        case .setPool(let name, let value, let pool):
            try await ceph([
                "osd", "pool", "set", pool, name, "\(value)", "--yes-i-really-mean-it",
            ])
        case .requireRelease(let name): try await ceph(["osd", "require-osd-release", name])
        case .trimMaps(let epoch):
            // OSDs say which maps they no longer need only while they talk to a manager.
            try await ceph(["tell", "mon.*", "config", "set", "mon_osd_force_trim_to", "\(epoch)"])
        default: preconditionFailure("\(action) changes none of Ceph's maps")
        }
    }

    private func change(_ local: LocalCeph, _ action: StorageAction) async throws {
        switch action {
        case .saveCluster(let cluster): try await onThreadOfItsOwn { try files.save(cluster) }
        case .saveMember(let member): try await onThreadOfItsOwn { try files.save(member) }
        case .setGoal(let goal, let old):
            try await onThreadOfItsOwn { if files.goal == old { try files.save(goal) } }
        case .start(.metadataServer): try await startMetadataServer()
        case .start(let daemon):
            if daemon == .monitor { try await CephKeys(files: files).provideKey(of: daemon) }
            try await files.process(daemon).start()
        case .stop(let daemon): try await files.process(daemon).stop()
        case .createMonitor(let isFirst): try await local.createMonitor(isFirst: isFirst)
        case .injectMonitors(let addresses): try await local.inject(monitors: addresses)
        case .rejectMonitorClients:
            if let warning = try await onThreadOfItsOwn({ RemovedMonitor.rejectClients(of: files) })
            {
                try await perform([.warn(warning)])
            }
        case .discardMonitor: try await onThreadOfItsOwn { try local.discardMonitor() }
        case .provideDisk(let disk): try await disk.provide(files)
        case .formatOSD: try await local.formatOSD()
        case .expandOSD: try await local.expandOSD()
        case .replaceOSDKey: try await CephKeys(files: files).provideKey(of: .osd)
        case .eraseOSD: try await onThreadOfItsOwn { try local.eraseOSD() }
        // A command may have set a goal since the node was inspected.
        case .removeFiles: if files.goal == nil { try FileTree.remove(files.root) }
        default: preconditionFailure("\(action) changes no file or daemon of the node")
        }
    }
}
