import APIServer
import Base
import Control
import Gossip
import Identity
import Kubelet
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
    package internal(set) var raft: RaftCore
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
    /// The log index that must be applied before the controllers send their next batch of writes.
    private var controlBarrier: UInt64?
    var publisher: AssignmentPublisher = AssignmentPublisher()
    var rowReview: RowReview = RowReview()

    private var raftEffects: Outbox<RaftEffect> = Outbox()
    private var controlEffects: Outbox<ControlEffect> = Outbox()

    /// - Parameter forks: for Raft and the controllers.
    init(_ node: NodeCore, _ restored: RaftRestoredState, forks: [Random], now: Instant) {
        (self.node, configuration) = (node, node.configuration)
        self.node.upkeep.stored = IdentityBook(node.store.applying(restored.entries).snapshot)
        raft = RaftCore(
            configuration: configuration.fencedRaft, restored: restored, random: forks[0], now: now)
        membership = MembershipPolicy(replacementDelay: configuration.limits.voterReplacementDelay)
        liveness = NodeLiveness(configuration, at: now)
        scans = ScanQueue(seats: configuration.limits.scanSeats)
        feeds = FeedServer(configuration)
        control = ControlCore(configuration: configuration.control, random: forks[1])
        findDeadline()
    }

    var raftCore: RaftCore? { raft }
    var upstream: MachineName? { raft.leader }
    var isCatchingUp: Bool { upstream != nil }
    /// The warning Events that this node has recorded as leader, by their reason.
    package var warningCounts: [String: UInt64] { control.warningCounts }

    var storedSnapshot: Snapshot {
        node.store.applying((raft.appliedIndex...raft.lastIndex).compactMap(raft.entry)).snapshot
    }

    mutating func recallRows(of snapshot: Snapshot) -> [AssignmentEntry] {
        node.recall.begin(snapshot, deriving: node.gossip.table)
    }

    func mayConfirmFencing(ofRevision revision: UInt64) -> Bool { raft.isAppliedDurable }

    mutating func requestReadIndex(_ number: Ticket, at now: Instant) {
        stepRaft(.readIndex(number), at: now)
    }

    mutating func sayGoodbye(at now: Instant) {
        if raft.isOnlyVoter, !control.state.parseFencedPods().isEmpty {
            goodbyeAt = now + .seconds(2)
            return tellSoleVoter(at: now)
        }
        stepRaft(.transferLeadership(to: nil), at: now)
        node.stepGossip(.leave, at: now)
    }

    mutating func glance() -> RaftGlance? { raft.glance() }

    func checkInvariants() {
        raft.checkInvariants()
        control.checkInvariants()
    }

    var queueSizes: [(name: String, size: Int, bound: Int)] {
        raft.queueSizes + control.queueSizes
            + [("watches", watches.count, configuration.limits.watchesMax)]
    }

    // MARK: Steps

    mutating func receive(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch input {
        case .wake: onWake(at: now, into: &out)
        case .wallTime(let time): stepControl(.wallTime(time), at: now)
        case .start:
            node.stepGossip(.keep(raft.membership.members), at: now)
            admitWorkers(at: now, into: &out)
        case .leave:
            isAddressStale = true
            node.stepKubelet(.stopping, at: now)
        case .feed(let from, true, let frame): onFrame(frame, ofWorker: from, at: now, into: &out)
        case .feed(_, false, _): out.append(.mark("frame of a server rejected"))
        case .signedForWorker(let call, let result, let certified):
            onSigned(for: call, result, certified, at: now, into: &out)
        case .workerProbed(let name, let address, let isThere):
            onWorkerProbed(name, address: address, isThere: isThere, at: now, into: &out)
        case .raft(let from, let message): stepRaft(.message(from: from, message), at: now)
        case .persisted(let persistence): stepRaft(.persisted(upTo: persistence), at: now)
        case .persistFailed: stepRaft(.persistFailed, at: now)
        case .snapshotSaved(let metadata): stepRaft(.snapshotSaved(metadata), at: now)
        case .snapshotFailed(let metadata): stepRaft(.snapshotFailed(metadata), at: now)
        case .snapshotWritten(let ticket): stepRaft(.snapshotWritten(ticket), at: now)
        case .snapshotInstalled(let metadata, let store):
            onSnapshotInstalled(metadata, store, at: now, into: &out)
        case .snapshotRefused(let metadata): stepRaft(.snapshotRefused(metadata), at: now)
        case .snapshotRead(let ticket, let bytes, let isLast):
            stepRaft(.snapshotRead(ticket, bytes: bytes, isLast: isLast), at: now)
        case .snapshotUnavailable(let ticket): stepRaft(.snapshotUnavailable(ticket), at: now)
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
        case .datagram, .state, .workerGossip, .barrier, .identity, .certificateInstalled, .kubelet,
            .subnets, .secondaryAddresses, .seeds:
            preconditionFailure("take handles this input")
        }
    }

    mutating func stepRaft(_ input: RaftInput, at now: Instant) {
        raft.step(input, at: now, into: &raftEffects)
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
        var turns = 0
        repeat {
            turns += 1
            precondition(turns < configuration.limits.turnsMax, "the log feeds itself forever")
            settleLog(at: now, into: &out)
            // The kubelet hears news in their order, so a read that concerns it waits for them.
            if node.areReadsDue, node.news.isEmpty { evaluateReads(at: now, into: &out) }
        } while !raftEffects.isEmpty || !proposals.isEmpty
        node.renewView(standing)
    }

    /// Hands over what was proposed, as one input, and does what the log wants.
    private mutating func settleLog(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        passSeatsOn(at: now, into: &out)
        if !proposals.isEmpty {
            stepRaft(.proposeAll(proposals), at: now)
            proposals.removeAll(keepingCapacity: true)
        }
        guard !raftEffects.isEmpty else { return }
        var effects: [RaftEffect] = raftEffects.take()
        for effect in effects { perform(effect, at: now, into: &out) }
        raftEffects.recycle(&effects)
    }

    mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        for turn in 1... {
            // The controllers say whether a node may come back, so they must be up to date.
            if node.news.isEmpty { readmitNodes(at: now) }
            settleLog(at: now, into: &out)
            if isAddressStale { reviewVirtualAddress(at: now, into: &out) }
            if let review = node.reviewAnnouncements(at: now, into: &out) {
                warn(of: review, at: now)
            }
            guard
                node.hasWork || !raftEffects.isEmpty || !controlEffects.isEmpty
                    || !proposals.isEmpty
            else { break }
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
        controlBarrier = control.hasUnsentWrites ? controlBarrier ?? raft.lastIndex : nil
        findDeadline()
    }

    private var controlDeadline: Instant? {
        node.store.appliedIndex >= (controlBarrier ?? 0) ? control.deadline : nil
    }

    /// A node that leads and alone votes acknowledges every write itself, after it applied it.
    private var standing: RequestView.Standing {
        !leadership.isControlling ? .following : raft.isOnlyVoter ? .current : .leading
    }

    private mutating func findDeadline() {
        node.resetDeadline()
        node.consider(raft.deadline)
        node.consider(seats.deadline)
        node.consider(scans.seats.deadline)
        node.consider(watches.deadline)
        node.consider(membership.deadline)
        node.consider(liveness.deadline)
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
        if let deadline = raft.deadline, deadline <= now { stepRaft(.wake, at: now) }
        if let deadline = node.gossip.deadline, deadline <= now { node.stepGossip(.wake, at: now) }
        if leadership.isControlling, let deadline = controlDeadline, deadline <= now {
            controlBarrier = nil
            stepControl(.wake, at: now)
        }
        if let deadline = goodbyeAt, deadline <= now {
            goodbyeAt = nil
            node.stepGossip(.leave, at: now)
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
        wakeLiveness(at: now)
        if let deadline = virtualAddress.deadline, deadline <= now { isAddressStale = true }
        wakeMembership(at: now)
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
