import APIResources
import APIServer
import Base
import Control
import Identity
import Kubelet
import Objects
import Store

/// Requests and writes on their way through the log, each under a number of its own. The number
/// is also the ticket by which Raft knows a read; a proposal's ticket is its sequence number.
struct PendingTable: Sendable {
    /// Who waits for the answer.
    enum Origin: Sendable {
        indirect case client(Ticket, APIRequest)
        /// Reads that wait beside the loop.
        case barrier(Ticket)
        /// A call to the Store; the key of a read, nil for a transaction.
        case call(Ticket, Key?)
        indirect case control(Ticket, ObjectWrite, ControlUser)
        indirect case kubelet(Ticket, ObjectWrite)
        indirect case workerWrite(WorkerCall, ObjectWrite)
        indirect case token(TokenRecipient, TokenRequest)
        /// A worker's hello or barrier.
        indirect case workerRead(WorkerCall)
        /// The shell under its ticket, or the machine itself.
        indirect case identity(Ticket?, IdentityRequest)
        /// The machine itself, which waits to have a current state.
        case synchronization
        /// Nobody; the shell wants the documents in the Store.
        case bootstrap([Operation])
    }

    enum Phase: Sendable {
        /// Raft confirms that this machine's state is current.
        case awaitingReadIndex
        /// This machine applies what the read index covers.
        case awaitingIndex(UInt64)
        /// This machine applies what the client saw. That may have been in another cluster, so the
        /// wait has an end, whatever else is applied meanwhile.
        case awaitingRevision(Revision, until: Instant)
        /// The transaction is proposed; the answer waits for its fate.
        indirect case committing(Proposal)
        /// Nothing was under way; it starts again at the deadline.
        case pausing
        /// A scan thread evaluates it.
        case scanning
        /// Webhooks are asked what they think of the write.
        case awaitingWebhooks
        /// Other clients' writes of the same object come first.
        case awaitingTurn
        /// A server evaluates it for this worker, or nobody can.
        case awaitingServer
    }

    /// A command on its way through the log.
    struct Proposal: Sendable {
        let sequence: UInt64
        let command: [UInt8]
        /// What the client is told when it is committed; nil when that is not the end.
        let response: PendingResponse?
        var backOff: ProposalBackOff
        /// How often it was handed to Raft.
        var copies = 1
    }

    /// The table holds thousands, so what only some of them have lies elsewhere.
    struct Entry: Sendable {
        var origin: Origin
        var phase: Phase
        /// When the wait ends with an error.
        var expires: Instant
        var evaluations = 0

        /// Bytes that the client sent.
        var weight: Int {
            if case .client(_, let request) = origin { return request.body.count }
            return 0
        }
    }

    /// A deletion that takes several transactions.
    private struct Deletion: Sendable {
        /// Only the first part has seen all objects, so its response is the one to stay.
        let response: PendingResponse
        var proposedThrough: Key?
        var committedThrough: Key?
    }

    private(set) var entries: [Ticket: Entry] = [:]
    /// When each entry wants attention: a repetition, or its expiry.
    private var deadlines = TicketDeadlines()
    private var byClient: [Ticket: Ticket] = [:]
    private var bySequence: [UInt64: Ticket] = [:]
    /// What webhooks have said of writes.
    private var answers: [Ticket: WebhookAnswers] = [:]
    private var deletions: [Ticket: Deletion] = [:]
    private var queues: WriteQueues = WriteQueues()
    /// The time of the last step in which the loop evaluated for clients, and how often it did.
    private var stepWork: (instant: Instant, count: Int) = (.zero, 0)
    /// Numbers that wait for an index or a revision, in order of their arrival.
    private(set) var waitingReads: [Ticket] = []
    private(set) var nextSequence: UInt64 = 1
    /// Tickets of clients whose requests have left the table.
    private var finishedClients: [Ticket] = []
    /// Bytes of the clients' requests, and of objects that webhooks convert for them.
    private(set) var bytes = 0

    var count: Int { entries.count }
    /// Requests of clients among them.
    var clientCount: Int { byClient.count }
    var deadline: Instant? { deadlines.deadline }

    subscript(number: Ticket) -> Entry? { entries[number] }

    mutating func insert(_ number: Ticket, _ entry: Entry, attention: Instant? = nil) {
        entries[number] = entry
        bytes += entry.weight
        deadlines.schedule(number, at: min(attention ?? entry.expires, entry.expires))
        if case .client(let client, _) = entry.origin { byClient[client] = number }
        note(number, entry.phase)
    }

    mutating func setPhase(_ number: Ticket, _ phase: Phase, attention: Instant? = nil) {
        guard let former = entries[number] else { return }
        forget(number, former.phase)
        entries[number]?.phase = phase
        note(number, phase)
        deadlines.schedule(number, at: min(attention ?? former.expires, former.expires))
    }

    mutating func countEvaluation(_ number: Ticket) -> Int {
        entries[number]?.evaluations += 1
        return entries[number]?.evaluations ?? 0
    }

    /// Waits for webhooks. An evaluation that ends with a question does not count as a try, and
    /// the write gets as much more time as the answers may take.
    mutating func suspend(
        _ number: Ticket, for answers: WebhookAnswers, until end: Instant
    ) {
        guard let entry = entries[number] else { return }
        entries[number]?.evaluations -= 1
        entries[number]?.expires = max(entry.expires, end)
        note(answers, number)
        setPhase(number, .awaitingWebhooks)
    }

    /// Whether a write can be evaluated again, as all whom it waited for have answered.
    mutating func hear(_ answer: WebhookAnswer, to uid: String, _ number: Ticket) -> Bool {
        guard case .awaitingWebhooks = entries[number]?.phase else { return false }
        guard var known = answers.removeValue(forKey: number) else { return false }
        bytes -= known.bytes
        known.hear(answer, to: uid)
        note(known, number)
        return known.areComplete
    }

    private mutating func note(_ known: WebhookAnswers?, _ number: Ticket) {
        bytes += (known?.bytes ?? 0) - (answers[number]?.bytes ?? 0)
        answers[number] = known
    }

    func answers(for number: Ticket) -> WebhookAnswers? {
        answers.isEmpty ? nil : answers[number]
    }

    mutating func notePart(_ part: Commit, _ number: Ticket) {
        deletions[number, default: Deletion(response: part.response)].proposedThrough =
            part.deletedThrough
    }

    /// The next part begins behind this one, and has all its tries.
    mutating func finishPart(_ number: Ticket) {
        entries[number]?.evaluations = 0
        let through: Key? = deletions[number]?.proposedThrough
        deletions[number]?.committedThrough = through
    }

    func wholeResponse(for number: Ticket) -> PendingResponse? {
        deletions.isEmpty ? nil : deletions[number]?.response
    }

    func deletedThrough(for number: Ticket) -> Key? { deletions[number]?.committedThrough }

    mutating func noteConflict(of number: Ticket, at key: Key) {
        if case .client = entries[number]?.origin { queues.noteConflict(of: number, at: key) }
    }

    /// Whether a write may be proposed now. One that has a place in a queue is tried until its time
    /// is over, as in Kubernetes.
    mutating func takeTurn(_ number: Ticket, for operations: [Operation]) -> Bool {
        guard !queues.isEmpty, case .client = entries[number]?.origin,
            let position = queues.join(number, changing: operations)
        else { return true }
        entries[number]?.evaluations = 0
        if position > 0 { setPhase(number, .awaitingTurn) }
        return position == 0
    }

    /// Counts a write or a replay that the loop is about to evaluate; false when this step has had
    /// its share of them.
    mutating func mayWork(at now: Instant, countMax: Int) -> Bool {
        stepWork = (now, stepWork.instant == now ? stepWork.count + 1 : 1)
        return stepWork.count <= countMax
    }

    @discardableResult
    mutating func remove(_ number: Ticket) -> Entry? {
        guard let entry = entries.removeValue(forKey: number) else { return nil }
        bytes -= entry.weight
        if !answers.isEmpty { note(nil, number) }
        if !deletions.isEmpty { deletions[number] = nil }
        forget(number, entry.phase)
        deadlines.cancel(number)
        if !queues.isEmpty, let next = queues.leave(number) { deadlines.schedule(next, at: .zero) }
        if case .client(let client, _) = entry.origin {
            byClient[client] = nil
            noteFinished(client)
        }
        return entry
    }

    mutating func noteFinished(_ client: Ticket) { finishedClients.append(client) }

    mutating func takeFinishedClients() -> [Ticket] {
        guard !finishedClients.isEmpty else { return [] }
        defer { finishedClients = [] }
        return finishedClients
    }

    /// Forgets the writes of controllers.
    mutating func removeControl() {
        for (number, entry) in entries {
            if case .control = entry.origin { remove(number) }
        }
    }

    func number(ofClient ticket: Ticket) -> Ticket? { byClient[ticket] }
    func number(ofSequence sequence: UInt64) -> Ticket? { bySequence[sequence] }

    /// Whether a client or another machine waits for the answer.
    func isAwaitedOutside(_ number: Ticket) -> Bool {
        switch entries[number]?.origin {
        case .client, .call: true
        default: false
        }
    }

    /// The command that is under way under that number.
    func proposal(_ number: Ticket) -> Proposal? {
        guard case .committing(let proposal) = entries[number]?.phase else { return nil }
        return proposal
    }

    mutating func takeSequence() -> UInt64 {
        defer { nextSequence += 1 }
        return nextSequence
    }

    mutating func takeWaitingReads() -> [Ticket] {
        defer { waitingReads = [] }
        return waitingReads
    }

    mutating func popDue(at now: Instant) -> Ticket? { deadlines.popDue(at: now) }

    private mutating func note(_ number: Ticket, _ phase: Phase) {
        switch phase {
        case .awaitingIndex, .awaitingRevision: waitingReads.append(number)
        case .committing(let proposal): bySequence[proposal.sequence] = number
        case .awaitingReadIndex, .pausing, .scanning, .awaitingWebhooks, .awaitingTurn,
            .awaitingServer:
            break
        }
    }

    private mutating func forget(_ number: Ticket, _ phase: Phase) {
        switch phase {
        case .awaitingIndex, .awaitingRevision: waitingReads.removeAll { $0 == number }
        case .committing(let proposal): bySequence[proposal.sequence] = nil
        case .awaitingReadIndex, .pausing, .scanning, .awaitingWebhooks, .awaitingTurn,
            .awaitingServer:
            break
        }
    }
}
