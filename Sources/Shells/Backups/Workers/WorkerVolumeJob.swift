import BackupPlan
import Base
import ContainerRuntime
import Glibc
import HostSystem
import NodeConfiguration
import ReplicatedStorage

/// Carries out one ``VolumeRequest`` on a worker.
struct WorkerVolumeJob: Sendable {
    private static let memoryMegabytes: Int = 512

    private let volume: OwnVolume
    private let link: VolumeLink
    private let configuration: MachineConfiguration
    private let host: BackupHost

    init(
        _ volume: PersistentVolume, _ link: VolumeLink, _ configuration: MachineConfiguration,
        _ host: BackupHost
    ) throws {
        self.volume = try OwnVolume(volume, configuration)
        (self.link, self.configuration, self.host) = (link, configuration, host)
    }

    private var supervisor: ResticProcess.Supervisor { { _, _ in try link.requireOpen() } }

    func run(_ operation: VolumeRequest.Operation) async throws {
        // It tells the next daemon to clean up. A full disk needs its backup all the same.
        try? await onThreadOfItsOwn { try Folder.make(BackupWorkspace.cache(of: configuration)) }
        switch operation {
        case .inspect: try await onThreadOfItsOwn { try link.send(message: volume.inspect()) }
        case .save(let options, let run):
            let saved: SavedBackup = try await withHooks(options.hooks) {
                try save(options, run: run)
            }
            try await onThreadOfItsOwn { try link.send(message: saved) }
        case .export:
            try await onThreadOfItsOwn {
                try volume.identity.verify()
                try Tar(supervisor: supervisor).pack(
                    volume.path, Tar.exporting, into: link.send(data:))
                try link.sendMark()
            }
        case .restore(let options): try await onThreadOfItsOwn { try restore(options) }
        case .import(let options): try await onThreadOfItsOwn { try fill(options) }
        }
    }

    /// The post hooks run whatever becomes of the server, or at this daemon's next start.
    private func withHooks(
        _ hooks: [BackupHook], _ body: @escaping @Sendable () throws -> SavedBackup
    ) async throws -> SavedBackup {
        try await onThreadOfItsOwn { try BackupWorkspace.owe(hooks.filter { $0.phase == .post }) }
        var failures: [Int: String] = await host.run(.pre, of: hooks)
        let result: Result<SavedBackup, any Error>
        do {
            try hooks.requireSuccess(of: .pre, failures)
            result = .success(try await onThreadOfItsOwn(body))
        } catch {
            result = .failure(error)
        }
        failures.merge(await host.run(.post, of: hooks)) { $1 }
        try? await onThreadOfItsOwn { try BackupWorkspace.owe([]) }
        var saved: SavedBackup = try result.get()
        saved.hookFailures = failures
        return saved
    }

    private func save(_ options: SaveOptions, run: String) throws -> SavedBackup {
        try volume.save(options, run: run, host, supervisor) { parent in
            try link.sendMark()
            let size: Int64 = try BackupArchive.pack(
                "\(parent)/\(ResticProcess.volumeName)",
                with: Tar(memoryMegabytes: Self.memoryMegabytes, supervisor: supervisor),
                into: link.send(data:))
            try link.sendMark()
            return SavedBackup(id: "", size: size)
        }
    }

    /// Returns once the archive is on the disk, and the server has agreed to go on.
    private func receive(into directory: String, _ options: [String]) throws {
        ThreadPriority.host.apply()
        try Folder.make(directory)
        chmod(directory, 0o777)
        try Tar(
            memoryMegabytes: Self.memoryMegabytes,
            supervisor: BackupWorkspace.watchingSpace(in: directory, supervisor)
        ).unpack(into: directory, options) { try link.receiveData(into: $0) }
        try Folder.syncFileSystem(of: directory)
        try link.sendMark()
        try link.receiveMark()
    }

    private func restore(_ options: RestoreOptions) throws {
        defer { try? FileTree.remove(volume.staging) }
        try volume.prepare(for: options)
        try receive(into: volume.staged, BackupArchive.options)
        try volume.commit(options)
        try link.sendMark()
    }

    private func fill(_ options: [String]) throws {
        let draft: String = "\(volume.path).importing"
        guard try FileTree.entries(of: volume.path).isEmpty else { throw VolumeArchive.notEmpty }
        try SystemCommand.run("mkdir", ["--parents", volume.identity.parent])
        try FileTree.remove(draft)
        defer { try? FileTree.remove(draft) }
        try receive(into: draft, options)
        // The kernel replaces only an empty directory.
        try Folder.commit(draft, to: volume.path)
        try volume.identity.verify(isNew: true)
        try link.sendMark()
    }
}
