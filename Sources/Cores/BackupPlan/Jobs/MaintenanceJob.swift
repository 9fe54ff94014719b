import Base
import Objects

/// Opens, checks or prunes the repository.
struct MaintenanceJob: Job {
    var state: JobState
    /// What a check has read, whether or not it has found damage.
    private var checked: CheckScope?
    private var damage: RepositoryDamage?

    init(_ start: JobState) {
        state = start
        switch start.subject {
        case .prune: state.work += [.action(.list), .guardSeries, .open, .prune]
        case .check:
            let scope: CheckScope = start.ledger.scope(of: start.record, start.settings)
            state.work += [.open, .action(.list), .action(.check(scope))]
        default: state.work += [.action(.open(mayCreate: isNewRepository))]
        }
    }

    private var isNewRepository: Bool { !state.ledger.hasOpened(state.settings.repository) }

    mutating func action(for step: JobStep, _ newest: BackupRecord, _ ledger: BackupLedger)
        -> BackupAction?
    {
        guard step == .prune else { return nil }
        if let unreadable = state.listing?.unreadable {
            onDamage(unreadable, in: .structure)
            return nil
        }
        return .prune(forgetting: state.listing?.surplus(state.settings, state.ledger) ?? [])
    }

    mutating func onResponse(_ response: BackupResponse) {
        if case .action(.check(let scope)) = state.current { checked = scope }
        if case .damage(let message) = response { onDamage(message, in: checked ?? .all) }
    }

    private mutating func onDamage(_ message: String, in scope: CheckScope) {
        damage = RepositoryDamage(scope: scope, message: message.printable())
        state.fail("the repository is damaged; \(RepositoryDamage.remedy): \(message)")
    }

    func write(_ ended: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite {
        let (ledger, now): (BackupLedger, WallTime) = (planner.ledger, planner.view.wall)
        let hasSucceeded: Bool = state.failure == nil
        var record: BackupRecord = ended
        if hasSucceeded { record.lastSuccess = now }
        var notes: BackupLedger.Notes = [:]
        if state.hasSameRepository(as: planner) {
            if let checked {
                notes = ledger.notes(afterChecking: checked, finding: damage?.message, at: now)
            } else if let damage {
                notes = ledger.notes(finding: damage.message, in: damage.scope)
            }
        }
        var present: [StoredBackup]? = state.listing?.backups
        if state.subject == .repository, hasSucceeded, isNewRepository {
            (record.title, present, notes) = (state.settings.repository, [], [.damage: ""])
        }
        return ledger.write(
            [(state.subject, record)] + (present.map { records(missingFrom: $0, ledger) } ?? []),
            notes,
            pruned: state.subject == .prune && hasSucceeded ? state.ledger.discarded.sorted() : [])
    }

    /// The records of backups that the repository lacks, changed so that they are taken again.
    private func records(missingFrom backups: [StoredBackup], _ ledger: BackupLedger)
        -> [(BackupSubject, BackupRecord?)]
    {
        let present: Set<String?> = Set(backups.filter(\.isConfirmed).map(\.shortID))
        return ledger.sorted.compactMap { other, old in
            let id: String? = old.history.lastID
            guard other.isBackup, old.lastSuccess != nil, !present.contains(id),
                state.subject == .repository
                    || state.ledger[other].map({ $0.history.lastID == id }) == true
            else { return nil }
            var record: BackupRecord = old
            (record.lastSuccess, record.lastAttempt, record.history.lastID) = (nil, nil, nil)
            record.failure = .other("the repository does not have its last backup")
            return (other, record)
        }
    }
}
