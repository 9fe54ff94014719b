import APIServer
import Base
import Objects
import Store

/// Large lists and costly evaluations leave the loop once the Store is as new as they need it.
extension ServerCore {
    mutating func queueScan(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let flow = node.api.flow(of: request, snapshot: node.store.snapshot, at: node.wallTime)
        let hasRoom =
            scans.waitingBytes + request.body.count <= configuration.limits.pendingBytesMax
        switch hasRoom ? scans.arrive(ticket, request, flow, at: now) : .refused {
        case .admitted: beginScans([(ticket, request)], at: now, into: &out)
        case .queued: out.append(.mark("scan waits"))
        case .refused: out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
    }

    mutating func beginScans(
        _ turns: [ScanQueue.Turn], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        for (ticket, request) in turns {
            let evaluate: @Sendable () -> APIOutcome = evaluation(of: request, nil, at: now)
            let scan: Scan = Scan {
                guard case .respond(let response) = evaluate() else {
                    return .response(.status(StatusError(.internalError, "a scan came to no list")))
                }
                return .response(response)
            }
            out.append(.scan(ticket, scan))
        }
    }

    /// The request keeps its seat and its deadline meanwhile.
    mutating func scan(
        _ request: APIRequest, _ number: Ticket, of ticket: Ticket, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        node.pending.setPhase(number, .scanning)
        let evaluate: @Sendable () -> APIOutcome = evaluation(of: request, number, at: now)
        out.append(.scan(ticket, Scan { .result(ScanResult(.request(number, evaluate()))) }))
    }

    private mutating func evaluation(
        of request: APIRequest, _ number: Ticket?, at now: Instant
    ) -> @Sendable () -> APIOutcome {
        prepareAPI(for: request, at: now)
        let api: APICore = node.api.fork(at: node.store.snapshot)
        let (snapshot, wall): (Snapshot, WallTime) = (snapshot(for: request), node.wallTime)
        let answers: WebhookAnswers? = number.flatMap { node.pending.answers(for: $0) }
        let deletedThrough: Key? = number.flatMap { node.pending.deletedThrough(for: $0) }
        return {
            var (api, pace): (APICore, Pace) = (api, .unhurried)
            return api.handle(
                request, snapshot: snapshot, at: wall, after: answers,
                deletedThrough: deletedThrough, pace: &pace)
        }
    }

    mutating func onScanned(
        _ ticket: Ticket, _ result: ScanResult?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch result?.content {
        case nil: beginScans(scans.finish(ticket), at: now, into: &out)
        case .replayed(let bytes, let rest): onReplayed(ticket, bytes, rest, at: now, into: &out)
        case .request(let number, let outcome):
            guard let entry = node.pending[number], case .scanning = entry.phase,
                case .client(_, let request) = entry.origin
            else { return }
            perform(
                outcome, number, ticket, of: request.credential, evaluations: entry.evaluations,
                at: now, into: &out)
        case .write(let number, let outcome):
            guard let entry = node.pending[number], case .scanning = entry.phase else { return }
            perform(outcome, number, evaluations: entry.evaluations, at: now, into: &out)
        }
    }

    mutating func wakeScans(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = scans.seats.deadline, deadline <= now else { return }
        for ticket in scans.expired(at: now) {
            out.append(.respond(ticket, .status(Self.tooManyRequests)))
        }
    }
}
