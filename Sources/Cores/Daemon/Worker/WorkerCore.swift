package import Base
import Gossip
import JSON
import Kubelet
import Objects
import Raft
import Store

/// What a worker has in place of Raft and the signing keys.
struct WorkerState: Sendable {
    /// Who waits for a server's response.
    enum Requester: Sendable {
        /// An entry of the ``PendingTable``.
        case pending
        case token(Ticket, TokenRequest)
        case certificates
    }

    var feed: FeedClient
    var lease: WorkerLease
    var saver: ViewSaver = ViewSaver()
    var requesters: [Ticket: Requester] = [:]
    var tokens: [TokenRequest: ServiceAccountToken]
    /// From the disk; nil once they are in use or outdated.
    var savedRows: AssignmentTable?

    var deadline: Instant? {
        [feed.deadline, lease.deadline, saver.deadline].compactMap { $0 }.min()
    }
}

/// Connects a worker's ``FeedClient`` and ``WorkerLease`` to its other cores.
extension DaemonCore {
    /// The server that keeps this worker's view up to date.
    package var feedServer: MachineName? { worker?.feed.server }

    /// When this worker's lease was last renewed.
    package var workerContact: Instant? { worker?.lease.contact }

    mutating func withFeed(
        at now: Instant, into out: inout Outbox<DaemonEffect>,
        _ body: (inout FeedClient, inout [FeedClient.Effect]) -> Void
    ) {
        guard var state = worker.take() else { return }
        var effects: [FeedClient.Effect] = []
        body(&state.feed, &effects)
        worker = state
        for effect in effects {
            switch effect {
            case .send(let name, let message): send(FeedCodec.encode(message), to: name, into: &out)
            case .greeted(let server): stepGossip(.compareWith(server), at: now)
            case .apply(let entries, let position): apply(entries, at: position)
            case .respond(let ticket, let result):
                // A requester hears of the changes first, as on a server.
                tellNews(at: now, into: &out)
                onResponse(ticket, result, at: now, into: &out)
            }
        }
    }

    mutating func onFrame(
        _ frame: [UInt8], ofServer name: MachineName, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard worker != nil, let message = try? FeedCodec.decodeServerMessage(frame) else {
            return out.append(.mark("frame of a server rejected"))
        }
        guard case .lease(let lease) = message else {
            let snapshot: Snapshot = store.snapshot
            return withFeed(at: now, into: &out) {
                $0.receive(message, from: name, snapshot, at: now, into: &$1)
            }
        }
        let (before, applied): (Instant?, UInt64) = (worker?.lease.contact, store.appliedIndex)
        if case .echo(_, let index) = lease, index > applied { worker?.feed.hurry(at: now) }
        if let response = worker?.lease.receive(lease, from: name, applied: applied, at: now) {
            send(FeedCodec.encode(WorkerMessage.lease(response)), to: name, into: &out)
        }
        if let contact = worker?.lease.contact, contact != before { news.append(.contact(contact)) }
    }

    mutating func wakeWorker(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = worker?.deadline, deadline <= now else { return }
        withFeed(at: now, into: &out) { $0.wake(at: now, into: &$1) }
        if let request = worker?.lease.takeRequest(at: now) {
            let frame: PeerFrame = FeedCodec.encode(WorkerMessage.lease(request))
            for server in identities.servers { send(frame, to: server.name, into: &out) }
        }
        guard worker?.saver.begin(store.revision, at: now) == true else { return }
        let uids: Set<String> = Set(boundPods.map { Pod($0.1).uid })
        var view: SavedView = SavedView()
        view.tokens = worker?.tokens.filter { uids.contains($0.key.podUID) } ?? [:]
        (view.store, view.table) = (store, gossip.table)
        worker?.tokens = view.tokens
        out.append(.saveView(view))
    }

    private mutating func apply(_ entries: [FeedBatch.Entry], at position: FeedBatch.Position) {
        let changes: [Change] = store.merge(
            entries.map { ($0.key, $0.document) }, revision: position.revision,
            index: position.index)
        worker?.savedRows = nil
        guard !changes.isEmpty else { return }
        // A Pod that must not run twice.
        func isRecalled(_ document: Document?) -> Bool {
            guard let document, ownMention.isFound(in: document.bytes),
                let pod = Self.object(document).map(Pod.init)
            else { return false }
            return pod.isRecallable && (pod.isOfStatefulSet || pod.mobility != nil)
        }
        let isUrgent: Bool = changes.contains {
            isRecalled($0.previous) && !isRecalled($0.document)
        }
        worker?.saver.noteChange(isUrgent: isUrgent)
        news.append(.applied(changes, changes.map { _ in .none }, finished: []))
    }

    // MARK: Requests

    /// - Parameter number: of the entry in the ``PendingTable``, if there is one.
    mutating func askServer(
        _ request: WorkerRequest, for requester: WorkerState.Requester, number: Ticket? = nil,
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        let ticket: Ticket = number ?? tickets.next()
        worker?.requesters[ticket] = requester
        withFeed(at: now, into: &out) { $0.request(request, ticket, at: now, into: &$1) }
    }

    /// Has a server evaluate an entry of the ``PendingTable``. False if it is no write.
    mutating func forward(
        _ number: Ticket, _ origin: PendingTable.Origin, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) -> Bool {
        let request: WorkerRequest
        switch origin {
        case .kubelet(_, let write): request = .write(write)
        case .identity(_, .acknowledge(let generation)):
            request = .acknowledge(generation: generation)
        case .identity(_, .leave): request = .leave
        case .identity, .call, .bootstrap:
            fail(number, .needsServer, at: now, into: &out)
            return true
        case .client, .barrier, .control, .synchronization, .workerRead, .workerWrite: return false
        }
        pending.setPhase(number, .awaitingServer)
        askServer(request, for: .pending, number: number, at: now, into: &out)
        return true
    }

    private mutating func onResponse(
        _ ticket: Ticket, _ result: WorkerResult, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        switch (worker?.requesters.removeValue(forKey: ticket), result) {
        case (.pending, _): onResponse(toEntry: ticket, result, at: now, into: &out)
        case (.token(let asked, let request), .success(.token(let token))):
            worker?.tokens[request] = token
            worker?.saver.noteChange()
            stepKubelet(.token(asked, .success(token)), at: now)
        case (.token(let asked, _), .failure(let error)):
            stepKubelet(.token(asked, .failure(error)), at: now)
        case (.certificates, _): out.append(.certified(result))
        case (.token, .success), (nil, _): break
        }
    }

    private mutating func onResponse(
        toEntry number: Ticket, _ result: WorkerResult, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        guard let entry = pending[number] else { return }
        switch (entry.origin, result) {
        case (.kubelet, .success(.object(let object))): finish(number, .success(object), at: now)
        case (.identity, .success): finishIdentity(number, nil, at: now, into: &out)
        case (_, .success): onReadReady(number, 0)
        case (.kubelet(_, let write), .failure(let error)):
            if error.reason == .forbidden, !write.isOfEvent {
                stepKubelet(.nodeWarning(reason: "WriteRejected", message: error.message), at: now)
            }
            finish(number, .failure(error), at: now)
        case (.identity, .failure(let error)): finishIdentity(number, error, at: now, into: &out)
        case (_, .failure): onReadRejected(number, at: now)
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
