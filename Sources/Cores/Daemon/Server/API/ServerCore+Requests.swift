import APIServer
import Base
import Control
import JSON
import Kubelet
import Objects
import Raft
import Store

/// The road of a request: read index, evaluation against a snapshot, transaction, answer. A
/// conflict leads back to the evaluation; a refusal of Raft to a pause and another try.
extension DaemonCore {
    // MARK: Arrival

    mutating func onRequest(
        _ ticket: Ticket, _ request: APIRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard hasRoom(for: request) else {
            out.append(.respond(ticket, .status(Self.overloaded)))
            return
        }
        let requirement = api.requirement(of: request)
        if case .refused(let response) = requirement {
            out.append(.respond(ticket, response))
            return
        }
        let phase: PendingTable.Phase
        switch requirement {
        case .anySnapshot, .refused: phase = .awaitingIndex(0)
        case .consistentRead: phase = .awaitingReadIndex
        case .notOlderThan(let revision), .exactly(let revision):
            phase = .awaitingRevision(revision, until: now + configuration.limits.revisionWait)
        }
        let number = enter(
            .client(ticket, request), phase, until: now + configuration.limits.requestTimeout)
        switch phase {
        case .awaitingReadIndex: stepRaft(.readIndex(number), at: now)
        default: evaluateReads(at: now, into: &out)
        }
    }

    /// A client's write of which only the transaction is left to do.
    mutating func onEvaluatedRequest(
        _ ticket: Ticket, _ request: APIRequest, _ transaction: Commit, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard hasRoom(for: request) else {
            out.append(.respond(ticket, .status(Self.overloaded)))
            return
        }
        let number = enter(
            .client(ticket, request), .pausing, until: now + configuration.limits.requestTimeout)
        _ = pending.countEvaluation(number)
        commit(
            number, preconditions: transaction.preconditions, operations: transaction.operations,
            transaction.response, at: now)
    }

    private func hasRoom(for request: APIRequest) -> Bool {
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

    /// A write of a controller or the kubelet. It is evaluated at once: what it is based on is
    /// this machine's own view, and the transaction checks that the view still holds.
    mutating func accept(
        _ origin: PendingTable.Origin, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let number = enter(origin, .pausing, until: now + configuration.limits.writeTimeout)
        evaluate(number, at: now, into: &out)
    }

    /// Waits until this machine holds every write acknowledged so far, then tells the kubelet.
    mutating func synchronize(at now: Instant) {
        let number = enter(.synchronization, .awaitingReadIndex, until: .distantFuture)
        stepRaft(.readIndex(number), at: now)
    }

    mutating func awaitReadIndex(for origin: PendingTable.Origin, at now: Instant) {
        let number = enter(
            origin, .awaitingReadIndex, until: now + configuration.limits.writeTimeout)
        stepRaft(.readIndex(number), at: now)
    }

    /// Brings a new cluster's first documents into the log, however long it takes.
    mutating func propose(_ operations: [Operation], at now: Instant) {
        let number = enter(.bootstrap(operations), .pausing, until: .distantFuture)
        commit(
            number, preconditions: operations.prefix(1).map { .absent($0.key) },
            operations: operations, nil, at: now)
    }

    mutating func onCancelled(
        _ ticket: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        watches.remove(ticket)
        beginScans(scans.cancel(ticket), at: now, into: &out)
        forgetSeat(of: ticket)
        // A transaction that is under way goes on; only its answer is of no use any more.
        if let number = pending.number(ofClient: ticket) { pending.remove(number) }
    }

    // MARK: Reads

    /// ``WaitingReads`` bounds how many of these there are.
    mutating func onBarrier(_ ticket: Ticket, at now: Instant) {
        let number = enter(
            .barrier(ticket), .awaitingReadIndex, until: now + configuration.limits.requestTimeout)
        stepRaft(.readIndex(number), at: now)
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

    /// Evaluates every request whose wait is over.
    mutating func evaluateReads(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        areReadsDue = false
        for number in pending.takeWaitingReads() {
            switch pending[number]?.phase {
            case .awaitingIndex(let index) where index > store.appliedIndex:
                pending.setPhase(number, .awaitingIndex(index))
            case .awaitingRevision(let revision, let end) where revision > store.snapshot.revision:
                pending.setPhase(number, .awaitingRevision(revision, until: end), attention: end)
            case .awaitingIndex, .awaitingRevision:
                evaluate(number, at: now, into: &out)
            default:
                break
            }
        }
    }

    // MARK: Evaluation

    mutating func evaluate(
        _ number: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        guard let entry = pending[number],
            worker == nil || !forward(number, entry.origin, at: now, into: &out)
        else { return }
        let count = pending.countEvaluation(number)
        switch entry.origin {
        case .client(let ticket, let request):
            guard !api.isScan(request, of: store.snapshot) else {
                pending.remove(number)
                return queueScan(ticket, request, at: now, into: &out)
            }
            prepareAPI(for: request, at: now)
            let outcome = api.handle(
                request, snapshot: snapshot(for: request), at: wallTime,
                after: pending.answers(for: number))
            perform(
                outcome, number, ticket, of: request.credential, evaluations: count, at: now,
                into: &out)
        case .control(_, let write):
            let user = UserInfo.system("kube-controller-manager")
            evaluate(write, number, by: user, evaluations: count, at: now, into: &out)
        // A server's Store is then older than what its kubelet knows.
        case .kubelet where isRecalling: pending.setPhase(number, .awaitingServer)
        case .kubelet(_, let write):
            let user = UserInfo.machine(configuration.name.text)
            evaluate(write, number, by: user, evaluations: count, at: now, into: &out)
        case .workerWrite(let call, let write):
            guard let profile = identities.worker(call.worker) else {
                return finish(number, .failure(IdentityBook.removedSelf), at: now)
            }
            evaluate(
                write, number, by: .machine(call.worker.text), worker: profile, evaluations: count,
                at: now, into: &out)
        case .workerRead(let call):
            pending.remove(number)
            withFeeds(at: now, into: &out) { $0.onCurrent(call, into: &$2) }
        case .barrier(let ticket):
            pending.remove(number)
            out.append(.barrierPassed(ticket, nil))
        case .call(let ticket, let key):
            if let key { answerRead(number, ticket, key, into: &out) }
        case .identity(_, let request):
            guard count <= configuration.limits.evaluationsMax else {
                finishIdentity(number, Self.contended, at: now, into: &out)
                return
            }
            guard let decision = decide(number, request, at: now, into: &out) else { return }
            commit(
                number, preconditions: decision.preconditions, operations: decision.operations,
                nil, at: now)
        case .synchronization:
            pending.remove(number)
            api.hasBeenCurrent = true
            upkeep.lookAgain(at: now)
            recall.end(at: now)
            restartKubeletView(at: now)
            reloadNetwork(at: now, into: &out)
        case .bootstrap:
            pending.remove(number)
        }
    }

    private mutating func evaluate(
        _ write: ObjectWrite, _ number: Ticket, by user: UserInfo, worker: WorkerProfile? = nil,
        evaluations: Int, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let outcome = api.handle(
            write, by: user, worker: worker, snapshot: store.snapshot, at: wallTime,
            after: pending.answers(for: number))
        perform(outcome, number, evaluations: evaluations, at: now, into: &out)
    }

    /// Tells the API what a request needs besides the Store.
    mutating func prepareAPI(for request: APIRequest, at now: Instant) {
        if MachineContacts.matter(to: request) { api.contacts = machineContacts(at: now) }
        if APICore.isAboutHealth(request) { api.hasLeader = (feedServer ?? raft.leader) != nil }
    }

    /// A list that goes on reads the revision it began with, as far as that is remembered.
    func snapshot(for request: APIRequest) -> Snapshot {
        // Without a query it cannot be one that goes on.
        guard !request.query.isEmpty,
            case .exactly(let revision) = api.requirement(of: request)
        else {
            return store.snapshot
        }
        return store.snapshot(at: revision) ?? store.snapshot
    }

    private mutating func perform(
        _ outcome: APIOutcome, _ number: Ticket, _ ticket: Ticket, of client: Credential,
        evaluations: Int, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch outcome {
        case .respond(let response):
            // Others may have deleted what was left of a collection.
            let whole = response.code == 200 ? pending.wholeResponse(for: number) : nil
            pending.remove(number)
            out.append(.respond(ticket, whole?.finish(at: store.revision) ?? response))
        case .commit(let proposal):
            guard evaluations <= configuration.limits.evaluationsMax else {
                pending.remove(number)
                out.append(.respond(ticket, .status(Self.contended)))
                return
            }
            if proposal.mustRepeat { pending.notePart(proposal.response, number) }
            let response = pending.wholeResponse(for: number) ?? proposal.response
            commit(
                number, preconditions: proposal.preconditions, operations: proposal.operations,
                proposal.mustRepeat ? nil : response, at: now)
        case .watch(let stream):
            pending.remove(number)
            beginWatch(ticket, stream, of: client, initialEvents: nil, at: now, into: &out)
        case .stream(let stream) where awaitsKubelet(stream, evaluations: evaluations):
            pending.setPhase(number, .pausing, attention: now + configuration.limits.retryPause)
        case .stream(let stream):
            pending.remove(number)
            openStream(ticket, stream, into: &out)
        case .issueToken(let issue):
            pending.remove(number)
            out.append(.issueToken(ticket, issue))
        case .proxy(let proxied):
            pending.remove(number)
            openProxy(ticket, proxied, into: &out)
        case .usage(let query):
            pending.remove(number)
            out.append(.gatherUsage(ticket, query, liveContacts))
        case .metrics:
            pending.remove(number)
            out.append(.serveMetrics(ticket, .daemon))
        case .openIDKeys:
            pending.remove(number)
            out.append(.serveOpenIDKeys(ticket))
        case .gossip:
            pending.remove(number)
            out.append(.watchGossip(ticket))
        case .failover(let node):
            pending.remove(number)
            out.append(.forecastFailover(ticket, node: node))
        case .ask(let calls, let answers):
            ask(calls, answers, number, at: now, into: &out)
        }
    }

    private mutating func perform(
        _ outcome: WriteOutcome, _ number: Ticket, evaluations: Int, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch outcome {
        case .done(let result):
            finish(number, result, at: now)
        case .commit(let proposal):
            guard evaluations <= configuration.limits.evaluationsMax else {
                finish(number, .failure(Self.contended), at: now)
                return
            }
            commit(
                number, preconditions: proposal.preconditions, operations: proposal.operations,
                proposal.response, at: now)
        case .ask(let calls, let answers):
            ask(calls, answers, number, at: now, into: &out)
        }
    }

    /// Tells a controller or the kubelet what became of its write.
    mutating func finish(_ number: Ticket, _ result: WriteResult, at now: Instant) {
        switch pending.remove(number)?.origin {
        case .control(let ticket, _): stepControl(.finished(ticket, result), at: now)
        case .kubelet(let ticket, _): stepKubelet(.written(ticket, result), at: now)
        case .workerWrite(let call, _), .workerRead(let call):
            feeds.respond(to: call, result.map(WorkerResponse.object))
        case .client, .barrier, .call, .identity, .synchronization, .bootstrap, nil: break
        }
    }

    // MARK: Transactions

    private mutating func commit(
        _ number: Ticket, preconditions: [Precondition], operations: [Operation],
        _ response: PendingResponse?, at now: Instant
    ) {
        let phase = propose(body: Transaction.body(preconditions, operations), response)
        pending.setPhase(number, phase, attention: now + configuration.limits.proposalRepeat)
    }

    /// Proposes a transaction under an identity of its own, together with the others of this step.
    mutating func propose(body: [UInt8], _ response: PendingResponse?) -> PendingTable.Phase {
        let sequence = pending.takeSequence()
        let id = CommandID(
            origin: configuration.name, epoch: configuration.epoch, sequence: sequence)
        let command = Transaction.encode(id, body: body)
        proposals.append(RaftProposal(ticket: Ticket(sequence), bytes: command))
        return .committing(
            PendingTable.Proposal(
                sequence: sequence, command: command, response: response,
                backOff: ProposalBackOff(term: raft.term)))
    }

    /// The refusal of a copy may come after what was proposed in the command's place; that one may
    /// be in the log.
    mutating func onProposalRejected(
        _ ticket: Ticket, _ rejection: RaftRejection, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard let number = pending.number(ofSequence: ticket.number),
            var proposal = pending.proposal(number)
        else { return }
        if rejection == .tooLarge {
            fail(number, Self.tooLarge, at: now, into: &out)
            return
        }
        if rejection == .overloaded, proposal.copies == 1 {
            // No copy of the command is in a log, so the client may be told to try later. The disk
            // is slower than the clients: they wait, and not what they sent.
            fail(number, Self.overloaded, at: now, into: &out)
            return
        }
        // An earlier copy of the command may still be in a log, so the same one is repeated.
        proposal.backOff.noteRejection()
        pending.setPhase(
            number, .committing(proposal), attention: now + configuration.limits.retryPause)
    }

    mutating func onFinished(
        _ command: FinishedCommand, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let (number, result) = (command.number, command.result)
        // A command that was repeated may stand twice in the log. What was proposed in its place
        // after the first copy does not end with the second.
        guard let entry = pending[number], case .committing(let proposal) = entry.phase,
            proposal.sequence == command.sequence
        else { return }
        if case .call(let ticket, _) = entry.origin {
            answerTransaction(number, ticket, result, into: &out)
            return
        }
        switch result {
        case .committed(let revision):
            switch entry.origin {
            case .client(let ticket, _):
                guard let response = proposal.response else {
                    // A part of a large deletion is done; the rest is evaluated on the new state.
                    pending.restartEvaluations(number)
                    evaluate(number, at: now, into: &out)
                    return
                }
                pending.remove(number)
                out.append(.respond(ticket, response.finish(at: revision)))
            case .control, .kubelet, .workerWrite:
                guard let response = proposal.response else { return }
                finish(number, response.result(at: revision), at: now)
            case .identity: finishIdentity(number, nil, at: now, into: &out)
            case .barrier, .call, .synchronization, .bootstrap, .workerRead:
                pending.remove(number)
            }
        case .conflict:
            evaluate(number, at: now, into: &out)
        case .duplicate:
            fail(number, Self.timedOut, at: now, into: &out)
        case .rejected:
            fail(number, Self.tooLarge, at: now, into: &out)
        }
    }

    // MARK: Time

    mutating func wakePending(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        while let number = pending.popDue(at: now) {
            guard let entry = pending[number] else { continue }
            guard now < entry.expires else {
                fail(number, Self.timedOut, at: now, into: &out)
                continue
            }
            switch entry.phase {
            case .pausing:
                switch entry.origin {
                case .client, .barrier, .call, .synchronization, .workerRead:
                    pending.setPhase(number, .awaitingReadIndex)
                    stepRaft(.readIndex(number), at: now)
                case .control, .kubelet, .identity, .bootstrap, .workerWrite:
                    evaluate(number, at: now, into: &out)
                }
            case .committing(var proposal):
                if proposal.backOff.repeats(
                    bytes: proposal.command.count, term: raft.term, isLeader: raft.role == .leader)
                {
                    proposal.copies += 1
                    proposals.append(
                        RaftProposal(ticket: Ticket(proposal.sequence), bytes: proposal.command))
                }
                pending.setPhase(
                    number, .committing(proposal),
                    attention: now + configuration.limits.proposalRepeat)
            case .awaitingRevision:
                evaluate(number, at: now, into: &out)
            case .awaitingReadIndex, .awaitingIndex, .awaitingWebhooks, .awaitingServer:
                pending.setPhase(number, entry.phase)
            }
        }
    }

    mutating func fail(
        _ number: Ticket, _ error: StatusError, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch pending[number]?.origin {
        case .client(let ticket, _):
            pending.remove(number)
            out.append(.respond(ticket, .status(error)))
        case .barrier(let ticket):
            pending.remove(number)
            out.append(.barrierPassed(ticket, error))
        case .call(let ticket, _):
            pending.remove(number)
            let refusal: StoreRefusal = error == Self.tooLarge ? .tooLarge : .timedOut
            out.append(.answerCall(ticket, .refused(refusal)))
        case .identity: finishIdentity(number, error, at: now, into: &out)
        case .control, .kubelet, .synchronization, .bootstrap, .workerRead, .workerWrite, nil:
            finish(number, .failure(error), at: now)
        }
    }

    private static let overloaded = StatusError(
        .tooManyRequests, "too many requests are waiting for the Raft log; please try again later",
        retryAfterSeconds: 1)
    private static let contended = StatusError(
        .conflict, "the object was modified concurrently on every attempt; please try again")
    private static let timedOut = StatusError(
        .timeout, "Timeout: request did not complete within the allotted timeout; "
            + "the cluster may have no quorum")
    private static let tooLarge = StatusError(
        .requestEntityTooLarge, "the object is too large for the store")
}
