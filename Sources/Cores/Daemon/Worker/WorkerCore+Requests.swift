import APIServer
import Base
import Identity
import JSON
import Kubelet
import Objects
import Store

/// What a worker has a server do for it.
extension WorkerCore {
    mutating func requestToken(
        _ ticket: Ticket, _ request: TokenRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard node.isRecalling, var token = tokens[request] else {
            return askServer(.token(request), for: .token(ticket, request), at: now, into: &out)
        }
        // The kubelet asks again when the cluster is back.
        token.expiresAt = node.wallTime + .minutes(60)
        node.stepKubelet(.token(ticket, .success(token)), at: now)
    }

    mutating func evaluate(_ number: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>)
    {
        let request: WorkerRequest
        switch node.pending[number]?.origin {
        case .kubelet(_, let write): request = .write(write)
        case .identity(_, .acknowledge(let generation)):
            request = .acknowledge(generation: generation)
        case .identity(_, .leave): request = .leave
        case .client(let ticket, let read):
            node.api.hasLeader = upstream != nil
            let count: Int = node.pending.countEvaluation(number)
            let outcome: APIOutcome = node.api.handle(
                read, snapshot: node.store.snapshot, at: node.wallTime)
            return node.respond(outcome, number, ticket, evaluations: count, at: now, into: &out)
        case .barrier, .synchronization: return node.endWait(number, nil, at: now, into: &out)
        case .identity, .call, .bootstrap, .control, .token, .workerRead, .workerWrite, nil:
            return fail(number, .needsServer, at: now, into: &out)
        }
        node.pending.setPhase(number, .awaitingServer)
        askServer(request, for: .pending, number: number, at: now, into: &out)
    }

    mutating func fail(
        _ number: Ticket, _ error: StatusError, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        node.endWait(number, error, at: now, into: &out)
    }

    /// - Parameter number: of the entry in the ``PendingTable``, if there is one.
    mutating func askServer(
        _ request: WorkerRequest, for requester: Requester, number: Ticket? = nil,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let ticket: Ticket = number ?? node.tickets.next()
        requesters[ticket] = requester
        withFeed(at: now, into: &out) { $0.request(request, ticket, at: now, into: &$1) }
    }

    mutating func onResponse(
        _ ticket: Ticket, _ result: WorkerResult, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch (requesters.removeValue(forKey: ticket), result) {
        case (.pending, _): onResponse(toEntry: ticket, result, at: now, into: &out)
        case (.token(let asked, let request), .success(.token(var token))):
            // If it is the server's clock that is ahead, the token fails once that is corrected.
            if token.expiresAt > node.wallTime + .seconds(request.expirationSeconds) + .minutes(1) {
                token.expiresAt = node.wallTime + .minutes(1)
            }
            tokens[request] = token
            saver.noteChange()
            node.stepKubelet(.token(asked, .success(token)), at: now)
        case (.token(let asked, _), .failure(let error)):
            node.stepKubelet(.token(asked, .failure(error)), at: now)
        case (.client(let client, let request, let access), _):
            onReview(of: access, result, client, request, at: now, into: &out)
        case (.certificates, _): out.append(.certified(result))
        case (.token, .success), (nil, _): break
        }
    }

    private mutating func onResponse(
        toEntry number: Ticket, _ result: WorkerResult, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard let entry = node.pending[number] else { return }
        switch (entry.origin, result) {
        case (.kubelet(let ticket, _), .success(.object(let json))):
            node.pending.remove(number)
            node.stepKubelet(.written(ticket, .success(json)), at: now)
        case (.identity, .success): node.endWait(number, nil, at: now, into: &out)
        case (_, .success): node.onReadReady(number, 0)
        case (.kubelet(_, let write), .failure(let error)):
            if error.reason == .forbidden, !write.isOfEvent {
                node.stepKubelet(
                    .nodeWarning(reason: "WriteRejected", message: error.message), at: now)
            }
            node.endWait(number, error, at: now, into: &out)
        case (.identity, .failure(let error)): node.endWait(number, error, at: now, into: &out)
        case (_, .failure): node.onReadRejected(number, at: now)
        }
    }
}

extension ObjectWrite {
    fileprivate var isOfEvent: Bool {
        switch self {
        case .create(let resource, _): resource == .events
        case .patch(let key, _, _): key.resource == .events
        case .update, .delete, .bind: false
        }
    }
}
