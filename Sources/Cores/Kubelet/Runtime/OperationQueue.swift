import Base

/// Runtime requests that wait for their turn: pulls among themselves, new sandboxes among
/// themselves, all others together. Those that wait for containers go out at once: however many of
/// these hang, the others have their turn.
struct OperationQueue: Sendable {
    private struct Lane: Sendable {
        var running: Set<Ticket> = []
        var waiting: [(ticket: Ticket, request: RuntimeRequest, isPatient: Bool)] = []
    }

    private var pulls = Lane()
    private var sandboxes = Lane()
    private var others = Lane()

    /// How many requests the runtime works at, besides those that wait for containers.
    var running: (pulls: Int, sandboxes: Int, others: Int) {
        (pulls.running.count, sandboxes.running.count, others.running.count)
    }

    var hasPulls: Bool { !pulls.running.isEmpty || !pulls.waiting.isEmpty }

    mutating func add(_ ticket: Ticket, _ request: RuntimeRequest, for operation: PodOperation) {
        if operation.isPull {
            pulls.waiting.append((ticket, request, false))
        } else if operation == .runSandbox {
            sandboxes.waiting.append((ticket, request, false))
        } else {
            others.waiting.append((ticket, request, operation.isPatient))
        }
    }

    mutating func finish(_ ticket: Ticket) {
        pulls.running.remove(ticket)
        sandboxes.running.remove(ticket)
        others.running.remove(ticket)
    }

    /// Hands out what may run now, in the order of arrival.
    mutating func start(
        _ limits: KubeletLimits, sandboxesMax: Int, _ perform: (Ticket, RuntimeRequest) -> Void
    ) {
        Self.start(&pulls, limits.parallelPullsMax, perform)
        Self.start(&others, limits.operationsInFlightMax, perform)
        Self.start(&sandboxes, sandboxesMax, perform)
    }

    private static func start(
        _ lane: inout Lane, _ limit: Int, _ perform: (Ticket, RuntimeRequest) -> Void
    ) {
        guard lane.running.count < limit || lane.waiting.contains(where: \.isPatient),
            !lane.waiting.isEmpty
        else { return }
        let waiting = lane.waiting
        lane.waiting = []
        for entry in waiting {
            if !entry.isPatient {
                guard lane.running.count < limit else {
                    lane.waiting.append(entry)
                    continue
                }
                lane.running.insert(entry.ticket)
            }
            perform(entry.ticket, entry.request)
        }
    }
}
