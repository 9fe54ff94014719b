package import Base
package import Gossip
import Leases
package import Raft
import Wire

/// The part of a node on which the others' belief in it rests: gossip, Raft and the leases. It runs
/// beside the state core, `DaemonCore`, and never waits for it. Its target cannot read a document,
/// so no request and no object makes one of its steps long. See decision 63.
///
/// Invariants:
/// 1. News leave in the order in which they happened, so a contact follows the entries before it.
/// 2. What the state core decided as leader takes effect only in that term.
package struct LivenessCore: Sendable {
    private let anchor: Anchor = Anchor()
    let name: MachineName
    let limits: LivenessLimits
    package private(set) var gossip: GossipCore
    /// Nil on a worker.
    package internal(set) var raft: RaftCore?
    /// Nil on a server.
    var workerLease: WorkerLease?
    /// When the shell must send `.wake`.
    package private(set) var deadline: Instant?

    var keeper: LeaseKeeper
    var stalls: StallWatch
    var heldProposals: ProposalQueue
    var backlog: LivenessMailbox.Backlog = LivenessMailbox.Backlog()
    /// As each member's last change said: one is asked for with every message.
    private var linkAddresses: [MachineName: PeerAddress] = [:]
    /// The index that the state core was last told is durable.
    var durableIndex: UInt64 = 0
    /// See ``LivenessRequest``.
    var workers: Set<MachineName> = []
    var servers: [MachineName] = []
    var fedIndex: UInt64 = 0

    private var gossipEffects: Outbox<GossipEffect> = Outbox()
    var raftEffects: Outbox<RaftEffect> = Outbox()

    /// The guards are told when a contact has gained this part of a lease.
    private static let renewalsPerLease: Int64 = 12

    /// - Parameter restored: nil on a worker.
    package init(
        _ configuration: LivenessConfiguration, restored: RaftRestoredState?, random: inout Random,
        now: Instant
    ) {
        (name, limits) = (configuration.local.name, configuration.limits)
        gossip = GossipCore(
            configuration: configuration.gossip, local: configuration.local,
            random: Random(seed: random.next()), now: now)
        if let restored {
            raft = RaftCore(
                configuration: configuration.raft, restored: restored,
                random: Random(seed: random.next()), now: now)
        } else {
            workerLease = WorkerLease(configuration.raft, random: &random, at: now)
        }
        let lease: Span = configuration.raft.fencingLease ?? .zero
        let step: Span = min(
            lease / Self.renewalsPerLease, configuration.raft.electionTimeoutMin / 2)
        keeper = LeaseKeeper(lease: lease, renewalStep: step)
        stalls = StallWatch(limits, at: now)
        heldProposals = ProposalQueue(limits)
        findDeadline()
    }

    /// Whether the state loop has finished no turn for ``LivenessLimits/stallSecondsMax``.
    package var isStalled: Bool { stalls.isStalled }
    /// When this worker's lease was last renewed.
    package var workerContact: Instant? { workerLease?.contact }

    /// Takes what arrived together, in order. Any input is legal at any time.
    package mutating func step(
        _ inputs: [LivenessInput], _ backlog: LivenessMailbox.Backlog, at now: Instant,
        into out: inout Outbox<LivenessEffect>
    ) {
        self.backlog = backlog
        stalls.note(backlog)
        for input in inputs { take(input, at: now, into: &out) }
        findDeadline()
    }

    private mutating func take(
        _ input: LivenessInput, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        switch input {
        case .wake: onWake(at: now, into: &out)
        case .datagram(let from, let address, let payload):
            stepGossip(
                .datagram(from: from, address: address, payload: payload), at: now, into: &out)
        case .state(let from, let payload):
            stepGossip(.reliable(from: from, payload: payload), at: now, into: &out)
        case .workerGossip(let from, let address, let payload):
            stepGossip(.fromWorker(from, address: address, payload: payload), at: now, into: &out)
        case .feed(let from, let isWorker, let frame) where LeaseCodec.takes(frame):
            onLeaseFrame(frame, from: from, isWorker: isWorker, at: now, into: &out)
        case .feed(let from, let isWorker, let frame):
            out.append(.tell(.feed(from: from, isWorker: isWorker, frame: frame)))
        case .raft(let from, let message): onMessage(message, from: from, at: now, into: &out)
        case .disk(let result): stepRaft(result, at: now, into: &out)
        case .guardInherited(let kind, let deadlines):
            stepKeeper(.inherited(kind, deadlines), at: now, into: &out)
        case .guardWritten(let kind, let result):
            stepKeeper(.written(kind, result), at: now, into: &out)
        case .request(let request): onRequest(request, at: now, into: &out)
        }
    }

    private mutating func onRequest(
        _ request: LivenessRequest, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        switch request {
        case .gossip(let input): stepGossip(input, at: now, into: &out)
        case .raft(let input, let term): onRequest(input, leading: term, at: now, into: &out)
        case .shun(let node, let ticket, let term):
            onRequest(.shun(node), leading: term, at: now, into: &out)
            guard leads(in: term), let contact = raft?.contact(of: node) else { return }
            out.append(.tell(.shunned(node, ticket, contact: contact)))
        case .survey:
            guard let survey = raft?.survey(at: now) else { return }
            out.append(.tell(.surveyed(survey, gossip.view)))
        case .workers(let names): workers = names
        case .servers(let names):
            servers = names
            stepGossip(.keep(names), at: now, into: &out)
        case .fed(let index): fedIndex = index
        case .guardOrders(let kind, let orders):
            stepKeeper(.orders(kind, orders), at: now, into: &out)
        }
    }

    // MARK: Time

    private mutating func findDeadline() {
        var earliest: Instant = stalls.deadline
        func consider(_ instant: Instant?) { earliest = min(earliest, instant ?? earliest) }
        consider(gossip.deadline)
        consider(raft?.deadline)
        consider(workerLease?.deadline)
        consider(keeper.deadline)
        consider(heldProposals.deadline)
        deadline = earliest
    }

    private mutating func onWake(at now: Instant, into out: inout Outbox<LivenessEffect>) {
        func isDue(_ deadline: Instant?) -> Bool { deadline.map { $0 <= now } ?? false }
        if isDue(raft?.deadline) { stepRaft(.wake, at: now, into: &out) }
        if isDue(gossip.deadline) { stepGossip(.wake, at: now, into: &out) }
        if isDue(keeper.deadline) { stepKeeper(.wake, at: now, into: &out) }
        if isDue(heldProposals.deadline) { releaseProposals(at: now, into: &out) }
        requestWorkerLease(at: now, into: &out)
        guard isDue(stalls.deadline) else { return }
        switch stalls.look(isWorkWaiting: !backlog.isEmpty, at: now) {
        case .ping: out.append(.tell(.ping))
        case .stalled(let seconds):
            out.append(.stalled(seconds: seconds))
            handOver(at: now, into: &out)
        case .exit: out.append(.exit)
        case nil: break
        }
    }

    // MARK: Gossip

    mutating func stepGossip(
        _ input: GossipInput, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        gossip.step(input, at: now, into: &gossipEffects)
        var effects: [GossipEffect] = gossipEffects.take()
        for effect in effects { perform(effect, at: now, into: &out) }
        gossipEffects.recycle(&effects)
    }

    private mutating func perform(
        _ effect: GossipEffect, at now: Instant, into out: inout Outbox<LivenessEffect>
    ) {
        switch effect {
        case .send(let peer, let address, let payload):
            return out.append(.sendDatagram(to: peer, address: address, payload: payload))
        case .sendReliably(let peer, let payload):
            guard let address = linkAddress(of: peer) else { return }
            return out.append(.sendState(to: peer, address: address, payload: payload))
        case .tagsRefused: return out.append(.mark("mesh tags refused"))
        case .malformed(let peer, let error):
            return out.append(.mark("malformed datagram of \(peer): \(error)"))
        case .mark(let mark):
            out.append(.mark(mark.rawValue))
            guard mark == .refuted || mark == .stallAbsorbed else { return }
        case .memberChanged(let member, let previous):
            linkAddresses[member.name] = member.linkAddress
            guard member.name != name else { return }
            out.append(.memberChanged(member))
            noteInRaft(member, previous: previous, at: now, into: &out)
        case .memberForgotten(let peer):
            linkAddresses[peer] = nil
            stepRaft(.worker(peer, isKnown: false), at: now, into: &out)
        case .nameConflict, .assignmentChanged, .publishRefused, .unknownRows, .left: break
        }
        out.append(.tell(.gossip(effect)))
    }

    /// Nil for a node that gossip does not know yet; Raft repeats what it cannot send.
    func linkAddress(of peer: MachineName) -> PeerAddress? {
        linkAddresses[peer] ?? gossip[peer]?.linkAddress
    }
}

// For the simulator and its checkers.
extension LivenessCore {
    /// See `GossipCore.preload`.
    package mutating func preload(_ table: AssignmentTable) { gossip.preload(table) }

    /// See `GossipCore.healthIfLive`.
    package mutating func healthIfLive(_ name: MachineName) -> Int? { gossip.healthIfLive(name) }

    /// See `RaftCore.glance`.
    package mutating func glance() -> RaftGlance? { raft?.glance() }
}
