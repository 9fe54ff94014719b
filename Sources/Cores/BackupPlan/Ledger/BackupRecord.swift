package import Base

/// Why a subject's last run has failed. A cause has a case of its own if a decision depends on it.
package enum RunFailure: Error, Equatable, CustomStringConvertible {
    /// A restore has neither a backup nor a surviving volume, so an early retry cannot help.
    case noData
    /// No run has succeeded for two intervals.
    case overdue
    case other(String)

    /// The ledger stores this text, and nodes of other versions recognize the cause by it.
    package var description: String {
        switch self {
        case .noData: "it has no backup to restore, and its node has none of its data"
        case .overdue: "it is overdue; check that its node is up and runs podmesh 0.16 or later"
        case .other(let message): message
        }
    }
}

/// How the runs for one subject have gone, and what is wanted of the next.
package struct BackupRecord: Sendable, Equatable {
    /// A node that has claimed a run.
    package struct Runner: Sendable, Equatable {
        package let node: String
        /// The ``BackupLabel/run`` of the backup that it saves. Other runs have none.
        let run: String?
    }

    package enum State: Sendable, Equatable {
        case idle
        case requested
        case running(node: String)
        case failed(RunFailure)
    }

    /// `NAMESPACE/NAME` of a PVC, or the location of the repository.
    package var title: String
    package var createdAt: WallTime
    package var lastAttempt: WallTime?
    package var lastSuccess: WallTime?
    package var runner: Runner?
    /// A command or a Pod waits for the next run.
    package var isRequested: Bool = false
    /// The requested check reads all data.
    package var readsData: Bool = false
    /// The failure stays until the next run has ended.
    package var failure: RunFailure?
    /// This is empty unless the subject is a backup.
    package var history: BackupHistory = BackupHistory()
    /// This is empty unless the subject is a restore.
    package var restore: Restore = Restore()

    package init(_ title: String, at now: WallTime) { (self.title, createdAt) = (title, now) }

    package var isRunning: Bool { runner != nil }

    /// A run can be requested while another is under way, and both can follow a failure. The first
    /// that applies of running, requested and failed is the state.
    package var state: State {
        if let runner { return .running(node: runner.node) }
        return isRequested ? .requested : failure.map(State.failed) ?? .idle
    }

    package var restorePhase: Restore.Phase {
        guard lastSuccess != nil else { return .pending }
        return restore.defect.map(Restore.Phase.awaitingAcceptance) ?? .complete
    }
}

/// The last backup of a PVC or of the cluster, and any loss of data that awaits acceptance.
package struct BackupHistory: Sendable, Equatable {
    /// restic's short ID of the last good backup, unless the repository has lost it.
    package var lastID: String?
    /// The size of the last backup. Version 0.16 recorded none.
    var size: Int64?
    /// Why the last backup is not sound.
    package var defect: String?
    /// The ``VolumeState/stamp`` that the last backup has left.
    var stamp: String?
    /// This cluster has saved no backup with a higher ``BackupLabel/order``. It is 0 if unknown.
    var order: UInt64 = 0

    /// What the PVC's backups held before they suddenly shrank.
    var formerSize: Int64?
    /// The last backup before an older copy took the volume's place. Pruning keeps it.
    var displaced: String?
    /// The user has accepted that backups up to this ``BackupLabel/order`` were far larger.
    var acceptedOrder: UInt64 = 0

    /// Whether the PVC seems to have lost data that its earlier backups have.
    package var showsLoss: Bool { formerSize != nil || displaced != nil }

    package mutating func acceptLoss() {
        (formerSize, displaced, acceptedOrder) = (nil, nil, order)
    }
}

/// What a PVC is restored from, and how.
package struct Restore: Sendable, Equatable {
    package struct Source: Sendable, Equatable {
        package let shortID: String
        /// Version 0.17 drops the full ID when it writes the record.
        let fullID: String?
        /// A backup of version 0.16 has no size, and has left no stamp.
        let size: Int64?

        /// The ID that restic is asked for.
        package var id: String { fullID ?? shortID }
    }

    package enum Phase: Sendable, Equatable {
        /// The data is not back yet. ``BackupRecord/state`` says whether a node is writing it.
        case pending
        /// The data is back, but Pods wait until the user accepts this defect.
        case awaitingAcceptance(String)
        case complete
    }

    /// Without a source, the restore only looks for a volume that has survived.
    package var source: Source?
    /// Why the restored data is not sound.
    package var defect: String?
    /// The node that gets a local PVC that has no volume yet. It is empty for other PVCs.
    var home: String = ""
    var writtenBytes: Int64 = 0
    /// The restore leaves a volume alone that has survived with its data.
    var keepsData: Bool = false
    /// The runs that a surviving volume has taken part in, or is newer than.
    var survivors: [String] = []
    /// The restored PersistentVolume had the reclaim policy `Retain`.
    var retains: Bool = false
    /// The restore leaves out damaged files.
    var isPartial: Bool = false

    mutating func setSource(_ backup: StoredBackup) {
        source = Source(shortID: backup.shortID, fullID: backup.id, size: backup.size)
        defect = backup.isSound ? nil : "its backup is \(backup.consistency.rawValue)"
    }
}
