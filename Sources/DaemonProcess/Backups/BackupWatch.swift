import Base
import ClusterSetup
import Daemon
import Disk
import HostSystem
import Kubelet
import NIOConcurrencyHelpers
import NodeConfiguration
import NodeMetrics
import Raft
import Store

/// How the scheduled backups are going, for `podmesh doctor` and the metrics.
struct BackupStatus: Sendable {
    var lastSuccess: WallTime?
    var failureCount: Int = 0
    /// Stays until a snapshot has been both saved and copied.
    var failure: String?

    var problems: [HostProblem] {
        guard let failure else { return [] }
        return [
            HostProblem(
                failure, fix: "remove the cause; the node retries every minute", isError: false)
        ]
    }

    func add(to text: inout MetricsText) {
        text.add(
            .gauge, "podmesh_backup_last_success_timestamp_seconds",
            "When a scheduled snapshot was last saved and copied.", lastSuccess?.seconds ?? 0)
        text.add(
            .counter, "podmesh_backup_failures_total",
            "Failed attempts to save or copy a scheduled snapshot.", failureCount)
    }
}

/// Performs the steps of the ``BackupSchedule``.
struct BackupWatch: Sendable {
    private let shell: DaemonShell
    private let directory: BackupDirectory
    private let log: ProblemLog

    init(_ shell: DaemonShell, clusterID: String) {
        self.shell = shell
        directory = BackupDirectory(shell.configuration, clusterID: clusterID)
        log = ProblemLog(shell.logger)
    }

    func run() async {
        let interval: Span = .minutes(Int64(shell.configuration.backup.intervalMinutes))
        guard interval > .zero else { return }
        let last: WallTime? = try? await onThreadOfItsOwn { directory.lastSuccess }
        shell.backups.withLockedValue { $0.lastSuccess = last }
        var schedule: BackupSchedule = BackupSchedule(
            interval: interval, age: last.map { WallTime.now - $0 }, at: .now)
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            while let step = schedule.dueStep(at: .now) {
                let succeeded: Bool = await perform(step)
                schedule.finish(step, succeeded: succeeded, at: .now)
            }
        }
    }

    private func perform(_ step: BackupSchedule.Step) async -> Bool {
        do {
            switch step {
            case .save: try await save()
            case .copy:
                try await onThreadOfItsOwn { try directory.copyNewest() }
                shell.backups.withLockedValue { ($0.lastSuccess, $0.failure) = (.now, nil) }
                log.report([])
            }
            return true
        } catch {
            let message: String = "the scheduled backup failed: \(error)"
            shell.backups.withLockedValue {
                $0.failure = message
                $0.failureCount += 1
            }
            log.report([message])
            shell.deliver(.kubelet(.nodeWarning(reason: "BackupFailed", message: message)))
            return false
        }
    }

    private func save() async throws {
        // Snapshots of an outdated Store would displace newer ones.
        guard await shell.followsLeader else {
            throw ShellError(.unreachable, "save", underlying: "this node has no quorum")
        }
        let (store, metadata): (StoreCore, RaftSnapshotMetadata) = await shell.appliedState
        let configuration: MachineConfiguration = shell.configuration
        try await onThreadOfItsOwn {
            let file: String = configuration.backup.passphraseFile
            let recipients: KeyEnvelope.Recipients = KeyEnvelope.Recipients(
                machines: IdentityBook(store.snapshot).members.map { ($0.name, $0.vaultKey) },
                passphrase: file.isEmpty ? nil : try KeyEnvelope.Opener.passphrase(in: file))
            try directory.add(at: .now) { path in
                try SnapshotWriter.write(
                    store, metadata, to: path, .recipients(recipients),
                    savedAt: WallTime.now.seconds)
                try SnapshotReader(
                    opening: path, KeyEnvelope.Opener(dataDirectory: configuration.dataDirectory)
                ).verify()
            }
        }
    }
}

extension DaemonShell {
    fileprivate var followsLeader: Bool { core.currentRegistry != nil && core.raft.leader != nil }

    /// What a backup holds.
    var appliedState: (StoreCore, RaftSnapshotMetadata) {
        let index: UInt64 = core.store.appliedIndex
        let term: UInt64 = core.raft.entry(at: index)?.term ?? core.raft.snapshotMetadata.term
        return (
            core.store,
            RaftSnapshotMetadata(index: index, term: term, membership: core.raft.membership)
        )
    }
}
