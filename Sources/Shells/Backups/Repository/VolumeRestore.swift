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
    private enum Place: Sendable {
        case own(OwnVolume)
        case worker(WorkerVolume)
        case replicated(ReplicatedVolume)
    }

    private let runner: BackupRunner
    private let target: BackupClaim
    private let place: Place
    /// Holds the staging directory, where no Pod can reach it.
    private let parent: String

    private var staging: String { BackupWorkspace.staging(in: parent) }
    private var staged: String { "\(staging)/\(ResticProcess.volumeName)" }

    init(_ runner: BackupRunner, _ target: BackupClaim) throws {
        (self.runner, self.target) = (runner, target)
        if let other = runner.replicated(target).map(Place.replicated)
            ?? runner.remote(target).map(Place.worker)
        {
            (place, parent) = (other, runner.configuration.storage.localDirectory)
        } else {
            let own: OwnVolume = try OwnVolume(target.volume, runner.configuration)
            (place, parent) = (.own(own), own.identity.parent)
        }
    }

    func inspect() async throws -> VolumeState {
        switch place {
        case .own(let volume): return try await onThreadOfItsOwn { try volume.inspect() }
        case .worker(let volume): return try await onThreadOfItsOwn { try volume.inspect() }
        case .replicated(let volume):
            let free: Int = try await onThreadOfItsOwn {
                try BackupWorkspace.clearStaging(in: parent)
            }
            let hasData: Bool = try await volume.hasData()
            let reserve: Int = BackupWorkspace.reserveBytes(in: parent, runner.configuration)
            // Files take more than their sizes.
            return VolumeState(
                hasData: hasData, stamp: hasData ? try await volume.stamp() : nil,
                spareBytes: Int64(free - reserve) / 2)
        }
    }

    func run(_ options: RestoreOptions) async throws {
        do {
            switch place {
            case .own(let volume): try await swap(volume, options)
            case .worker(let volume): try await send(to: volume, options)
            case .replicated(let volume): try await fill(volume, options)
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
        guard record?.runner?.node == runner.configuration.name.text,
            record?.restore.source?.id == options.id,
            claim?.restoreHold != nil
        else { throw BackupError.failed("the restore was cancelled") }
    }

    private func guarded(_ unguarded: ResticProcess) throws -> ResticProcess {
        try Folder.make(staging)
        var (restic, reserve): (ResticProcess, Int) = (unguarded, BackupDirectory.reserveBytes)
        // A worker's data must not get this server's Pods evicted.
        if case .worker = place {
            reserve = BackupWorkspace.reserveBytes(in: parent, runner.configuration)
        }
        restic.supervisor = BackupWorkspace.watchingSpace(
            in: parent, reserve: reserve, unguarded.supervisor)
        return restic
    }

    private func stage(_ options: RestoreOptions) async throws {
        try await runner.withRestic { unguarded in
            let restic: ResticProcess = try guarded(unguarded)
            guard target.claim.isBlock else {
                return try restic.restore(options, in: staging, scratch: staging)
            }
            _ = try File(opening: staged, O_WRONLY | O_CREAT)
            try restic.dump(ResticProcess.volumeName, of: options.id, to: staged)
        }
    }

    private func swap(_ volume: OwnVolume, _ options: RestoreOptions) async throws {
        if options.method == .inPlace { try await confirm(options) }
        try await onThreadOfItsOwn { try volume.prepare(for: options) }
        try await stage(options)
        try await confirm(options)
        try await onThreadOfItsOwn { try volume.commit(options) }
    }

    /// Any backup but a whole archive passes through this server's disk: the archive that restic
    /// would make of it lacks hard links and special files.
    private func send(to volume: WorkerVolume, _ options: RestoreOptions) async throws {
        let isDirect: Bool = try await runner.withRestic {
            try !options.isPartial && $0.isArchive(options.id)
        }
        if !isDirect {
            _ = try await onThreadOfItsOwn { try BackupWorkspace.clearStaging(in: parent) }
            try await stage(options)
        }
        try await confirm(options)
        let commit: @Sendable () throws -> Void = try await runner.withRestic { restic in
            try volume.stage(.restore(options)) { sink in
                if isDirect { return try restic.dumpArchive(of: options.id, into: sink) }
                try restic.tar.pack(staged, BackupArchive.options, into: sink)
            }
        }
        try await confirm(options)
        try await onThreadOfItsOwn(commit)
    }

    private func fill(_ volume: ReplicatedVolume, _ options: RestoreOptions) async throws {
        let isBlock: Bool = target.claim.isBlock
        if options.method == .staged { try await stage(options) }
        try await volume.fill(isRestore: true) { _ in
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
                        try (options.isPartial ? guarded(restic) : restic).restore(
                            options, in: $0, scratch: staging)
                    }
                }
            }
        }
        try await volume.setStamp(options.stamp)
    }
}
