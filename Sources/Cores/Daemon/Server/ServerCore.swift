import APIServer
import Base
import Control
import Gossip
import Identity
import Kubelet
import Liveness
import Objects
package import Raft
import Store

/// A node in the role of a server: it takes part in Raft, serves the API and feeds workers.
///
/// Invariants:
/// 1. The controllers run exactly while this node leads the log.
/// 2. Everything that changes the Store has been committed by Raft.
package struct ServerCore: NodeRole {
    var node: NodeCore
    let configuration: DaemonConfiguration
    /// As of the news that this core has heard; only its role, leader, term and membership are kept
    /// up to date.
    package internal(set) var raft: RaftStatus
    var log: AppliedLog
    /// The liveness core has been asked for a survey, and has not responded.
    var isSurveying: Bool = false
    /// What this step proposes, together.
    var proposals: [RaftProposal] = []
    var membership: MembershipPolicy
    var liveness: NodeLiveness
    var virtualAddress: VirtualAddress = VirtualAddress()
    /// Something changed that the virtual address depends on.
    var isAddressStale: Bool = false
    /// When the only voter leaves, having given the other nodes time to stop fencing.
    private var goodbyeAt: Instant?

    var watches: WatchTable = WatchTable()
    var seats: SeatQueue = SeatQueue()
    var scans: ScanQueue
    var feeds: FeedServer
    var search: WorkerSearch = WorkerSearch()

    var leadership: Leadership = Leadership()
    var control: ControlCore
    /// The sequence number of the command that must end before the controllers send more writes.
    private var controlBarrier: UInt64?
    var publisher: AssignmentPublisher = AssignmentPublisher()
    var rowReview: RowReview = RowReview()

    private var controlEffects: Outbox<ControlEffect> = Outbox()

    init(
        _ node: NodeCore, _ restored: RaftRestoredState, _ raft: RaftStatus, random: Random,
        now: Instant
    ) {
        (self.node, configuration) = (node, node.configuration)
        self.node.upkeep.stored = IdentityBook(node.store.applying(restored.entries).snapshot)
        (self.raft, log) = (raft, AppliedLog(restored))
        membership = MembershipPolicy(replacementDelay: configuration.limits.voterReplacementDelay)
        liveness = NodeLiveness(configuration, at: now)
        scans = ScanQueue(seats: configuration.limits.scanSeats)
        feeds = FeedServer(configuration)
        control = ControlCore(configuration: configuration.control, random: random)
        findDeadline()
    }

    var upstream: MachineName? { raft.leader }
    var isCatchingUp: Bool { upstream != nil }
    /// The warning Events that this node has recorded as leader, by their reason.
    package var warningCounts: [String: UInt64] { control.warningCounts }

    var storedSnapshot: Snapshot {
        node.store.applying(log.unapplied(after: node.store.appliedIndex)).snapshot
    }

    mutating func recallRows(of snapshot: Snapshot) -> [AssignmentEntry] {
        node.recall.begin(snapshot, deriving: node.assignments)
    }

    func mayConfirmFencing(ofRevision revision: UInt64) -> Bool {
        log.durableIndex >= node.store.appliedIndex
    }

    mutating func requestReadIndex(_ number: Ticket, at now: Instant) {
        stepRaft(.readIndex(number))
    }

    mutating func sayGoodbye(at now: Instant) {
        if raft.isOnlyVoter, !control.state.parseFencedPods().isEmpty {
            goodbyeAt = now + .seconds(2)
            return tellSoleVoter(at: now)
        }
        stepRaft(.transferLeadership(to: nil))
        node.stepGossip(.leave)
    }

    func checkInvariants() { control.checkInvariants() }

    var queueSizes: [(name: String, size: Int, bound: Int)] {
        control.queueSizes + [("watches", watches.count, configuration.limits.watchesMax)]
    }

    // MARK: Steps

    mutating func receive(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch input {
        case .wake: onWake(at: now, into: &out)
        case .wallTime(let time): stepControl(.wallTime(time), at: now)
        case .start:
            node.stepGossip(.keep(raft.membership.members))
            admitWorkers(at: now, into: &out)
        case .leave:
            isAddressStale = true
            node.stepKubelet(.stopping, at: now)
        case .signedForWorker(let call, let result, let certified):
            onSigned(for: call, result, certified, at: now, into: &out)
        case .workerProbed(let name, let address, let isThere):
            onWorkerProbed(name, address: address, isThere: isThere, at: now, into: &out)
        case .snapshotInstalled(let metadata, let store):
            onSnapshotInstalled(metadata, store, at: now, into: &out)
        case .snapshotRefused(let metadata): onSnapshotRefused(metadata)
        case .request(let ticket, let request): onArrival(ticket, request, at: now, into: &out)
        case .evaluated(let ticket, let request, let write):
            onEvaluated(ticket, request, write, at: now, into: &out)
        case .call(let ticket, let call): onCall(ticket, call, at: now, into: &out)
        case .scanned(let ticket, let watch): onScanned(ticket, watch, at: now, into: &out)
        case .cancelled(let ticket): onCancelled(ticket, at: now, into: &out)
        case .bootstrap(let operations): propose(operations, at: now)
        case .usage(let reports): stepControl(.measured(PodUsage(reports)), at: now)
        case .signed(let ticket, let answer): stepControl(.signed(ticket, answer), at: now)
        case .webhookAnswered(let number, let uid, let answer):
            onWebhookAnswered(number, uid, answer, at: now, into: &out)
        case .extensionAnswered(let ticket, let name, let answer):
            onExtensionAnswered(ticket, name, answer, at: now)
        case .certify, .viewSaved: out.append(.mark("input for a worker rejected"))
        case .liveness, .barrier, .identity, .certificateInstalled, .kubelet, .subnets,
            .secondaryAddresses, .seeds:
            preconditionFailure("take handles this input")
        }
    }

    mutating func stepRaft(_ input: RaftInput) {
        node.requests.append(.raft(input, term: raft.role == .leader ? raft.term : nil))
    }

    mutating func stepControl(_ input: ControlInput, at now: Instant) {
        control.step(input, at: now, into: &controlEffects)
    }

    mutating func answer(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        for input in inputs {
            if !input.mayGather { settle(at: now, into: &out) }
            take(input, at: now, into: &out)
            if !input.mayGather { settle(at: now, into: &out) }
        }
        // The kubelet hears news in their order, so a read that concerns it waits for them.
        if node.areReadsDue, node.news.isEmpty { evaluateReads(at: now, into: &out) }
        settleLog(at: now, into: &out)
        node.renewView(standing)
        node.sendRequests(into: &out)
    }

    /// Hands over what was proposed, as one input.
    private mutating func settleLog(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        passSeatsOn(at: now, into: &out)
        guard let last = proposals.last else { return }
        log.lastProposed = last.ticket.number
        stepRaft(.proposeAll(exchange(&proposals, with: [])))
    }

    mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        for turn in 1... {
            settleLog(at: now, into: &out)
            if isAddressStale { reviewVirtualAddress(at: now, into: &out) }
            if let review = node.reviewAnnouncements(at: now, into: &out) {
                warn(of: review, at: now)
            }
            guard node.hasWork || !controlEffects.isEmpty || !proposals.isEmpty else { break }
            precondition(turn < configuration.limits.turnsMax, "the cores feed each other forever")
            tellNewsAndLead(at: now, into: &out)
            if node.areReadsDue { evaluateReads(at: now, into: &out) }
            performGossip(at: now, into: &out)
            if !controlEffects.isEmpty {
                var effects: [ControlEffect] = controlEffects.take()
                for effect in effects { perform(effect, at: now, into: &out) }
                controlEffects.recycle(&effects)
            }
            performKubelet(at: now, into: &out)
        }
        if feeds.isStale { withFeeds(at: now, into: &out) { $0.flush($1, into: &$2) } }
        node.publishRules(into: &out)
        node.renewView(standing)
        node.sendRequests(into: &out)
        controlBarrier = control.hasUnsentWrites ? controlBarrier ?? log.lastProposed : nil
        findDeadline()
    }

    private var controlDeadline: Instant? {
        controlBarrier.flatMap(node.pending.number(ofSequence:)) == nil ? control.deadline : nil
    }

    /// The only server acknowledges every write itself, after it applied it. Even a learner could
    /// apply one sooner than its leader does.
    private var standing: RequestView.Standing {
        guard leadership.isControlling else { return .following }
        let isAlone: Bool = raft.isOnlyVoter && raft.membership.learners.isEmpty
        return isAlone && !log.isChangingMembership ? .current : .leading
    }

    private mutating func findDeadline() {
        node.resetDeadline()
        node.consider(seats.deadline)
        node.consider(scans.seats.deadline)
        node.consider(watches.deadline)
        node.consider(surveyDeadline)
        node.consider(virtualAddress.deadline)
        node.consider(feeds.deadline)
        node.consider(goodbyeAt)
        if leadership.isControlling {
            node.consider(controlDeadline)
            node.consider(search.deadline)
        }
        if leadership.isLoading || !rowReview.isDone { node.consider(.zero) }
    }

    private mutating func onWake(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        if leadership.isControlling, let deadline = controlDeadline, deadline <= now {
            controlBarrier = nil
            stepControl(.wake, at: now)
        }
        if let deadline = goodbyeAt, deadline <= now {
            goodbyeAt = nil
            node.stepGossip(.leave)
        }
        reviewRows(at: now)
        reviewStandby(at: now)
        loadControl(at: now)
        node.loadPolicies()
        if let deadline = node.kubelet.deadline, deadline <= now {
            node.stepKubelet(.wake, at: now)
        }
        wakePending(at: now, into: &out)
        wakeFairness(at: now, into: &out)
        wakeScans(at: now, into: &out)
        wakeWatches(at: now, into: &out)
        wakeSurvey(at: now)
        if let deadline = virtualAddress.deadline, deadline <= now { isAddressStale = true }
        wakeSearch(at: now, into: &out)
        wakeRotation(at: now, into: &out)
        recoverServices(at: now)
        node.wakeConnections(at: now, into: &out)
        if let deadline = feeds.deadline, deadline <= now {
            withFeeds(at: now, into: &out) { $0.wake($1.snapshot, at: now, into: &$2) }
        }
        wakeRecall(at: now, into: &out)
    }
}
