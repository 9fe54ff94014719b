import BackupPlan
import Base
import Ceph
import ClusterSetup
import Disk
import Glibc
import HostSystem
import ImagePlan
import JSON
import NodeConfiguration
import Objects
import Raft
import ReplicatedStorage
import Store

/// Carries out one action of ``BackupCore``.
struct BackupRunner: Sendable {
    let configuration: MachineConfiguration
    let host: BackupHost
    /// Those of the action's job.
    let settings: ResticSettings?
    let lockHost: String?
    let supervisor: ResticProcess.Supervisor

    var api: StorageAPI { StorageAPI(configuration) }

    func perform(_ action: BackupAction) async throws -> BackupResponse {
        switch action {
        case .cleanUp:
            return .hooks(try await onThreadOfItsOwn { BackupWorkspace.cleanUp(configuration) })
        case .write(let write): try await api.perform(write)
        case .warn(let warning): try await report(warning)
        case .listPods(let namespace, let node):
            let selector: String = node.map { "spec.nodeName%3D\($0)" } ?? ""
            return .pods(try await api.list(in: namespace, where: selector))
        case .oweHooks(let hooks): try await onThreadOfItsOwn { try BackupWorkspace.owe(hooks) }
        case .runHook(let hook): try await host.run(hook)
        case .open(let mayCreate):
            return .locks(try await withRestic { try $0.open(mayCreate: mayCreate) })
        case .unlock(let ids): try await withRestic { try $0.unlock(ids) }
        case .save(let claim?, let label, let options):
            return .saved(try await save(claim, label, options))
        case .save(nil, let label, _): return .saved(try await saveCluster(label))
        case .confirm(let target, let receipt):
            try await withRestic { try $0.save(receipt, of: target?.claim) }
        case .readBack(let id): try await withRestic { try $0.readBack(id) }
        case .list: return .listing(try await withRestic { try $0.list() })
        case .prune(let ids):
            try await withRestic(holdsIndex: true) { try $0.prune(forgetting: ids) }
        case .check(let scope):
            let report: String? = try await withRestic(holdsIndex: true) { try $0.check(scope) }
            if let report { return .damage(String(report.prefix(beforeByte: "\n"))) }
        case .inspect(let claim): return .volume(try await VolumeRestore(self, claim).inspect())
        case .restore(let claim, let options): try await VolumeRestore(self, claim).run(options)
        }
        return .done
    }

    func withRestic<Value: Sendable>(
        holdsIndex: Bool = false, _ body: @escaping @Sendable (ResticProcess) throws -> Value
    ) async throws -> Value {
        var restic: ResticProcess = try await ResticProcess(settings, api)
        restic.cacheDirectory = BackupWorkspace.cache(of: configuration)
        (restic.lockHost, restic.supervisor) = (lockHost, supervisor)
        restic.memoryMegabytes = settings.map {
            BackupWorkspace.memoryMegabytes($0, holdsIndex: holdsIndex)
        }
        return try await onThreadOfItsOwn { [restic] in
            try Folder.make(BackupWorkspace.cache(of: configuration))
            return try body(restic)
        }
    }

    /// A second failure with another cause gets an Event of its own.
    private func report(_ warning: StorageWarning) async throws {
        guard case .create(let resource, var event) = warning.write(at: .now) else { return }
        let cause: [UInt8] = SHA2.digest256(Array(warning.message.utf8))
        let name: String = ObjectMeta(event["metadata"] ?? [:]).name
        event["metadata"]?["name"] = .string("\(name).\(cause[0])-\(cause[1])")
        try await api.perform(.create(resource, event))
    }

    func replicated(_ target: BackupClaim) -> ReplicatedVolume? {
        guard let volume = target.volume, let image = volume.image else { return nil }
        return ReplicatedVolume(
            configuration, name: volume.name, image: image, isBlock: target.claim.isBlock)
    }

    func remote(_ target: BackupClaim) -> WorkerVolume? {
        target.worker.map { WorkerVolume(target, on: $0, configuration, supervisor: supervisor) }
    }

    /// restic encrypts it, so that its password alone opens it. Until then it stays off the disk.
    private func saveCluster(_ label: BackupLabel) async throws -> SavedBackup {
        let (store, metadata): (StoreCore, RaftSnapshotMetadata) = try await host.currentState()
        let images: [String] = await secure(store.snapshot.pushedImages)
        return try await withRestic { restic in
            let file: MemoryFile = try MemoryFile()
            defer { withExtendedLifetime(file) {} }
            try SnapshotWriter.write(
                store, metadata, to: file.path, .plain, savedAt: WallTime.now.seconds)
            let saved: SavedBackup = try restic.save(
                contentsOf: file.path, as: ResticProcess.clusterName, host: label.title,
                tags: label.tags)
            try ImageBackups(configuration).save(images, beside: label, with: restic)
            return saved
        }
    }

    /// Returns the digests of those that this server has. One that is lost stops no backup.
    private func secure(_ images: [PushedImage]) async -> [String] {
        var digests: [String] = []
        for (digest, records) in Dictionary(grouping: images, by: \.digest) {
            do {
                try await host.secureImage(digest)
                digests.append(digest)
            } catch {
                host.warn("The backup lacks the pushed image \(records[0].imageName): \(error)")
            }
        }
        return digests.sorted()
    }

    private func save(_ target: BackupClaim, _ label: BackupLabel, _ options: SaveOptions)
        async throws -> SavedBackup
    {
        if let volume = replicated(target) { return try await save(volume, label, options) }
        return try await withRestic { restic in
            if let volume = remote(target) { return try volume.save(label, options, with: restic) }
            return try OwnVolume(target.volume, configuration).save(
                options, run: label.run, host, supervisor
            ) {
                try restic.save(volumeIn: $0, label, options)
            }
        }
    }

    private func save(_ volume: ReplicatedVolume, _ label: BackupLabel, _ options: SaveOptions)
        async throws -> SavedBackup
    {
        guard try await !volume.isHalfFilled() else {
            throw BackupError.failed("an import or restore has not finished; repeat it")
        }
        // Without it, a cluster restore would take the volume for older than this backup.
        try await volume.setStamp(label.run)
        var flush: VolumeFlush = VolumeFlush(
            volume, hooks: options.hooks, configuration, supervisor: supervisor)
        // If the snapshot is lost meanwhile, this throws, and the backup gets no receipt.
        var saved: SavedBackup = try await volume.withSnapshot {
            try await flush.around(acceptsGap: true, $0)
        } _: { path in
            try await withRestic { restic in
                guard label.isBlock else {
                    return try BackupWorkspace.withVolume(path, isReadOnly: true) {
                        try restic.save(volumeIn: $0, label, options)
                    }
                }
                return try restic.save(
                    contentsOf: path, as: ResticProcess.volumeName, host: label.title,
                    tags: label.tags)
            }
        }
        saved.hookFailures = flush.hookFailures
        if let gap = flush.gap { saved.tear = .unsynced(gap) }
        return saved
    }
}

extension StorageAPI {
    func ledger() async throws -> BackupLedger? {
        try await get(BackupLedger.key).map(BackupLedger.init)
    }
}

extension ResticProcess {
    /// For the repository of the cluster's settings.
    init(_ settings: ResticSettings?, _ api: StorageAPI) async throws {
        guard let settings else {
            throw BackupError.failed(
                "backups are off; set restic.repository (docs/guides/backup.md)")
        }
        if let problem = settings.problem { throw BackupError.failed(problem) }
        let name: String = "the Secret kube-system/\(settings.secret.name)"
        guard let secret = try await api.get(settings.secret) else {
            throw BackupError.failed("\(name) does not exist; create it (docs/guides/backup.md)")
        }
        try self.init(
            settings.repository, credentials: ResticCredentials.data(ofSecret: secret), in: name)
    }
}
