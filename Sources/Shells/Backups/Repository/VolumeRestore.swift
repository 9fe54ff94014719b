import BackupPlan
import Base
import Ceph
import ClusterSetup
import ContainerRuntime
import Glibc
import HostSystem
import NodeConfiguration
import Objects
import ReplicatedStorage

/// Writes a backup to a volume by a ``RestoreMethod``. It can be repeated after a cut anywhere.
struct VolumeRestore: Sendable {
    private let runner: BackupRunner
    private let target: BackupClaim
    private let replicated: ReplicatedVolume?
    /// Of a local volume; empty for a replicated one.
    private let path: String
    /// Holds the staging directory, where no Pod can reach it.
    private let parent: String

    private var staging: String { BackupWorkspace.staging(in: parent) }
    private var staged: String { "\(staging)/\(ResticProcess.volumeName)" }

    init(_ runner: BackupRunner, _ target: BackupClaim) throws {
        (self.runner, self.target, replicated) = (runner, target, runner.replicated(target))
        path = replicated == nil ? try runner.localPath(of: target) : ""
        parent =
            replicated == nil
            ? LocalVolumeIdentity(path: path).parent : runner.configuration.storage.localDirectory
    }

    func inspect() async throws -> VolumeState {
        let free: Int = try await onThreadOfItsOwn {
            try SystemCommand.run("mkdir", ["--parents", parent])
            try FileTree.remove(staging)
            return FileSystemHealth.freeBytes(at: parent) ?? .max / 2
        }
        if let replicated {
            let hasData: Bool = try await replicated.hasData()
            let reserve: Int = BackupWorkspace.reserveBytes(in: parent, runner.configuration)
            // Files take more than their sizes.
            return VolumeState(
                hasData: hasData, stamp: hasData ? try await replicated.stamp() : nil,
                spareBytes: Int64(free - reserve) / 2)
        }
        return try await onThreadOfItsOwn {
            let identity: LocalVolumeIdentity = LocalVolumeIdentity(path: path)
            var state: VolumeState = VolumeState(
                hasData: try identity.hasData, stamp: identity.stamp,
                spareBytes: Int64(free - BackupDirectory.reserveBytes))
            state.usedBytes = DiskUsage(below: path).bytes
            return state
        }
    }

    func run(_ options: RestoreOptions) async throws {
        do {
            if let replicated {
                try await fill(replicated, options)
            } else {
                try await swap(options)
            }
        } catch {
            try? await clear()
            throw error
        }
        try await clear()
    }

    private func clear() async throws {
        try await onThreadOfItsOwn { try FileTree.remove(staging) }
    }

    /// A read responds once this node has every write that was acknowledged before it.
    private func confirm(_ options: RestoreOptions) async throws {
        let record: BackupRecord? = try await runner.api.ledger()?[.restore(target.claim.uid)]
        let claim: VolumeClaim? = try await runner.api.get(target.claim.key).map(VolumeClaim.init)
        guard record?.runner == runner.configuration.name.text, record?.snapshot == options.id,
            claim?.restoreHold != nil
        else { throw StorageError("the restore was cancelled") }
    }

    private func stage(_ options: RestoreOptions) async throws {
        try await runner.withRestic { unguarded in
            try Folder.make(staging)
            var restic: ResticProcess = unguarded
            restic.supervisor = { read, written in
                try unguarded.supervisor(read, written)
                guard FileSystemHealth.freeBytes(at: parent) ?? .max < BackupDirectory.reserveBytes
                else { return }
                throw StorageError("the disk of \(parent) is nearly full; free space on it")
            }
            guard target.claim.isBlock else { return try restic.restore(options, in: staging) }
            _ = try File(opening: staged, O_WRONLY | O_CREAT)
            try restic.dump(ResticProcess.volumeName, of: options.id, to: staged)
        }
    }

    private func swap(_ options: RestoreOptions) async throws {
        @Sendable func move(_ source: String, to name: String) throws {
            guard rename(source, name) == 0 || errno == ENOENT else {
                throw ShellError.system("move \(source) aside")
            }
            try Folder.sync(parent, calls: DiskCalls())
        }
        guard access(path, F_OK) != 0 || BackupWorkspace.isOnOneDisk(path, parent) else {
            throw StorageError(
                "\(path) is a mount point; unmount it, or restore with --as and copy the files")
        }
        if options.method == .inPlace {
            try await confirm(options)
            try await onThreadOfItsOwn { try move(path, to: staging) }
            try await clear()
        }
        try await stage(options)
        try await confirm(options)
        try await onThreadOfItsOwn {
            // The next daemon removes the staging directory, so the old data goes there last.
            let aside: String = "\(path).before-\(options.stamp)"
            if options.method == .keepingOld || (try? Folder.exchange(staged, path)) == nil {
                try move(path, to: aside)
                try Folder.rename(staged, to: path, calls: DiskCalls())
            }
            let identity: LocalVolumeIdentity = LocalVolumeIdentity(path: path)
            try identity.verify(isNew: true)
            try identity.setStamp(options.stamp)
            if options.method != .keepingOld { try move(aside, to: staged) }
        }
    }

    private func fill(_ volume: ReplicatedVolume, _ options: RestoreOptions) async throws {
        let isBlock: Bool = target.claim.isBlock
        if options.method == .staged { try await stage(options) }
        try await volume.fill { _ in
            try await confirm(options)
        } _: { path in
            try await runner.withRestic { restic in
                let limit: Span = .minutes(7 * 24 * 60)
                switch (options.method, isBlock) {
                case (.staged, true):
                    let words: [String] = ["if=\(staged)", "of=\(path)", "bs=4M", "conv=fsync"]
                    try SystemCommand.run("nice", ["-n", "20", "dd"] + words, limit: limit)
                case (.staged, false):
                    let words: [String] = ["--archive", "--no-target-directory", staged, path]
                    try SystemCommand.run("nice", ["-n", "20", "cp"] + words, limit: limit)
                    try Folder.syncFileSystem(of: path)
                case (_, true): try restic.dump(ResticProcess.volumeName, of: options.id, to: path)
                case (_, false):
                    try BackupWorkspace.withVolume(path, isReadOnly: false) {
                        try restic.restore(options, in: $0)
                    }
                }
            }
        }
        try await volume.setStamp(options.stamp)
    }
}
