import Base
import Objects
import ReplicatedStorage

/// What a ``BackupJob`` has found, and how the ledger, the log and Events say it.
struct BackupOutcome: Sendable {
    private let subject: BackupSubject
    /// As it was when the run began.
    private let start: BackupPlanner
    private let label: BackupLabel

    var error: String?
    var attempt: BackupAttempt
    /// The backup has its receipt, or the restore has written all data.
    var isComplete: Bool = false
    var hasSurvived: Bool = false
    var checked: CheckScope?
    var damage: RepositoryDamage?
    /// The short IDs of all backups in the repository.
    private var present: Set<String>?
    /// That of the last backup under this name, for a PVC that was deleted and created again.
    private var earlierSize: Int64?

    init(_ subject: BackupSubject, _ planner: BackupPlanner, _ label: BackupLabel) {
        (self.subject, start, self.label) = (subject, planner, label)
        attempt = BackupAttempt(
            of: planner.view.objects.claim(of: subject), planner.settings, planner.ledger)
    }

    /// Much of a message is the text of restic and of tenants' file names.
    static func printable(_ message: String, bytesMax: Int = BackupLedger.errorBytesMax) -> String {
        let bytes: [UInt8] = message.utf8.prefix(bytesMax).map {
            $0 < 0x20 || $0 > 0x7E ? UInt8(ascii: " ") : $0
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    mutating func note(_ listing: RepositoryListing, title: String) {
        let confirmed: [StoredBackup] = listing.backups.filter(\.isConfirmed)
        if subject.isExclusive { present = Set(confirmed.map(\.shortID)) }
        earlierSize =
            confirmed.filter { $0.label.title == title }
            .newest(in: start.ledger.lineage, until: nil)?.size
    }

    var receipt: BackupReceipt? {
        attempt.saved.map {
            BackupReceipt(
                backup: $0.id, label: label, consistency: attempt.consistency, size: $0.size)
        }
    }

    func write(over old: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite {
        let (ledger, now): (BackupLedger, WallTime) = (planner.ledger, planner.view.wall)
        let repository: String = start.settings.repository
        var record: BackupRecord = old
        if record.runner == start.node { (record.runner, record.run) = ("", "") }
        (record.error, record.lastAttempt) = (error ?? "", now)
        if attempt.saved != nil { record.order = start.ledger.version }
        if error == nil, !subject.isBackup { record.lastSuccess = now }
        if hasSurvived { record.defect = "" }
        if isComplete { record.flags.remove(.keepsData) }
        var notes: BackupLedger.Notes = [:]
        if planner.settings.repository == repository {
            if isComplete, let saved = attempt.saved { note(saved, in: &record) }
            if let checked {
                notes = ledger.notes(afterChecking: checked, finding: damage?.message, at: now)
            } else if let damage {
                notes = ledger.notes(finding: damage.message, in: damage.scope)
            }
        }
        var present: Set<String>? = present
        if subject == .repository, error == nil, !start.ledger.hasOpened(repository) {
            (record.title, present, notes) = (repository, [], [.damage: ""])
        }
        return ledger.write(
            [(subject, record)] + followUps(old, ledger)
                + (present.map { records(missingFrom: $0, ledger) } ?? []), notes,
            discarding: attempt.saved.map { isComplete ? [] : [label.uniqueName($0.id)] } ?? [],
            pruned: subject == .prune && error == nil ? start.ledger.discarded.sorted() : [])
    }

    private func note(_ saved: SavedBackup, in record: inout BackupRecord) {
        let former: Int64 =
            subject == .cluster ? 0 : record.formerSize ?? record.size ?? earlierSize ?? 0
        record.formerSize = saved.size.isFarLess(than: former) ? former : nil
        if record.displaced.isEmpty, attempt.options.isOlderCopy(saved.stamp) {
            record.displaced = record.snapshot
        }
        record.stamp = saved.stamp ?? ""
        (record.lastSuccess, record.snapshot, record.size) = (start.view.wall, saved.id, saved.size)
        record.defect = Self.printable(attempt.defect ?? "", bytesMax: 150)
    }

    /// A new PVC needs its namespace's objects in the repository, too. A restore that has made up
    /// for a loss should be the PVC's newest backup.
    private func followUps(_ old: BackupRecord, _ ledger: BackupLedger)
        -> [(BackupSubject, BackupRecord?)]
    {
        guard isComplete else { return [] }
        if case .restore(let uid) = subject, var record = ledger[.claim(uid)], record.showsLoss {
            record.displaced = ""
            record.flags.insert(.requested)
            return [(.claim(uid), record)]
        }
        guard case .claim = subject, old.size == nil, var cluster = ledger[.cluster],
            cluster.order < old.order
        else { return [] }
        cluster.flags.insert(.requested)
        return [(.cluster, cluster)]
    }

    /// The records of backups that the repository lacks, changed so that they are taken again.
    private func records(missingFrom present: Set<String>, _ ledger: BackupLedger)
        -> [(BackupSubject, BackupRecord?)]
    {
        ledger.sorted.compactMap { other, old in
            guard other.isBackup, old.lastSuccess != nil, !present.contains(old.snapshot),
                subject == .repository || old.snapshot == start.ledger[other]?.snapshot
            else { return nil }
            var record: BackupRecord = old
            (record.lastSuccess, record.lastAttempt, record.snapshot) = (nil, nil, "")
            record.error = "the repository does not have its last backup"
            return (other, record)
        }
    }

    func logLine(title: String) -> BackupEffect {
        let name: String = subject.isRestore ? "restore of" : "backup:"
        let pause: String? = attempt.saved?.pause.map {
            ", with a pause of \($0.milliseconds) ms in attempt \(attempt.options.attempt)"
        }
        return .log(
            "\(name) \(subject == .repository ? "repository" : title): \(error ?? "done")"
                + (pause ?? ""), isError: error != nil)
    }

    /// - Parameter record: as ``write(over:_:)`` has left it.
    func warning(_ record: BackupRecord, _ planner: BackupPlanner) -> BackupAction? {
        if let error { return planner.warning(subject, error) }
        guard isComplete, let target = planner.view.objects.claim(of: subject) else { return nil }
        if subject.isBackup {
            return BackupReport.doubt(about: record, of: target).map {
                .warn(target.warning("BackupUnreliable", "the backup \($0.message); \($0.fix)"))
            }
        }
        guard !record.defect.isEmpty else { return nil }
        let (state, fix): (String, String) = BackupReport.restore(
            of: target, record, planner.view.objects)
        return .warn(target.warning("RestoreNeedsAcceptance", "\(state); \(fix)"))
    }
}
