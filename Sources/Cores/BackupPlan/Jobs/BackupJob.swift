import Base
import Objects
import ReplicatedStorage

/// Saves one PVC between its hooks, or the cluster's snapshot, and then the backup's receipt.
struct BackupJob: Job {
    /// One listing serves the backups that begin within so many seconds.
    private static let listingSeconds: UInt64 = 600

    var state: JobState
    private var attempt: BackupAttempt
    private var hasReceipt: Bool = false

    init(_ start: JobState, _ memory: RepositoryMemory) {
        state = start
        attempt = BackupAttempt(of: start.target, start.settings, start.ledger)
        let age: Int64? = memory.listedAt.map { start.startedAt.seconds - $0.seconds }
        if age?.magnitude ?? .max > Self.listingSeconds || start.record.history.size == nil {
            state.work += [.action(.list), .guardSeries]
        }
        // An interrupted run may have left a lock.
        if [start.subject, .prune, .check].contains(where: { start.ledger[$0]?.failure != nil }) {
            state.work += [.open]
        }
        state.work += attemptSteps + [.confirm]
    }

    private var attemptSteps: [JobStep] {
        guard let target = state.target else { return [.save] }
        let home: String? = target.volume?.image == nil ? target.worker ?? state.node : nil
        return [.action(.listPods(namespace: target.claim.namespace, node: home)), .save]
    }

    func action(for step: JobStep, _ newest: BackupRecord, _ ledger: BackupLedger) -> BackupAction?
    {
        if step == .save { return .save(state.target, state.label, attempt.options) }
        guard step == .confirm, let saved = attempt.saved else { return nil }
        let receipt: BackupReceipt = BackupReceipt(
            backup: saved.id, label: state.label, consistency: attempt.consistency, size: saved.size
        )
        return .confirm(state.target, receipt)
    }

    mutating func onResponse(_ response: BackupResponse) {
        switch (state.current, response) {
        case (_, .pods(let pods)):
            let users: [Pod] = pods.filter { $0.uses(claim: state.target?.claim.name ?? "") }
            attempt.setPods(users)
            if attempt.saved == nil || state.target?.worker != nil { planHooks(among: users) }
        case (.action(.oweHooks(let hooks)), .done) where !hooks.isEmpty:
            state.closing =
                hooks.map { .action(.runHook($0)) } + [.action(.oweHooks([]))] + state.closing
        case (_, .saved(let saved)):
            let isRepeated: Bool = attempt.onSaved(saved)
            if let flaw = saved.flaw { state.fail(flaw) }
            if !isRepeated { noteRemoteHooks(.pre) }
            guard state.isWorking else { return }
            let check: [JobStep] = state.ledger.damage == nil ? [] : [.action(.readBack(saved.id))]
            state.work = (isRepeated ? attemptSteps : check) + state.work
        case (_, .damage): attempt.isDamaged = true
        case (.confirm, .done):
            (hasReceipt, state.failure) = (true, nil)
            noteRemoteHooks(.post)
            // Such a backup is better than none, and a failed run is repeated within the hour.
            if attempt.consistency == .unsynced, let defect = attempt.defect {
                state.fail("a backup was saved, but \(defect)")
            }
            state.markVolume()
        default: break
        }
    }

    // MARK: Hooks

    private mutating func planHooks(among pods: [Pod]) {
        guard let target = state.target else { return }
        let hooks: [BackupHook]
        do {
            hooks = try [BackupHook](of: target, among: pods)
        } catch {
            return state.fail(error.description)
        }
        let before: [BackupHook] = hooks.filter { $0.phase == .pre }
        let isRemote: Bool = target.worker != nil || target.volume?.image != nil
        attempt.hasRunHooks = !before.isEmpty
        if isRemote { attempt.setHooks(hooks) }
        guard !hooks.isEmpty else { return }
        if !isRemote {
            let after: [BackupHook] = hooks.filter { $0.phase == .post }
            state.work =
                [.action(.oweHooks(after))] + before.map { .action(.runHook($0)) } + state.work
        }
        // No application should wait between its hooks for a repository that is down.
        state.work = [.open] + state.work
    }

    mutating func onFailure(of hook: BackupHook, _ cause: String) {
        let message: String = hook.message(for: cause)
        guard !hook.isRequired else { return state.fail(message) }
        if hook.phase == .pre { attempt.hasRunHooks = false }
        state.warn("BackupHookFailed", message)
    }

    private mutating func noteRemoteHooks(_ phase: BackupHook.Phase) {
        for (index, hook) in attempt.options.hooks.enumerated() where hook.phase == phase {
            if let cause = attempt.saved?.hookFailures[index] { onFailure(of: hook, cause) }
        }
    }

    // MARK: The outcome

    var savedName: String? { attempt.saved.map { state.label.uniqueName($0.id) } }

    var logDetail: String? {
        attempt.saved?.pause.map {
            ", with a pause of \($0.milliseconds) ms in attempt \(attempt.options.attempt)"
        }
    }

    func write(_ ended: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite {
        let ledger: BackupLedger = planner.ledger
        var record: BackupRecord = ended
        if attempt.saved != nil { record.history.order = state.ledger.version }
        guard hasReceipt, let saved = attempt.saved else {
            return ledger.write([(state.subject, record)], discarding: savedName.map { [$0] } ?? [])
        }
        if state.hasSameRepository(as: planner) {
            record.lastSuccess = state.startedAt
            note(saved, in: &record.history)
        }
        // A new PVC needs its namespace's objects in the repository, too.
        guard state.subject != .cluster, ended.history.size == nil, var cluster = ledger[.cluster],
            cluster.history.order < ended.history.order
        else { return ledger.write([(state.subject, record)]) }
        cluster.isRequested = true
        return ledger.write([(state.subject, record), (.cluster, cluster)])
    }

    private func note(_ saved: SavedBackup, in history: inout BackupHistory) {
        let former: Int64 =
            state.subject == .cluster ? 0 : history.formerSize ?? history.size ?? earlierSize ?? 0
        history.formerSize = saved.size.isFarLess(than: former) ? former : nil
        if history.displaced == nil, attempt.options.isOlderCopy(saved.stamp) {
            history.displaced = history.lastID
        }
        (history.lastID, history.size, history.stamp) = (saved.id, saved.size, saved.stamp)
        history.defect = attempt.defect?.printable(bytesMax: 150)
    }

    /// The size of the last backup under this name, for a PVC that was deleted and created again.
    private var earlierSize: Int64? {
        state.listing?.backups.filter { $0.isConfirmed && $0.label.title == state.label.title }
            .newest(in: state.ledger.lineage, until: nil)?.size
    }

    func caveat(_ record: BackupRecord, _ objects: BackupObjects) -> StorageWarning? {
        guard hasReceipt, let target = objects.claim(of: state.subject) else { return nil }
        return BackupReport.doubt(about: record.history, of: target).map {
            target.warning("BackupUnreliable", "the backup \($0.message); \($0.fix)")
        }
    }
}
