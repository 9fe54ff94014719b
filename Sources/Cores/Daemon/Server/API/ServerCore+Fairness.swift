import APIServer
import Base
import Objects
import Store

/// Requests of clients take seats before they take the road of ``onRequest(_:_:at:into:)``, so that
/// who floods the machine waits, and everybody else does not.
extension ServerCore {
    static let tooManyRequests = HeavyWorkPolicy.rejection

    mutating func onArrival(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard !APICore.isExempt(request) else {
            return onRequest(ticket, request, at: now, into: &out)
        }
        shareSeats(at: now, into: &out)
        let flow = node.api.flow(of: request, snapshot: node.store.snapshot, at: node.wallTime)
        if takesSeat(ticket, request, flow, at: now, into: &out) {
            admit(ticket, request, at: now, into: &out)
        }
    }

    /// A write that was evaluated elsewhere takes its seat for the time until it is in the log. One
    /// that must wait is evaluated anew afterwards.
    mutating func onEvaluated(
        _ ticket: Ticket, _ request: APIRequest, _ write: EvaluatedWrite, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        if !APICore.isExempt(request) {
            shareSeats(at: now, into: &out)
            guard takesSeat(ticket, request, write.flow, at: now, into: &out) else { return }
        }
        onEvaluatedRequest(ticket, request, write.commit, at: now, into: &out)
        if node.pending.number(ofClient: ticket) == nil { node.pending.noteFinished(ticket) }
    }

    /// Takes other priority levels into account when there are any.
    private mutating func shareSeats(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let levels = node.api.changedLevels(node.store.snapshot) else { return }
        beginScans(scans.configure(levels), at: now, into: &out)
        for next in seats.configure(levels) {
            guard let request = seats.unpark(next) else { continue }
            admit(next, request, at: now, into: &out)
        }
    }

    /// Whether the request may go on at once; if not it waits here, or is refused.
    private mutating func takesSeat(
        _ ticket: Ticket, _ request: APIRequest, _ flow: FlowIdentity?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) -> Bool {
        let bytesMax: Int = configuration.limits.pendingBytesMax - node.pending.bytes
        switch seats.arrive(ticket, request, flow, bytesMax: bytesMax, at: now) {
        case .admitted: return true
        case .parked: break
        case .rejected:
            out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
        return false
    }

    private mutating func admit(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard !request.bypassesAuthorizer else { return out.append(.seated(ticket)) }
        onRequest(ticket, request, at: now, into: &out)
        // What was answered at once never stood in the table.
        if node.pending.number(ofClient: ticket) == nil { node.pending.noteFinished(ticket) }
    }

    /// Gives the seats of requests that are done to those that wait.
    mutating func passSeatsOn(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        while true {
            let finished = node.pending.takeFinishedClients()
            guard !finished.isEmpty else { return }
            for ticket in finished {
                for next in seats.finish(ticket) {
                    guard let request = seats.unpark(next) else { continue }
                    admit(next, request, at: now, into: &out)
                }
            }
        }
    }

    /// Answers requests that have waited too long for a seat.
    mutating func wakeFairness(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        for ticket in seats.expire(at: now) {
            out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
    }

    /// A client that has gone needs neither seat nor place.
    mutating func forgetSeat(of ticket: Ticket) {
        _ = seats.unpark(ticket)
        node.pending.noteFinished(ticket)
    }
}
