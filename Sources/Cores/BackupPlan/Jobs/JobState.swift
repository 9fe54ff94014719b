import Base
import JSON
import Objects
import ReplicatedStorage

/// What a node keeps from one ``Job`` for the next. Losing it only costs time.
struct RepositoryMemory: Sendable {
    var locks: LockWatch = LockWatch()
    /// When a listing last showed that no other cluster writes this one's series.
    var listedAt: WallTime?
}

/// A step other than `action` becomes an action when its turn comes, from what is known by then.
enum JobStep: Sendable, Equatable {
    case action(BackupAction)
    case claim, guardSeries, record, report
    case save, confirm, prune, beginOverwrite

    static let open: JobStep = .action(.open(mayCreate: false))
}

/// What every ``Job`` has: the cluster as the run found it, the steps to come, and its failure.
struct JobState: Sendable {
    let subject: BackupSubject
    let node: String
    let startedAt: WallTime
    let settings: ResticSettings
    let ledger: BackupLedger
    let record: BackupRecord
    let target: BackupClaim?
    let label: BackupLabel
    private let idleHosts: Set<String>

    var work: [JobStep] = [.claim]
    /// These steps follow the work, also if it fails.
    var closing: [JobStep] = []
    var current: JobStep?
    var listing: RepositoryListing?
    var failure: RunFailure?

    init?(_ subject: BackupSubject, _ planner: BackupPlanner) {
        guard let record = planner.ledger[subject] else { return nil }
        (self.subject, self.record, node) = (subject, record, planner.node)
        (startedAt, settings, ledger) = (planner.view.wall, planner.settings, planner.ledger)
        target = planner.view.objects.claim(of: subject)
        label = BackupLabel(of: target, by: "\(node)@\(planner.view.address)", in: ledger)
        let idle: Set<String> = subject.isExclusive ? planner.view.alive : [node]
        idleHosts = Set(idle.map { ResticLock.host(node: $0, series: planner.ledger.series) })
    }

    var lockHost: String { ResticLock.host(node: node, series: ledger.series) }
    var isClaimed: Bool { !closing.isEmpty }
    var isWorking: Bool { !work.isEmpty }

    /// Whether the next step writes the ledger, and so has to wait for a quorum.
    var needsLedger: Bool {
        [.claim, .guardSeries, .beginOverwrite, .record].contains(work.first ?? closing.first)
    }

    /// Whether the ledger still gives this node the run that it began. After a false verdict it
    /// does not, and what a backup saves may be pruned at any time.
    func isOwner(in ledger: BackupLedger) -> Bool {
        guard let newest = ledger[subject], let runner = newest.runner else { return false }
        if subject.isBackup { return runner.run == label.run }
        return runner.node == node && newest.restore.source?.id == record.restore.source?.id
    }

    /// Whether the cluster still uses the repository that the run's findings are about.
    func hasSameRepository(as planner: BackupPlanner) -> Bool {
        planner.settings.repository == settings.repository
    }

    mutating func fail(_ message: String) { fail(.other(message)) }

    /// The first cause counts.
    mutating func fail(_ cause: RunFailure) {
        work = []
        guard failure == nil else { return }
        failure = if case .other(let message) = cause { .other(message.printable()) } else { cause }
    }

    mutating func dropCurrent() {
        if work.first == current {
            work.removeFirst()
        } else if closing.first == current {
            closing.removeFirst()
        }
    }

    mutating func warn(_ reason: String, _ message: String) {
        if let target { closing.append(.action(.warn(target.warning(reason, message)))) }
    }

    /// A local volume that no Pod has used must not be created anew either.
    mutating func markVolume() {
        let name: String = LocalProvisioner.createdAnnotation
        guard let volume = target?.volume, volume.image == nil,
            volume.metadata.annotations[name] == nil
        else { return }
        closing.append(
            .action(.write(.patch(volume.key, ["metadata": ["annotations": [name: "true"]]]))))
    }

    mutating func onLocks(_ locks: [ResticLock], _ memory: inout RepositoryMemory, at now: Instant)
    {
        // A restore takes no lock, and writes nothing to the repository.
        guard isWorking, !subject.isRestore,
            memory.locks.areStale(locks, idleHosts: idleHosts, at: now)
        else { return }
        work.insert(.action(.unlock(Set(locks.map(\.id)))), at: 0)
    }

    mutating func onSeriesChanged() {
        let message: String =
            "a copy of this cluster, or this one before a rollback, has written backups of the "
            + "series \(ledger.series); those stay, and a new series begins"
        let own: ObjectKey = ObjectKey(.nodes, name: node)
        work = []
        closing = [.action(.warn(.ofBackup(own, uid: node, "BackupSeriesChanged", message)))]
    }
}
