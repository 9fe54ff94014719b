import Base
import Objects
import ReplicatedStorage

/// One run for one subject.
///
///     claim it in the ledger ──► work ──► post hooks ──► record the outcome ──► Event
///
/// A failure skips the rest of the work, and nothing after it.
struct BackupJob: Sendable {
    /// Those other than `action` become one when their turn comes, from what is known by then.
    private enum Step: Sendable, Equatable {
        case action(BackupAction)
        case claim, save, beginOverwrite, record, report
    }

    let subject: BackupSubject
    private let node: String
    private let target: BackupClaim?
    /// As they were when the run began.
    let settings: ResticSettings
    private let ledger: BackupLedger
    private let record: BackupRecord
    private let start: WallTime

    private var work: [Step] = [.claim]
    private var closing: [Step] = []
    private var current: Step?
    private var consistency: BackupLabel.Consistency
    private var error: String?
    private var saved: (id: String, isGood: Bool)?
    /// Records of backups that the repository has lost.
    private var missing: [BackupSubject] = []

    init?(_ subject: BackupSubject, _ planner: BackupPlanner) {
        guard let record = planner.ledger[subject] else { return nil }
        (self.subject, self.record, node) = (subject, record, planner.node)
        (settings, ledger, start) = (planner.settings, planner.ledger, planner.view.wall)
        target = planner.view.objects.claim(of: subject)
        consistency = .snapshot
        let open: Step = .action(.open(mayCreate: false))
        // An interrupted run may have left a lock.
        let unlock: [Step] =
            [subject, .prune, .check].allSatisfy { planner.ledger[$0]?.error.isEmpty != false }
            ? [] : [open]
        switch (subject, target) {
        case (.repository, _):
            work += [.action(.open(mayCreate: !ledger.hasOpened(settings.repository)))]
        case (.prune, _): work += [open, .action(.list)]
        case (.check, _):
            work += [open, .action(.check(readsData: record.flags.contains(.readsData)))]
        case (.restore, let target?):
            work += record.flags.contains(.keepsData) ? [.action(.inspect(target))] : []
            work += [open, .beginOverwrite, .action(.restore(target, from: record.snapshot))]
        case (_, let target?) where target.volume?.image == nil:
            consistency = .live
            work += unlock + [.action(.listPods(namespace: target.claim.namespace)), .save]
        default: work += unlock + [.save]
        }
    }

    private var label: BackupLabel { BackupLabel(of: target, consistency, in: ledger) }

    var isClaimed: Bool { !closing.isEmpty }

    /// Whether the ledger still gives this node the backup or restore that it began. After a false
    /// verdict it does not, and what the backup saves may be pruned at any time.
    func isOwner(in ledger: BackupLedger) -> Bool {
        if subject.isBackup { return ledger[subject]?.run == label.run }
        guard subject.isRestore else { return true }
        return ledger[subject].map { $0.runner == node && $0.snapshot == record.snapshot } ?? false
    }

    /// The first cause counts.
    mutating func fail(_ message: String) {
        // Much of it is the text of restic and of tenants' file names.
        let bytes: [UInt8] = message.utf8.prefix(BackupLedger.errorBytesMax).map {
            $0 < 0x20 || $0 > 0x7E ? UInt8(ascii: " ") : $0
        }
        error = error ?? String(decoding: bytes, as: UTF8.self)
        work = []
    }

    var isWorking: Bool { !work.isEmpty }

    /// Whether its next step writes the ledger, and so has to wait for a quorum.
    var needsLedger: Bool {
        [.claim, .beginOverwrite, .record].contains(work.first ?? closing.first)
    }

    /// Nil at its end.
    mutating func next(_ planner: BackupPlanner?, _ out: inout Outbox<BackupEffect>)
        -> BackupAction?
    {
        while let step = work.first ?? closing.first {
            current = step
            if let action = action(for: step, planner, &out) { return action }
            dropCurrent()
        }
        return nil
    }

    private mutating func dropCurrent() {
        if work.first == current {
            work.removeFirst()
        } else if closing.first == current {
            closing.removeFirst()
        }
    }

    private mutating func action(
        for step: Step, _ planner: BackupPlanner?, _ out: inout Outbox<BackupEffect>
    ) -> BackupAction? {
        if case .action(let action) = step { return action }
        if step == .save { return .save(target, label) }
        guard let planner, planner.ledger.series == ledger.series,
            var newest = planner.ledger[subject]
        else {
            work = []
            return nil
        }
        switch step {
        case .claim:
            (newest.runner, newest.lastAttempt, newest.progress) = (node, planner.view.wall, 0)
            newest.run = subject.isBackup ? label.run : ""
            newest.flags.subtract([.requested, .readsData])
            return .write(planner.ledger.write([(subject, newest)]))
        case .beginOverwrite:
            guard isOwner(in: planner.ledger) else {
                fail("the restore was taken over")
                return nil
            }
            guard newest.flags.remove(.keepsData) != nil else { return nil }
            return .write(planner.ledger.write([(subject, newest)]))
        case .record: return outcome(newest, planner).map(BackupAction.write)
        case .report, .action, .save:
            let name: String = subject.isRestore ? "restore of" : "backup:"
            let title: String = subject == .repository ? "repository" : record.title
            out.append(.log("\(name) \(title): \(error ?? "done")", isError: error != nil))
            return error.map { planner.warning(subject, $0) }
        }
    }

    private func outcome(_ old: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite? {
        guard isOwner(in: planner.ledger) else {
            return saved.map { planner.ledger.write([], discarding: [$0.id]) }
        }
        var record: BackupRecord = old
        if record.runner == node { (record.runner, record.run) = ("", "") }
        (record.error, record.lastAttempt) = (error ?? "", planner.view.wall)
        var others: [(BackupSubject, BackupRecord?)] = []
        let isSameRepository: Bool = planner.settings.repository == settings.repository
        if let saved, saved.isGood, isSameRepository {
            (record.lastSuccess, record.snapshot) = (start, saved.id)
        } else if error == nil, !subject.isBackup {
            record.lastSuccess = planner.view.wall
        }
        var lost: [BackupSubject] = missing.filter {
            planner.ledger[$0]?.snapshot == ledger[$0]?.snapshot
        }
        if subject == .repository, error == nil, !ledger.hasOpened(settings.repository) {
            record.title = settings.repository
            lost = planner.ledger.sorted.map(\.subject).filter(\.isBackup)
        }
        for subject in lost {
            guard var other = planner.ledger[subject], other.lastSuccess != nil else { continue }
            (other.lastSuccess, other.lastAttempt, other.snapshot) = (nil, nil, "")
            other.error = "the repository does not have its last backup"
            others.append((subject, other))
        }
        return planner.ledger.write(
            [(subject, record)] + others, discarding: saved.map { $0.isGood ? [] : [$0.id] } ?? [],
            pruned: subject == .prune && error == nil ? ledger.discarded.sorted() : [])
    }

    mutating func onFinished(_ result: BackupResult) {
        switch (current, result) {
        case (.claim, .failure): work = []
        // They come again, with a newer ledger.
        case (.beginOverwrite, .failure), (.record, .failure): break
        case (.action(.runHook(let hook)), .failure(let failure)):
            dropCurrent()
            onFailure(of: hook, failure)
        case (.report, .failure), (.action(.oweHooks([])), .failure), (.action(.warn), .failure):
            dropCurrent()
        case (_, .failure(let failure)): fail(failure.description)
        case (_, .success(let response)):
            dropCurrent()
            onSuccess(response)
        }
    }

    private mutating func onFailure(of hook: BackupHook, _ failure: StorageError) {
        let message: String =
            "the \(hook.phase.rawValue) hook of Pod \(hook.pod) failed: \(failure)"
        guard !hook.isRequired else { return fail(message) }
        if hook.phase == .pre { consistency = .live }
        if let target {
            closing.append(.action(.warn(target.warning("BackupHookFailed", message))))
        }
    }

    private mutating func onSuccess(_ response: BackupResponse) {
        if current == .claim { closing = [.record, .report] }
        if case .action(.oweHooks(let hooks)) = current, !hooks.isEmpty {
            closing = hooks.map { .action(.runHook($0)) } + [.action(.oweHooks([]))] + closing
        }
        // Work that has ended counts although it was cancelled. A restore's last steps report no
        // progress, and cannot be stopped.
        if case .action(.restore) = current { error = nil }
        switch response {
        case .saved(let id, let flaw):
            (saved, error) = ((id, flaw == nil), nil)
            if let flaw { fail(flaw) }
        case _ where error != nil, .done, .hooks, .hasData(false): break
        case .hasData(true): work = []
        case .pods(let pods): planHooks(of: pods)
        case .backups(let backups):
            let present: Set<String> = Set(backups.map(\.shortID))
            missing = ledger.sorted.filter { $0.isBackup && !present.contains($1.snapshot) }
                .map(\.subject)
            work = [.action(.prune(forgetting: backups.surplus(settings, ledger).map(\.id)))]
        }
    }

    private mutating func planHooks(of pods: [Pod]) {
        var (pre, post): ([BackupHook?], [BackupHook?]) = ([], [])
        do {
            for pod in pods where pod.uses(claim: target?.claim.name ?? "") {
                pre.append(try BackupHook(.pre, of: pod))
                post.append(try BackupHook(.post, of: pod))
            }
        } catch {
            return fail(error.description)
        }
        let (before, after): ([BackupHook], [BackupHook]) = (
            pre.compactMap { $0 }, post.compactMap { $0 }
        )
        guard !before.isEmpty || !after.isEmpty else { return }
        if !before.isEmpty { consistency = .hooks }
        // No application should wait between its hooks for a repository that is down.
        work =
            [.action(.open(mayCreate: false)), .action(.oweHooks(after))]
            + before.map { .action(.runHook($0)) } + work
    }
}
