import Base
import JSON
import Objects
import ReplicatedStorage

/// One run for one subject. The extension claims and records it, and each type does its own work.
///
///     claim it in the ledger ──► work ──► post hooks ──► record the outcome ──► Events
///
/// A failure skips the rest of the work, and nothing after it.
protocol Job: Sendable {
    var state: JobState { get set }

    /// Returns the action for a step that only this type has, or nil to skip the step.
    mutating func action(for step: JobStep, _ newest: BackupRecord, _ ledger: BackupLedger)
        -> BackupAction?
    /// After a failure, this gets only `done` and `saved`, since work that has ended still counts.
    mutating func onResponse(_ response: BackupResponse)
    mutating func onFailure(of hook: BackupHook, _ cause: String)

    /// Returns the write that ends the run.
    ///
    /// - Parameter ended: the newest record, with the run's end and failure already in it.
    func write(_ ended: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite
    /// The unique name of a backup that it has saved, which must go if it has lost the run.
    var savedName: String? { get }
    /// What its line in the log says after the result.
    var logDetail: String? { get }
    /// Returns the Event for a run that has succeeded, but needs the user's attention.
    func caveat(_ record: BackupRecord, _ objects: BackupObjects) -> StorageWarning?
}

extension Job {
    mutating func onFailure(of hook: BackupHook, _ cause: String) {}
    var savedName: String? { nil }
    var logDetail: String? { nil }
    func caveat(_ record: BackupRecord, _ objects: BackupObjects) -> StorageWarning? { nil }

    /// Returns nil when the job has ended.
    mutating func next(
        _ planner: BackupPlanner?, _ memory: inout RepositoryMemory,
        _ out: inout Outbox<BackupEffect>
    ) -> BackupAction? {
        while let step = state.work.first ?? state.closing.first {
            state.current = step
            if let action = begin(step, planner, &out) { return action }
            if step == .guardSeries, state.isWorking { memory.listedAt = planner?.view.wall }
            state.dropCurrent()
        }
        return nil
    }

    private mutating func begin(
        _ step: JobStep, _ planner: BackupPlanner?, _ out: inout Outbox<BackupEffect>
    ) -> BackupAction? {
        if case .action(let action) = step { return action }
        let subject: BackupSubject = state.subject
        guard let planner, planner.ledger.series == state.ledger.series,
            var newest = planner.ledger[subject]
        else {
            state.work = []
            return nil
        }
        let ledger: BackupLedger = planner.ledger
        switch step {
        case .claim:
            newest.runner = BackupRecord.Runner(
                node: state.node, run: subject.isBackup ? state.label.run : nil)
            (newest.lastAttempt, newest.restore.writtenBytes) = (planner.view.wall, 0)
            (newest.isRequested, newest.readsData) = (false, false)
            return .write(ledger.write([(subject, newest)]))
        case .guardSeries:
            guard ledger.isShared(state.listing?.backups ?? []) else { return nil }
            let patch: JSON = ledger.patch(beginning: planner.view.spareSeries, isShared: true)
            return .write(.patch(BackupLedger.key, patch))
        case .record:
            guard state.isOwner(in: ledger) else {
                return savedName.map { .write(ledger.write([], discarding: [$0])) }
            }
            if newest.runner?.node == state.node { newest.runner = nil }
            (newest.failure, newest.lastAttempt) = (state.failure, planner.view.wall)
            return .write(write(newest, planner))
        case .report:
            let name: String = subject.isRestore ? "restore of" : "backup:"
            let title: String = subject == .repository ? "repository" : state.record.title
            let result: String = (state.failure?.description ?? "done") + (logDetail ?? "")
            out.append(.log("\(name) \(title): \(result)", isError: state.failure != nil))
            if let failure = state.failure { return planner.warning(subject, failure.description) }
            return caveat(newest, planner.view.objects).map(BackupAction.warn)
        case .action, .save, .confirm, .prune, .beginOverwrite:
            return action(for: step, newest, ledger)
        }
    }

    mutating func onFinished(
        _ result: BackupResult, _ memory: inout RepositoryMemory, at now: Instant
    ) {
        switch (state.current, result) {
        case (.claim, .failure): state.work = []
        // These steps come again, with a newer ledger.
        case (.guardSeries, .failure), (.beginOverwrite, .failure), (.record, .failure): break
        case (.action(.runHook(let hook)), .failure(let error)):
            state.dropCurrent()
            onFailure(of: hook, error.description)
        case (.report, .failure), (.action(.oweHooks([])), .failure), (.action(.warn), .failure),
            (.action(.write), .failure):
            state.dropCurrent()
        case (_, .failure(let error)): state.fail(error.description)
        case (_, .success(let response)):
            state.dropCurrent()
            switch (state.current, response) {
            case (_, .locks(let locks)): state.onLocks(locks, &memory, at: now)
            case (.claim, .done): state.closing = [.record, .report]
            case (.guardSeries, .done): state.onSeriesChanged()
            case (_, .done), (_, .saved): onResponse(response)
            case _ where state.failure != nil: break
            case (_, .listing(let listing)): state.listing = listing
            default: onResponse(response)
            }
        }
    }
}

extension BackupPlanner {
    func job(for subject: BackupSubject, _ memory: RepositoryMemory) -> (any Job)? {
        guard let state = JobState(subject, self) else { return nil }
        switch subject {
        case .cluster, .claim: return BackupJob(state, memory)
        case .restore: return RestoreJob(state)
        case .repository, .check, .prune: return MaintenanceJob(state)
        }
    }
}
