import BackupPlan
import Base
import Ceph
import ContainerRuntime
import Disk
import Glibc
import HostSystem
import JSON
import Kubelet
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
    let supervisor: ResticProcess.Supervisor

    private var api: StorageAPI { StorageAPI(configuration) }

    func perform(_ action: BackupAction) async throws -> BackupResponse {
        switch action {
        case .cleanUp:
            return .hooks(try await onThreadOfItsOwn { BackupWorkspace.cleanUp(configuration) })
        case .write(let write): try await api.perform(write)
        case .warn(let warning): try await report(warning)
        case .listPods(let namespace):
            let node: String = configuration.name.text
            return .pods(try await api.list(in: namespace, where: "spec.nodeName%3D\(node)"))
        case .oweHooks(let hooks): try await onThreadOfItsOwn { try BackupWorkspace.owe(hooks) }
        case .runHook(let hook): try await run(hook)
        case .open(let mayCreate): try await withRestic { try $0.open(mayCreate: mayCreate) }
        case .save(let claim?, let label): return try await save(claim, label)
        case .save(nil, let label): return try await saveCluster(label)
        case .list: return .backups(try await withRestic { try $0.list() })
        case .prune(let ids): try await withRestic { try $0.prune(forgetting: ids) }
        case .check(let readsData): try await withRestic { try $0.check(readsData: readsData) }
        case .inspect(let claim):
            if let volume = replicated(claim) { return .hasData(try await volume.hasData()) }
            let path: String = try localPath(of: claim)
            return .hasData(try await onThreadOfItsOwn { try !FileTree.entries(of: path).isEmpty })
        case .restore(let claim, let id): try await restore(claim, from: id)
        }
        return .done
    }

    private func withRestic<Value: Sendable>(
        _ body: @escaping @Sendable (ResticProcess) throws -> Value
    ) async throws -> Value {
        var restic: ResticProcess = try await ResticProcess(settings, api)
        restic.cacheDirectory = BackupWorkspace.cache(of: configuration)
        (restic.memoryMegabytes, restic.supervisor) = (settings?[.memoryMegabytes], supervisor)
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

    /// Its output stays out of the error, since it may hold secrets.
    private func run(_ hook: BackupHook, attempts: Int = 10) async throws {
        let request: RuntimeRequest = .execSync(
            id: hook.containerID, command: hook.command, timeout: hook.timeout)
        switch await host.runtime.perform(request) {
        case .success(.execution(let code, _)) where code != 0:
            throw StorageError("it exited with \(code)")
        case .success: return
        case .failure(let error) where error.code == .unavailable && attempts > 1:
            try await Task.sleep(for: .seconds(1))
            try await run(hook, attempts: attempts - 1)
        case .failure(let error): throw error
        }
    }

    private func replicated(_ target: BackupClaim) -> ReplicatedVolume? {
        guard let volume = target.volume, let image = volume.image else { return nil }
        return ReplicatedVolume(
            configuration, name: volume.name, image: image, isBlock: target.claim.isBlock)
    }

    /// Only a directory that this node's provisioner has made: the API could name any other.
    private func localPath(of target: BackupClaim) throws -> String {
        let known: [String] = try LocalVolumeDirectories(dataDirectory: configuration.dataDirectory)
            .read()
        guard let volume = target.volume, let path = volume.localPath,
            LocalProvisioner.isOwn(volume.json, in: known)
        else { throw StorageError("its volume is not in this node's storage.localDirectory") }
        return path
    }

    /// restic encrypts it, so that its password alone opens it. Until then it stays off the disk.
    private func saveCluster(_ label: BackupLabel) async throws -> BackupResponse {
        let (store, metadata): (StoreCore, RaftSnapshotMetadata) = try await host.currentState()
        return try await withRestic { restic in
            let file: MemoryFile = try MemoryFile()
            defer { withExtendedLifetime(file) {} }
            try SnapshotWriter.write(
                store, metadata, to: file.path, .plain, savedAt: WallTime.now.seconds)
            return try restic.save(contentsOf: file.path, as: ResticProcess.clusterName, label)
        }
    }

    private func save(_ target: BackupClaim, _ label: BackupLabel) async throws -> BackupResponse {
        func save(_ path: String) async throws -> BackupResponse {
            try await withRestic {
                try label.isBlock
                    ? $0.save(contentsOf: path, as: ResticProcess.volumeName, label)
                    : $0.save(directory: path, label)
            }
        }
        guard let volume = replicated(target) else { return try await save(localPath(of: target)) }
        guard try await !volume.isHalfFilled() else {
            throw StorageError("an import or restore has not finished; repeat it")
        }
        var response: BackupResponse = .done
        do {
            try await volume.withSnapshot { response = try await save($0) }
        } catch {
            guard case .saved(let id, _) = response else { throw error }
            return .saved(id, flaw: "\(error)")
        }
        return response
    }

    private func restore(_ target: BackupClaim, from id: String) async throws {
        // A read responds once this node has every write that was acknowledged before it.
        func confirm() async throws {
            let record: BackupRecord? = try await api.ledger()?[.restore(target.claim.uid)]
            guard record?.runner == configuration.name.text, record?.snapshot == id else {
                throw StorageError("the restore was cancelled")
            }
        }
        guard let volume = replicated(target) else {
            return try await restore(id, to: localPath(of: target), confirm)
        }
        try await volume.fill { _ in
            try await confirm()
        } _: { path in
            try await withRestic { restic in
                guard !target.claim.isBlock else {
                    return try restic.dump(ResticProcess.volumeName, of: id, to: path)
                }
                try BackupWorkspace.withVolume(path, isReadOnly: false) {
                    try restic.restore(id, in: $0)
                }
            }
        }
    }

    /// Beside the volume, where no Pod can reach it. The old data stays until the new is complete.
    private func restore(_ id: String, to path: String, _ confirm: () async throws -> Void)
        async throws
    {
        let parent: String = String(path[..<(path.lastByteIndex(of: "/") ?? path.startIndex)])
        let staging: String = BackupWorkspace.staging(in: parent)
        func clear() async throws { try await onThreadOfItsOwn { try FileTree.remove(staging) } }
        try await clear()
        do {
            try await withRestic { unguarded in
                try SystemCommand.run("mkdir", ["--parents", parent])
                try Folder.make(staging)
                var restic: ResticProcess = unguarded
                restic.supervisor = { read, written in
                    try supervisor(read, written)
                    guard
                        FileSystemHealth.freeBytes(at: parent) ?? .max
                            < BackupDirectory.reserveBytes
                    else { return }
                    throw StorageError("the disk of \(parent) is nearly full; free space on it")
                }
                try restic.restore(id, in: staging)
            }
            try await confirm()
            try await onThreadOfItsOwn {
                guard rename(path, "\(staging)/old") == 0 || errno == ENOENT else {
                    throw ShellError.system("move \(path) aside")
                }
                try Folder.rename(
                    "\(staging)/\(ResticProcess.volumeName)", to: path, calls: DiskCalls())
                try Folder.sync(parent, calls: DiskCalls())
            }
        } catch {
            try? await clear()
            throw error
        }
        try await clear()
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
            throw StorageError("backups are off; set restic.repository (docs/guides/backup.md)")
        }
        if let problem = settings.problem { throw StorageError(problem) }
        let name: String = "the Secret kube-system/\(settings.secret.name)"
        guard let secret = try await api.get(settings.secret) else {
            throw StorageError("\(name) does not exist; create it (docs/guides/backup.md)")
        }
        try self.init(
            settings.repository, credentials: ResticCredentials.data(ofSecret: secret), in: name)
    }
}
