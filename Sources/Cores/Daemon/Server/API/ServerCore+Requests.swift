import APIServer
import Base
import Control
import Identity
import JSON
import Kubelet
import Objects
import Raft
import Store

/// The road of a request: read index, evaluation against a snapshot, transaction, answer. A
/// conflict leads back to the evaluation; a refusal of Raft to a pause and another try.
extension ServerCore {
    // MARK: Arrival

    /// A client's write of which only the transaction is left to do.
    mutating func onEvaluatedRequest(
        _ ticket: Ticket, _ request: APIRequest, _ transaction: Commit, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard node.hasRoom(for: request) else {
            out.append(.respond(ticket, .status(.overloaded)))
            return
        }
        let number = node.enter(
            .client(ticket, request), .pausing, until: now + configuration.limits.requestTimeout)
        _ = node.pending.countEvaluation(number)
        commit(
            number, preconditions: transaction.preconditions, operations: transaction.operations,
            transaction.response, at: now)
    }

    mutating func awaitReadIndex(for origin: PendingTable.Origin, at now: Instant) {
        let number = node.enter(
            origin, .awaitingReadIndex, until: now + configuration.limits.writeTimeout)
        stepRaft(.readIndex(number))
    }

    /// Brings a new cluster's first documents into the log, however long it takes.
    mutating func propose(_ operations: [Operation], at now: Instant) {
        let number = node.enter(.bootstrap(operations), .pausing, until: .distantFuture)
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
        if let number = node.pending.number(ofClient: ticket) { node.pending.remove(number) }
    }

    // MARK: Evaluation

    mutating func evaluate(
        _ number: Ticket, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        guard let entry = node.pending[number] else { return }
        let count = node.pending.countEvaluation(number)
        switch entry.origin {
        case .client(let ticket, let request):
            evaluate(request, number, of: ticket, evaluations: count, at: now, into: &out)
        case .control(_, let write, let user):
            evaluate(
                write, number, by: .system("kube-controller-manager"), appearingAs: UserInfo(user),
                evaluations: count, at: now, into: &out)
        case .token(let recipient, let request):
            issueToken(request, to: recipient, number, at: now, into: &out)
        // A server's Store is then older than what its kubelet knows.
        case .kubelet where node.isRecalling: node.pending.setPhase(number, .awaitingServer)
        case .kubelet(_, let write):
            let user = UserInfo.machine(configuration.name.text)
            evaluate(write, number, by: user, evaluations: count, at: now, into: &out)
        case .workerWrite(let call, let write):
            guard let profile = node.identities.worker(call.worker) else {
                return finish(number, .failure(IdentityBook.removedSelf), at: now)
            }
            evaluate(
                write, number, by: .machine(call.worker.text), worker: profile,
                exhaustedQuotas: feeds.shared?.ledger.exhaustedQuotas(of: call.worker.text) ?? [],
                evaluations: count, at: now, into: &out)
        case .workerRead(let call):
            node.pending.remove(number)
            withFeeds(at: now, into: &out) { $0.onCurrent(call, into: &$2) }
        case .barrier: node.endWait(number, nil, at: now, into: &out)
        case .call(let ticket, let key):
            if let key { answerRead(number, ticket, key, into: &out) }
        case .identity(_, let request):
            guard count <= configuration.limits.evaluationsMax else {
                finishIdentity(number, .contended, at: now, into: &out)
                return
            }
            guard let decision = decide(number, request, at: now, into: &out) else { return }
            commit(
                number, preconditions: decision.preconditions, operations: decision.operations,
                nil, at: now)
        case .synchronization:
            node.endWait(number, nil, at: now, into: &out)
            reloadZones()
        case .bootstrap:
            node.pending.remove(number)
        }
    }

    private mutating func evaluate(
        _ request: APIRequest, _ number: Ticket, of ticket: Ticket, evaluations: Int,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        guard !node.api.isScan(request, of: node.store.snapshot) else {
            node.pending.remove(number)
            return queueScan(ticket, request, at: now, into: &out)
        }
        // Reads are short or find out that they are not, and a watch must begin on this state.
        guard request.method == .get
            || request.body.count < HeavyWorkPolicy.bytesMin && mayWork(at: now)
        else { return scan(request, number, of: ticket, at: now, into: &out) }
        prepareAPI(for: request, at: now)
        var pace: Pace = .hurried
        let outcome: APIOutcome = node.api.handle(
            request, snapshot: snapshot(for: request), at: node.wallTime,
            after: node.pending.answers(for: number), pace: &pace)
        guard pace != .abandoned else {
            return scan(request, number, of: ticket, at: now, into: &out)
        }
        perform(
            outcome, number, ticket, of: request.credential, evaluations: evaluations, at: now,
            into: &out)
    }

    mutating func mayWork(at now: Instant) -> Bool {
        node.pending.mayWork(at: now, countMax: configuration.limits.stepEvaluationsMax)
    }

    private mutating func evaluate(
        _ write: ObjectWrite, _ number: Ticket, by user: UserInfo,
        appearingAs apparent: UserInfo? = nil, worker: WorkerProfile? = nil,
        exhaustedQuotas: Set<WorkerQuota> = [], evaluations: Int, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let (snapshot, wall): (Snapshot, WallTime) = (node.store.snapshot, node.wallTime)
        let answers: WebhookAnswers? = node.pending.answers(for: number)
        var pace: Pace = .hurried
        let outcome: WriteOutcome = node.api.handle(
            write, by: user, appearingAs: apparent, worker: worker,
            exhaustedQuotas: exhaustedQuotas, snapshot: snapshot, at: wall, after: answers,
            pace: &pace)
        guard pace == .abandoned else {
            return perform(outcome, number, evaluations: evaluations, at: now, into: &out)
        }
        node.pending.setPhase(number, .scanning)
        let api: APICore = node.api.fork(at: snapshot)
        let scan: Scan = Scan(isOfClient: false) {
            var api: APICore = api
            let outcome: WriteOutcome = api.handle(
                write, by: user, appearingAs: apparent, worker: worker,
                exhaustedQuotas: exhaustedQuotas, snapshot: snapshot, at: wall, after: answers)
            return .result(ScanResult(.write(number, outcome)))
        }
        out.append(.scan(number, scan))
    }

    /// Tells the API what a request needs besides the Store.
    mutating func prepareAPI(for request: APIRequest, at now: Instant) {
        if MachineContacts.matter(to: request) { node.api.contacts = machineContacts(at: now) }
        if APICore.isAboutHealth(request) { node.api.hasLeader = upstream != nil }
    }

    /// A list that goes on reads the revision it began with, as far as that is remembered.
    func snapshot(for request: APIRequest) -> Snapshot {
        // Without a query it cannot be one that goes on.
        guard !request.query.isEmpty,
            case .exactly(let revision) = node.api.requirement(of: request)
        else {
            return node.store.snapshot
        }
        return node.store.snapshot(at: revision) ?? node.store.snapshot
    }

    mutating func perform(
        _ outcome: APIOutcome, _ number: Ticket, _ ticket: Ticket, of client: Credential,
        evaluations: Int, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch outcome {
        case .respond(let response):
            // Others may have deleted what was left of a collection.
            let whole = response.code == 200 ? node.pending.wholeResponse(for: number) : nil
            node.pending.remove(number)
            out.append(.respond(ticket, whole?.finish(at: node.store.revision) ?? response))
        case .commit(let proposal):
            guard evaluations <= configuration.limits.evaluationsMax else {
                node.pending.remove(number)
                out.append(.respond(ticket, .status(.contended)))
                return
            }
            if proposal.mustRepeat { node.pending.notePart(proposal, number) }
            let response = node.pending.wholeResponse(for: number) ?? proposal.response
            commit(
                number, preconditions: proposal.preconditions, operations: proposal.operations,
                proposal.mustRepeat ? nil : response, at: now)
        case .watch(let stream):
            node.pending.remove(number)
            beginWatch(ticket, stream, of: client, at: now, into: &out)
        case .stream, .issueToken, .proxy, .usage, .metrics, .openIDKeys, .gossip, .failover,
            .inspect:
            node.respond(outcome, number, ticket, evaluations: evaluations, at: now, into: &out)
        case .ask(let calls, let answers):
            ask(calls, answers, number, at: now, into: &out)
        }
    }

    mutating func perform(
        _ outcome: WriteOutcome, _ number: Ticket, evaluations: Int, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch outcome {
        case .done(let result):
            finish(number, result, at: now)
        case .commit(let proposal):
            guard evaluations <= configuration.limits.evaluationsMax else {
                finish(number, .failure(.contended), at: now)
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
        switch node.pending.remove(number)?.origin {
        case .control(let ticket, _, _): stepControl(.finished(ticket, result), at: now)
        case .kubelet(let ticket, _): node.stepKubelet(.written(ticket, result), at: now)
        case .workerWrite(let call, _), .workerRead(let call):
            feeds.respond(to: call, result.map(WorkerResponse.object))
        case .client, .barrier, .call, .identity, .synchronization, .bootstrap, .token, nil: break
        }
    }

    // MARK: Transactions

    private mutating func commit(
        _ number: Ticket, preconditions: [Precondition], operations: [Operation],
        _ response: PendingResponse?, at now: Instant
    ) {
        guard node.pending.takeTurn(number, for: operations) else { return }
        let phase = propose(body: Transaction.body(preconditions, operations), response)
        node.pending.setPhase(number, phase, attention: now + configuration.limits.proposalRepeat)
    }

    /// Proposes a transaction under an identity of its own, together with the others of this step.
    mutating func propose(body: [UInt8], _ response: PendingResponse?) -> PendingTable.Phase {
        let sequence = node.pending.takeSequence()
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
        guard let number = node.pending.number(ofSequence: ticket.number),
            var proposal = node.pending.proposal(number)
        else { return }
        if rejection == .tooLarge {
            fail(number, .tooLarge, at: now, into: &out)
            return
        }
        if rejection == .overloaded, proposal.copies == 1 {
            // No copy of the command is in a log, so the client may be told to try later. The disk
            // is slower than the clients: they wait, and not what they sent.
            fail(number, .overloaded, at: now, into: &out)
            return
        }
        // An earlier copy of the command may still be in a log, so the same one is repeated.
        proposal.backOff.noteRejection()
        node.pending.setPhase(
            number, .committing(proposal), attention: now + configuration.limits.retryPause)
    }

    mutating func onFinished(
        _ command: FinishedCommand, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let (number, result) = (command.number, command.result)
        // A command that was repeated may stand twice in the log. What was proposed in its place
        // after the first copy does not end with the second.
        guard let entry = node.pending[number], case .committing(let proposal) = entry.phase,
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
                    node.pending.finishPart(number)
                    evaluate(number, at: now, into: &out)
                    return
                }
                node.pending.remove(number)
                out.append(.respond(ticket, response.finish(at: revision)))
            case .control, .kubelet, .workerWrite:
                guard let response = proposal.response else { return }
                finish(number, response.result(at: revision), at: now)
            case .identity: finishIdentity(number, nil, at: now, into: &out)
            case .barrier, .call, .synchronization, .bootstrap, .token, .workerRead:
                node.pending.remove(number)
            }
        case .conflict(let key):
            node.pending.noteConflict(of: number, at: key)
            evaluate(number, at: now, into: &out)
        case .duplicate:
            fail(number, .timedOut, at: now, into: &out)
        case .rejected:
            fail(number, .tooLarge, at: now, into: &out)
        }
    }

    // MARK: Time

    mutating func wakePending(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        while let number = node.pending.popDue(at: now) {
            guard let entry = node.pending[number], now < entry.expires,
                case .committing(var proposal) = entry.phase
            else {
                resume(number, at: now, into: &out)
                continue
            }
            if proposal.backOff.repeats(
                bytes: proposal.command.count, term: raft.term, isLeader: raft.role == .leader)
            {
                proposal.copies += 1
                proposals.append(
                    RaftProposal(ticket: Ticket(proposal.sequence), bytes: proposal.command))
            }
            node.pending.setPhase(
                number, .committing(proposal), attention: now + configuration.limits.proposalRepeat)
        }
    }

    mutating func fail(
        _ number: Ticket, _ error: StatusError, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch node.pending[number]?.origin {
        case .client, .barrier: node.endWait(number, error, at: now, into: &out)
        case .call(let ticket, _):
            node.pending.remove(number)
            let refusal: StoreRefusal = error == .tooLarge ? .tooLarge : .timedOut
            out.append(.answerCall(ticket, .refused(refusal)))
        case .token(let recipient, _): denyToken(to: recipient, error, number, at: now)
        case .identity: finishIdentity(number, error, at: now, into: &out)
        case .control, .kubelet, .synchronization, .bootstrap, .workerRead, .workerWrite, nil:
            finish(number, .failure(error), at: now)
        }
    }
}
