import APIServer
import Base
import Identity
import Kubelet
import Objects
import Store

/// How requests and writes wait until the node is current. The role evaluates them.
extension NodeRole {
    mutating func onRequest(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard node.hasRoom(for: request) else {
            out.append(.respond(ticket, .status(.overloaded)))
            return
        }
        let requirement = node.api.requirement(of: request)
        if case .refused(let response) = requirement {
            out.append(.respond(ticket, response))
            return
        }
        let phase: PendingTable.Phase
        switch requirement {
        case .anySnapshot, .refused: phase = .awaitingIndex(0)
        case .consistentRead: phase = .awaitingReadIndex
        case .notOlderThan(let revision), .exactly(let revision):
            phase = .awaitingRevision(revision, until: now + node.configuration.limits.revisionWait)
        }
        let number = node.enter(
            .client(ticket, request), phase, until: now + node.configuration.limits.requestTimeout)
        switch phase {
        case .awaitingReadIndex: requestReadIndex(number, at: now)
        default: evaluateReads(at: now, into: &out)
        }
    }

    /// A write of a controller or the kubelet. It is evaluated at once: what it is based on is
    /// this machine's own view, and the transaction checks that the view still holds.
    mutating func accept(
        _ origin: PendingTable.Origin, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let number = node.enter(
            origin, .pausing, until: now + node.configuration.limits.writeTimeout)
        evaluate(number, at: now, into: &out)
    }

    /// Waits until this machine holds every write acknowledged so far, then tells the kubelet.
    mutating func synchronize(at now: Instant) {
        let number = node.enter(.synchronization, .awaitingReadIndex, until: .distantFuture)
        requestReadIndex(number, at: now)
    }

    /// ``WaitingReads`` bounds how many of these there are.
    mutating func onBarrier(_ ticket: Ticket, at now: Instant) {
        let number = node.enter(
            .barrier(ticket), .awaitingReadIndex,
            until: now + node.configuration.limits.requestTimeout)
        requestReadIndex(number, at: now)
    }

    /// Evaluates every request whose wait is over.
    mutating func evaluateReads(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        node.areReadsDue = false
        for number in node.pending.takeWaitingReads() {
            switch node.pending[number]?.phase {
            case .awaitingIndex(let index) where index > node.store.appliedIndex:
                node.pending.setPhase(number, .awaitingIndex(index))
            case .awaitingRevision(let revision, let end)
            where revision > node.store.snapshot.revision:
                node.pending.setPhase(
                    number, .awaitingRevision(revision, until: end), attention: end)
            case .awaitingIndex, .awaitingRevision:
                evaluate(number, at: now, into: &out)
            default:
                break
            }
        }
    }

    /// The entry's pause or time is over.
    mutating func resume(_ number: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let entry = node.pending[number] else { return }
        guard now < entry.expires else { return fail(number, .timedOut, at: now, into: &out) }
        switch (entry.phase, entry.origin) {
        case (.pausing, .client), (.pausing, .barrier), (.pausing, .call),
            (.pausing, .synchronization), (.pausing, .workerRead):
            node.pending.setPhase(number, .awaitingReadIndex)
            requestReadIndex(number, at: now)
        case (.awaitingTurn, _):
            let pause: Span = node.configuration.limits.turnPause
            node.pending.setPhase(number, .pausing, attention: now + pause)
        case (.pausing, _), (.awaitingRevision, _): evaluate(number, at: now, into: &out)
        default: node.pending.setPhase(number, entry.phase)
        }
    }
}

extension NodeCore {
    func hasRoom(for request: APIRequest) -> Bool {
        pending.count < configuration.limits.pendingMax
            && pending.bytes + request.body.count <= configuration.limits.pendingBytesMax
    }

    /// Gives what somebody waits for a number of its own, and a place among all that is under way.
    mutating func enter(
        _ origin: PendingTable.Origin, _ phase: PendingTable.Phase, until expires: Instant
    ) -> Ticket {
        let number = tickets.next()
        pending.insert(
            number, PendingTable.Entry(origin: origin, phase: phase, expires: expires))
        return number
    }

    mutating func onReadReady(_ number: Ticket, _ index: UInt64) {
        guard case .awaitingReadIndex = pending[number]?.phase else { return }
        pending.setPhase(number, .awaitingIndex(index))
        areReadsDue = true
    }

    mutating func onReadRejected(_ number: Ticket, at now: Instant) {
        guard case .awaitingReadIndex = pending[number]?.phase else { return }
        pending.setPhase(number, .pausing, attention: now + configuration.limits.retryPause)
    }

    /// Ends a client's request with an outcome that involves neither the log nor a watch.
    mutating func respond(
        _ outcome: APIOutcome, _ number: Ticket, _ ticket: Ticket, evaluations: Int,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        if case .stream(let stream) = outcome, awaitsKubelet(stream, evaluations: evaluations) {
            let pause: Span = configuration.limits.retryPause
            return pending.setPhase(number, .pausing, attention: now + pause)
        }
        pending.remove(number)
        let annotations: [AuditAnnotation] = outcome.connectionAnnotations
        if !annotations.isEmpty { out.append(.annotateAudit(ticket, annotations)) }
        switch outcome {
        case .respond(let response): out.append(.respond(ticket, response))
        case .stream(let stream): openStream(ticket, stream, into: &out)
        case .issueToken(let issue): out.append(.issueToken(ticket, issue))
        case .proxy(let proxied): openProxy(ticket, proxied, into: &out)
        case .usage(let query): out.append(.gatherUsage(ticket, query, liveContacts))
        case .metrics: out.append(.serveMetrics(ticket, .daemon))
        case .openIDKeys: out.append(.serveOpenIDKeys(ticket))
        case .gossip: out.append(.watchGossip(ticket))
        case .failover(let node): out.append(.forecastFailover(ticket, node: node))
        case .inspect(let inspection): out.append(.inspect(ticket, inspection))
        case .commit, .watch, .ask: out.append(.respond(ticket, .status(.needsServer)))
        }
    }

    /// Tells whoever on this node has waited that it is done, or why not.
    mutating func endWait(
        _ number: Ticket, _ error: StatusError?, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch (pending.remove(number)?.origin, error) {
        case (.client(let ticket, _), let error?): out.append(.respond(ticket, .status(error)))
        case (.kubelet(let ticket, _), let error?):
            stepKubelet(.written(ticket, .failure(error)), at: now)
        case (.barrier(let ticket), _): out.append(.barrierPassed(ticket, error))
        case (.identity(let ticket, let request), _):
            if case .acknowledge = request { upkeep.isAcknowledging = false }
            if request == .advance { upkeep.isAdvancing = false }
            if error == nil { upkeep.lookAgain(at: now) }
            if let ticket { out.append(.identityAnswered(ticket, error)) }
        case (.synchronization, nil):
            api.hasBeenCurrent = true
            upkeep.lookAgain(at: now)
            recall.end(at: now)
            restartKubeletView(at: now)
            reloadNetwork(at: now, into: &out)
        default: break
        }
    }
}

extension StatusError {
    static let overloaded = StatusError(
        .tooManyRequests, "too many requests are waiting for the Raft log; please try again later",
        retryAfterSeconds: 1)
    static let contended = StatusError(
        .conflict, "the object was modified concurrently on every attempt; please try again")
    static let timedOut = StatusError(
        .timeout,
        "Timeout: request did not complete within the allotted timeout; "
            + "the cluster may have no quorum")
    static let tooLarge = StatusError(
        .requestEntityTooLarge, "the object is too large for the store")
}
