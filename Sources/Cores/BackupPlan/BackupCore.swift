package import Base
package import Objects

/// One node's part in the backups to a restic repository, and in restores from it.
///
/// It remembers nothing that matters: what is wanted and what has happened stands in the
/// ``BackupLedger``. So it may be cut off between any two effects.
///
/// Invariants:
/// 1. A node has one ``Job`` at a time, and begins its work only once the ledger names it.
/// 2. Pruning and checks begin only while the ledger shows no other run, and exclude all others.
/// 3. A ``RestoreHold`` is lifted only after the ledger says that the volume is complete, and
///    sound or accepted.
/// 4. Post hooks run after every pre hook that was begun, also if the daemon restarts in between.
package struct BackupCore: Sendable {
    /// Without a mebibyte read or written for so long, restic counts as stuck.
    private static let stallMax: Span = .minutes(15)
    private static let openingMax: Span = .minutes(2)
    /// So that no PVC keeps the others from their turn, unless the interval is longer.
    private static let backupMax: Span = .minutes(24 * 60)
    private static let progressPeriod: Span = .seconds(2)

    private struct Run: Sendable {
        let ticket: Ticket
        let action: BackupAction
        let start: Instant
        var mark: (bytes: Int64, at: Instant)
        var writtenBytes: Int64 = 0
    }

    private let node: String
    private var view: BackupView = BackupView()
    private var tickets: TicketCounter = TicketCounter()
    private var isStopping: Bool = false

    private var job: (any Job)?
    private var run: Run?
    private var jobStart: Instant = .zero
    private var jobDue: Instant = .zero
    private var memory: RepositoryMemory = RepositoryMemory()

    /// The first action of the first group is under way, or next.
    private var chores: [[BackupAction]] = [[.cleanUp]]
    private var choreTicket: Ticket?
    private var choresDue: Instant = .zero
    /// Until what the last daemon has left is cleaned up.
    private var isStarting: Bool = true
    /// Those of ``BackupObjects/crowdedOut`` that have had their Event.
    private var warned: Set<String> = []
    package private(set) var deadline: Instant?

    package init(node: String) { self.node = node }

    /// The settings that the running action was begun with.
    package var settings: ResticSettings? { job?.state.settings }

    /// The host name for the locks of the running action.
    package var lockHost: String? { job?.state.lockHost }

    /// Whether it has begun something, and so wants its views often.
    package var hasWork: Bool { job != nil || !chores.isEmpty }

    private var planner: BackupPlanner? {
        guard let settings = view.objects.settings, let ledger = view.objects.ledger else {
            return nil
        }
        return BackupPlanner(node: node, view: view, settings: settings, ledger: ledger)
    }

    package mutating func step(
        _ input: BackupInput, at now: Instant, into out: inout Outbox<BackupEffect>
    ) {
        switch input {
        case .view(let newest): view = newest
        case .stop: isStopping = true
        case .progress(let ticket, let read, let written):
            guard run?.ticket == ticket else { return }
            run?.writtenBytes = written
            // A count that falls is that of restic's next process.
            let change: Int64 = read &+ written &- (run?.mark.bytes ?? 0)
            if change.magnitude >= 1 << 20 { run?.mark = (read &+ written, now) }
        case .finished(let ticket, let result) where ticket == choreTicket:
            if case .failure(let error) = result, case .runHook(let hook)? = chores.first?.first {
                out.append(.log(hook.message(for: error.description), isError: true))
            }
            onChoreFinished(result, at: now)
        case .finished(let ticket, let result):
            guard run?.ticket == ticket else { return }
            run = nil
            if case .failure(let error) = result, job?.state.needsLedger == true {
                jobDue = now + (error.isConflict ? .zero : .seconds(5))
            }
            job?.onFinished(result, &memory, at: now)
        }
        superviseJob(at: now, &out)
        advanceChores(at: now, &out)
        advanceJob(at: now, &out)
        // The schedule goes by the calendar, which may be set at any time.
        deadline =
            hasWork ? now + .seconds(1) : view.objects.settings.map { _ in now + .seconds(5) }
    }

    // MARK: The job

    private mutating func superviseJob(at now: Instant, _ out: inout Outbox<BackupEffect>) {
        guard job?.state.isWorking == true, let reason = obstacle(at: now) else { return }
        job?.state.fail(reason)
        if let run, run.action.usesRepository { out.append(.cancel(run.ticket)) }
    }

    private func obstacle(at now: Instant) -> String? {
        guard let job = job?.state, job.isClaimed else { return nil }
        guard !isStopping else { return "the daemon on \(node) was stopped" }
        guard let planner, planner.settings.repository == job.settings.repository,
            planner.isWanted(job.subject), job.isOwner(in: planner.ledger)
        else { return "it was cancelled" }
        if job.subject.isBackup || job.subject == .check,
            planner.dueSubjects.contains(where: planner.preempts)
        {
            return "it gave way to a restore"
        }
        guard let run, run.action.usesRepository else { return nil }
        if case .open = run.action, now - run.start > Self.openingMax {
            return "the repository has not responded for two minutes"
        }
        var stallMax: Span = Self.stallMax
        if case .save(_, _, let options) = run.action { stallMax = stallMax + options.hooksTimeout }
        if now - run.mark.at > stallMax { return "restic has made no progress for 15 minutes" }
        let limit: Span = max(Self.backupMax, job.settings.interval)
        guard job.subject.isBackup, now - jobStart > limit else { return nil }
        return "it took over \(GoDuration.text(limit)); raise restic.intervalHours"
    }

    private mutating func advanceJob(at now: Instant, _ out: inout Outbox<BackupEffect>) {
        guard run == nil, jobDue <= now, !isStarting else { return }
        let planner: BackupPlanner? = planner
        if job == nil, view.isCurrent, !isStopping, let planner {
            job = planner.dueSubjects.first.flatMap { planner.job(for: $0, memory) }
            jobStart = now
        }
        guard job?.state.needsLedger == false || view.isCurrent else { return }
        guard let action = job?.next(planner, &memory, &out) else {
            if job.take() != nil { advanceJob(at: now, &out) }
            return
        }
        let ticket: Ticket = tickets.next()
        run = Run(ticket: ticket, action: action, start: now, mark: (0, now))
        out.append(.perform(ticket, action))
    }

    // MARK: Chores

    private mutating func onChoreFinished(_ result: BackupResult, at now: Instant) {
        choreTicket = nil
        switch result {
        case .success(.hooks(let owed)) where !owed.isEmpty:
            chores = owed.map { [.runHook($0)] } + [[.oweHooks([])]]
        case .success: chores[0].removeFirst()
        case .failure(let error):
            (chores[0], choresDue) = ([], now + (error.isConflict ? .zero : .seconds(5)))
        }
        chores.removeAll(where: \.isEmpty)
        if chores.isEmpty { isStarting = false }
    }

    private mutating func advanceChores(at now: Instant, _ out: inout Outbox<BackupEffect>) {
        guard choreTicket == nil else { return }
        if chores.isEmpty, choresDue < now, view.isCurrent, !isStopping {
            chores = plannedChores(at: now)
        }
        guard let action = chores.first?.first else { return }
        let ticket: Ticket = tickets.next()
        choreTicket = ticket
        out.append(.perform(ticket, action))
    }

    /// A few at a time, so that a flood of PVCs delays no other chore.
    private mutating func limitWarnings(_ planner: BackupPlanner) -> [[BackupAction]] {
        let crowdedOut: Set<String> = planner.isCoordinator ? view.objects.crowdedOut : []
        let next: ArraySlice<String> = crowdedOut.subtracting(warned).sorted().prefix(20)
        warned = warned.intersection(crowdedOut).union(next)
        let message: String =
            "it is not backed up, because \(BackupClaim.overLimit); annotate others with "
            + "\(BackupClaim.annotation)=false"
        return next.map { [planner.warning(.claim($0), message)] }
    }

    private mutating func plannedChores(at now: Instant) -> [[BackupAction]] {
        guard let planner else {
            guard view.objects.settings != nil, BackupPlanner.coordinator(view) == node else {
                return []
            }
            return [[.write(.create(.configMaps, BackupLedger.configMap(with: [])))]]
        }
        let actions: [[BackupAction]] =
            planner.chores(besides: job?.state.subject) + limitWarnings(planner)
        guard actions.isEmpty, let job = job?.state, let run, case .restore = run.action,
            job.isOwner(in: planner.ledger), var record = planner.ledger[job.subject],
            record.restore.writtenBytes != run.writtenBytes
        else { return actions }
        (record.restore.writtenBytes, choresDue) = (run.writtenBytes, now + Self.progressPeriod)
        return [[.write(planner.ledger.write([(job.subject, record)]))]]
    }
}
