import Base

/// Turns tasks into effects, one action at a time for each.
///
/// Invariants:
/// 1. A task from the backlog starts only in a lane that is free, and has had its pause.
/// 2. Tasks that fail or hang hold up only their own lanes, as long as their kind has a free slot.
struct TaskRunner: Sendable {
    /// The planners. What one plans replaces what it had planned before.
    enum Source: Sendable, CaseIterable {
        case attachments, volumes, clients
    }

    private struct Run: Sendable {
        let task: StorageTask
        var remaining: ArraySlice<StorageAction>
        /// Set while the Event of a failure is written.
        var error: StorageError?
    }

    private var tickets: TicketCounter = TicketCounter()
    private var runs: [Ticket: Run] = [:]
    private var backlog: [Source: [StorageTask]] = [:]
    private var pauses: [StorageTask.Lane: Instant] = [:]

    /// In no order.
    var running: [StorageTask] { runs.values.map(\.task) }

    func isBusy(_ lane: StorageTask.Lane) -> Bool { runs.values.contains { $0.task.lane == lane } }

    mutating func start(_ task: StorageTask, _ out: inout Outbox<StorageEffect>) {
        _ = advance(Run(task: task, remaining: task.actions[...]), &out)
    }

    /// A task whose lane is not free is dropped: it would be out of date by the time it is.
    mutating func plan(_ tasks: [StorageTask], for source: Source, at now: Instant) {
        pauses = pauses.filter { $0.value > now }
        var taken: Set<StorageTask.Lane> = Set(running.map(\.lane)).union(pauses.keys)
        backlog[source] = tasks.filter { taken.insert($0.lane).inserted }
    }

    /// Returns the tasks that it has started.
    mutating func startBacklog(_ out: inout Outbox<StorageEffect>) -> [StorageTask] {
        var started: [StorageTask] = []
        for source in Source.allCases {
            guard let tasks = backlog[source], !tasks.isEmpty else { continue }
            backlog[source] = []
            for task in tasks {
                let peers: Int = runs.values.count { $0.task.kind == task.kind }
                guard peers < (source == .attachments ? 8 : 2) else {
                    backlog[source]?.append(task)
                    continue
                }
                start(task, &out)
                started.append(task)
            }
        }
        return started
    }

    /// Returns the task and its result if it has ended.
    mutating func onFinished(
        _ ticket: Ticket, _ result: StorageResult, at now: Instant,
        _ out: inout Outbox<StorageEffect>
    ) -> (task: StorageTask, result: StorageResult)? {
        guard var run = runs.removeValue(forKey: ticket) else { return nil }
        if run.error == nil, case .failure(let error) = result {
            var warning: StorageWarning? = error.isConflict ? nil : run.task.failure
            warning?.message = error.description
            (run.error, run.remaining) = (error, warning.map { [.warn($0)] } ?? [])
        }
        guard !advance(run, &out) else { return nil }
        switch (run.task.lane, run.error?.isConflict) {
        case (.warning, _): pauses[run.task.lane] = now + .minutes(1)
        case (.attachment, false): pauses[run.task.lane] = now + .seconds(1)
        case (.image, false), (.client, _): pauses[run.task.lane] = now + .seconds(5)
        default: break
        }
        return (run.task, run.error.map { .failure($0) } ?? result)
    }

    /// False if no action is left.
    private mutating func advance(_ run: consuming Run, _ out: inout Outbox<StorageEffect>) -> Bool
    {
        guard let action = run.remaining.popFirst() else { return false }
        let ticket: Ticket = tickets.next()
        runs[ticket] = run
        out.append(.perform(ticket, action))
        return true
    }
}

extension StorageTask {
    /// Tasks of a kind share their slots, so that a deletion never delays a failover.
    fileprivate var kind: String? {
        switch lane {
        // These hang while no metadata server runs.
        case .image(let name) where SharedVolumes.isShared(name):
            "shared \(failure?.reason ?? "sweep")"
        case .attachment, .image: failure?.reason ?? "sweep"
        case .client: "client"
        case .warning: "warning"
        case .member, .clients, .report, .upkeep, .listing, .verdict, .snapshots, .snapshot,
            .flapping, .keys, .overruns, .overrun:
            nil
        }
    }
}
