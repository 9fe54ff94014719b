import APIServer
import Base
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
import Store
import StoreViews
import Wire

/// A node in the role of a worker: a server feeds it its part of the Store, and does its writes.
struct WorkerCore: NodeRole {
    /// Who waits for a server's response.
    enum Requester: Sendable {
        /// An entry of the ``PendingTable``.
        case pending
        case token(Ticket, TokenRequest)
        case certificates
        case client(Ticket, APIRequest, KubeletAccess)
    }

    var node: NodeCore
    var feed: FeedClient
    var saver: ViewSaver = ViewSaver()
    var gate: WorkerGate = WorkerGate()
    var requesters: [Ticket: Requester] = [:]
    var tokens: [TokenRequest: ServiceAccountToken]
    /// From the disk; nil once they are in use or outdated.
    var savedRows: AssignmentTable?
    /// The entries of the ``PendingTable`` whose barrier a server is yet to be asked for.
    private var barriers: [Ticket] = []

    init(_ node: NodeCore, _ saved: SavedView, random: Random) {
        feed = FeedClient(node.configuration, random: random)
        (self.node, tokens, savedRows) = (node, saved.tokens, saved.table)
        self.node.deadline = .zero
    }

    var upstream: MachineName? { feed.server }
    var isCatchingUp: Bool { feed.isReceiving }
    var storedSnapshot: Snapshot { node.store.snapshot }
    /// Never current: its Store lacks what storage and backups read.
    var daemonView: DaemonView { DaemonView(node.store.snapshot) }
    var queueSizes: [(name: String, size: Int, bound: Int)] { [] }

    private var ownDeadline: Instant? {
        [feed.deadline, saver.deadline].lazy.compactMap { $0 }.min()
    }

    func checkInvariants() { precondition(barriers.isEmpty, "a barrier was not requested") }

    mutating func requestReadIndex(_ number: Ticket, at now: Instant) { barriers.append(number) }

    mutating func sayGoodbye(at now: Instant) { node.stepGossip(.leave) }

    mutating func recallRows(of snapshot: Snapshot) -> [AssignmentEntry] {
        guard let saved = savedRows.take() else {
            return node.recall.begin(snapshot, deriving: node.assignments)
        }
        return node.recall.begin(snapshot, rows: saved.sortedEntries, node.assignments)
    }

    mutating func mayConfirmFencing(ofRevision revision: UInt64) -> Bool {
        if saver.savedRevision.number < revision { saver.noteChange(isUrgent: true) }
        return saver.savedRevision.number >= revision
    }

    // MARK: Steps

    mutating func receive(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch input {
        case .wake: onWake(at: now, into: &out)
        case .wallTime: break
        case .start:
            followIdentities(at: now, into: &out)
            node.requests.append(.fed(index: node.store.appliedIndex))
        case .leave:
            if saver.deadline != nil { saver.noteChange(isUrgent: true) }
            node.stepKubelet(.stopping, at: now)
        case .certify(let keys): askServer(.certify(keys), for: .certificates, at: now, into: &out)
        case .viewSaved(let outcome): saver.finish(outcome, at: now)
        case .request(let ticket, let request), .evaluated(let ticket, let request, _):
            onArrival(ticket, request, at: now, into: &out)
        case .cancelled(let ticket):
            if let number = node.pending.number(ofClient: ticket) { node.pending.remove(number) }
        case .snapshotInstalled, .snapshotRefused, .call, .scanned, .bootstrap, .usage, .signed,
            .signedForWorker, .webhookAnswered, .extensionAnswered, .workerProbed:
            out.append(.mark("input for a server rejected"))
        case .liveness, .barrier, .identity, .certificateInstalled, .kubelet, .subnets,
            .secondaryAddresses, .seeds:
            preconditionFailure("take handles this input")
        }
    }

    mutating func receive(
        _ news: LivenessNews, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch news {
        case .feed(let from, false, let frame): onFrame(frame, ofServer: from, at: now, into: &out)
        case .feed(_, true, _): out.append(.mark("frame of a worker rejected"))
        case .leaseAwaitsFeed: feed.hurry(at: now)
        default: preconditionFailure("a worker has no Raft")
        }
    }

    mutating func answer(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        for input in inputs {
            switch input {
            // Rows come by the thousand, and share one update of the rules.
            case .liveness(.gossip), .liveness(.members): take(input, at: now, into: &out)
            default: step(input, at: now, into: &out)
            }
        }
    }

    mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        for turn in 1... {
            while let number = barriers.popLast() {
                askServer(.barrier, for: .pending, number: number, at: now, into: &out)
            }
            node.reviewAnnouncements(at: now, into: &out)
            guard node.hasWork else { break }
            precondition(
                turn < node.configuration.limits.turnsMax, "the cores feed each other forever")
            tellNews(at: now, into: &out)
            if node.areReadsDue { evaluateReads(at: now, into: &out) }
            performGossip(at: now, into: &out)
            performKubelet(at: now, into: &out)
        }
        // No request waits for their seats.
        _ = node.pending.takeFinishedClients()
        if node.recall.isScheduled, node.kubelet.hasUnadoptedPods { node.recall.hurry(at: now) }
        node.publishRules(into: &out)
        node.renewView(.following)
        node.sendRequests(into: &out)
        node.resetDeadline()
        node.consider(ownDeadline)
    }

    private mutating func onWake(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        node.loadPolicies()
        if let deadline = node.kubelet.deadline, deadline <= now {
            node.stepKubelet(.wake, at: now)
        }
        while let number = node.pending.popDue(at: now) { resume(number, at: now, into: &out) }
        wakeUpkeep(at: now, into: &out)
        wakeServices(at: now)
        node.wakeConnections(at: now, into: &out)
        wakeFeed(at: now, into: &out)
        wakeRecall(at: now, into: &out)
    }

    // MARK: Changes

    mutating func onApplied(
        _ changes: [Change], _ values: [JSON?], _ finished: [FinishedCommand], at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        onIdentityChanges(changes, at: now, into: &out)
        let objects: [(ObjectKey, JSON?)] = changes.compactMap { change in
            guard let key = node.objectKey(change.key), node.isRead(key, change.document) else {
                return nil
            }
            return (key, change.document?.parseObject())
        }
        node.onObjectsChanged(objects, at: now, into: &out)
    }

    mutating func followIdentities(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        node.requests.append(.servers(node.identities.servers.map(\.name)))
    }

    mutating func onGossip(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        if case .assignmentChanged = effect, node.observed.hasStarted { saver.noteChange() }
        guard case .memberChanged(let member, _) = effect else { return }
        withFeed(at: now, into: &out) { $0.note(member, into: &$1) }
    }

    mutating func withFeed(
        at now: Instant, into out: inout Outbox<DaemonEffect>,
        _ body: (inout FeedClient, inout [FeedClient.Effect]) -> Void
    ) {
        var effects: [FeedClient.Effect] = []
        body(&feed, &effects)
        for effect in effects {
            switch effect {
            case .send(let name, let message):
                node.send(FeedCodec.encode(message), to: name, into: &out)
            case .greeted(let server): node.stepGossip(.compareWith(server))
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
        guard let message = try? FeedCodec.decodeServerMessage(frame) else {
            return out.append(.mark("frame of a server rejected"))
        }
        let snapshot: Snapshot = node.store.snapshot
        withFeed(at: now, into: &out) {
            $0.receive(message, from: name, snapshot, at: now, into: &$1)
        }
    }

    mutating func wakeFeed(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = ownDeadline, deadline <= now else { return }
        withFeed(at: now, into: &out) { $0.wake(at: now, into: &$1) }
        guard saver.begin(node.store.revision, at: now) else { return }
        let uids: Set<String> = Set(node.boundPods.map { Pod($0.1).uid })
        var view: SavedView = SavedView()
        view.tokens = tokens.filter { uids.contains($0.key.podUID) }
        (view.store, view.table) = (node.store, node.assignments)
        tokens = view.tokens
        out.append(.saveView(view))
    }

    private mutating func apply(_ entries: [FeedBatch.Entry], at position: FeedBatch.Position) {
        if position.index != node.store.appliedIndex {
            node.requests.append(.fed(index: position.index))
        }
        let changes: [Change] = node.store.merge(
            entries.map { ($0.key, $0.document) }, revision: position.revision,
            index: position.index)
        savedRows = nil
        guard !changes.isEmpty else { return }
        // A Pod that must not run twice.
        func isRecalled(_ document: Document?) -> Bool {
            guard let document, node.ownMention.isFound(in: document.bytes),
                let pod = document.parseObject().map(Pod.init)
            else { return false }
            return pod.isRecallable && (pod.isOfStatefulSet || pod.mobility != nil)
        }
        let isUrgent: Bool = changes.contains {
            isRecalled($0.previous) && !isRecalled($0.document)
        }
        saver.noteChange(isUrgent: isUrgent)
        node.news.append(.applied(changes, [], finished: []))
    }
}
