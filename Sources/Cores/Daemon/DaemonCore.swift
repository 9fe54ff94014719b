import APIResources
import APIServer
package import Base
import Control
package import Gossip
import JSON
package import Kubelet
import Objects
package import Raft
package import Store

/// One machine: the mesh, the log, the Store, the API, the controllers, the kubelet and the
/// Service parts composed behind one `step`.
///
/// The cores do not know each other. What one of them wants of a sibling comes out as an effect
/// here and goes in there as an input, in a loop that ends when no effect is left; what the world
/// must do becomes a ``DaemonEffect``. The simulator runs the same value.
///
/// Invariants:
/// 1. The controllers run exactly while this machine leads the log.
/// 2. Everything that changes the Store has been committed by Raft.
package struct DaemonCore: Sendable {
    package let configuration: DaemonConfiguration
    package internal(set) var gossip: GossipCore
    package internal(set) var raft: RaftCore
    package internal(set) var store: StoreCore
    var api: APICore
    var control: ControlCore
    /// The warning Events that this node has recorded as leader, by their reason.
    package var warningCounts: [String: UInt64] { control.warningCounts }
    package internal(set) var kubelet: KubeletCore
    package internal(set) var services: ServicePublisher
    var routes: RouteTable = RouteTable()
    var connections: ConnectionKeeper

    /// The types that the API serves in every cluster, by group and plural name.
    let resources: [ResourceName: Resource]
    var leadership: Leadership = Leadership()
    var liveness: NodeLiveness
    var virtualAddress = VirtualAddress()
    /// Something changed that the virtual address depends on.
    var isAddressStale = false
    var announcer: AddressAnnouncer
    /// The machine is shutting down, or was removed from the cluster.
    var isDeparting: Bool = false
    var publisher = AssignmentPublisher()
    var rowReview: RowReview = RowReview()
    var wallTime = WallTime(seconds: 0)
    var tickets = TicketCounter()
    var pending = PendingTable()
    /// What this step proposes, together.
    var proposals: [RaftProposal] = []
    /// What this machine's own parts have not heard of yet.
    var news: [LogNews] = []
    /// Reads may be over their wait; they are looked at once a turn.
    var areReadsDue = false
    var watches = WatchTable()
    var membership: MembershipPolicy
    package internal(set) var identities: IdentityBook
    var upkeep = IdentityUpkeep()
    var observed = ObservedDocuments()
    var seats: SeatQueue = SeatQueue()
    var scans: ScanQueue
    /// Where members receive the log, as their last change said: asked for with every message.
    var raftAddresses: [MachineName: PeerAddress] = [:]
    /// What every Pod that is bound to this machine says in its text.
    let ownMention: NodeMention
    var policyState = PolicyState()
    var isLeaving = false
    var feeds: FeedServer
    /// Nil on a server.
    var worker: WorkerState?
    var recall: Recall = Recall()
    /// On a worker: the entries of ``pending`` whose barrier a server is yet to be asked for.
    private var barriers: [Ticket] = []

    /// When the shell must send `.wake`. Kept, not computed: whoever asks an actor's stored value
    /// for something computed copies all of that value first.
    package private(set) var deadline: Instant?

    /// What other threads may evaluate requests with; a new one whenever it would say other things.
    package private(set) var view: RequestView
    /// For what is evaluated on other threads.
    var seeds: Random

    private var gossipEffects = Outbox<GossipEffect>()
    private var raftEffects = Outbox<RaftEffect>()
    private var controlEffects = Outbox<ControlEffect>()
    private var kubeletEffects = Outbox<KubeletEffect>()

    /// - Parameter saved: a worker's, in place of the Store.
    package init(
        configuration: DaemonConfiguration, restored: RaftRestoredState, store: StoreCore,
        saved: SavedView = SavedView(), random: Random, now: Instant, wallTime: WallTime
    ) {
        let store: StoreCore = configuration.isWorker ? saved.store : store
        var random = random
        func fork() -> Random { Random(seed: random.next()) }
        self.configuration = configuration
        self.store = store
        ownMention = NodeMention(of: configuration.name)
        identities = IdentityBook(store.snapshot)
        upkeep.stored = IdentityBook(store.applying(restored.entries).snapshot)
        upkeep.installedSerial = configuration.certificate?.serial
        if configuration.hasMoved { upkeep.noteMove(at: now) }
        self.wallTime = wallTime
        let local = GossipMember(
            name: configuration.name,
            address: PeerAddress(ip: configuration.address, port: configuration.meshPort),
            incarnation: UInt64(max(0, wallTime.seconds)), certificate: configuration.certificate,
            tags: MeshTags(configuration).tags)
        liveness = NodeLiveness(configuration, at: now)
        announcer = AddressAnnouncer(name: configuration.name)
        connections = ConnectionKeeper(
            name: configuration.name, lease: configuration.control.fencing.lease,
            gossip: configuration.gossip)
        membership = MembershipPolicy(
            replacementDelay: configuration.limits.voterReplacementDelay)
        gossip = GossipCore(
            configuration: configuration.gossip, local: local, random: fork(), now: now)
        var log: RaftConfiguration = configuration.raft
        log.fencingLease =
            configuration.kubelet.fencing.end(after: .zero, toleration: .zero) - .zero
        raft = RaftCore(configuration: log, restored: restored, random: fork(), now: now)
        api = APICore(configuration: configuration.api, random: fork())
        api.startedAt = wallTime
        api.hasBeenCurrent = false
        resources = Dictionary(
            api.registry.definitions.map { definition in
                let resource = definition.resource
                let name = ResourceName(group: resource.group, plural: resource.plural)
                return (name, resource)
            }, uniquingKeysWith: { first, _ in first })
        control = ControlCore(configuration: configuration.control, random: fork())
        kubelet = KubeletCore(configuration: configuration.kubelet, random: fork())
        services = ServicePublisher(configuration)
        scans = ScanQueue(seats: configuration.limits.scanSeats)
        seeds = fork()
        feeds = FeedServer(configuration)
        if configuration.isWorker {
            worker = WorkerState(
                feed: FeedClient(configuration, random: fork()),
                lease: WorkerLease(log, random: &random, at: now), tokens: saved.tokens,
                savedRows: saved.table)
        }
        api.refresh(from: store.snapshot)
        view = RequestView(
            number: 0, snapshot: store.snapshot, standing: .following, api: api,
            seed: seeds.next())
        deadline = earliestDeadline
    }

    /// Any input is legal at any time.
    package mutating func step(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        // Nothing follows from the time by itself; deadlines are of the other clock.
        if case .wallTime(let time) = input { return onWallTime(time, at: now) }
        take(input, at: now, into: &out)
        settle(at: now, into: &out)
    }

    /// Takes what arrived together, in order. Requests, calls and messages of the log share what
    /// follows from them: one append to the log, one message to each follower, one write.
    package mutating func step(
        _ inputs: [DaemonInput], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        answer(inputs, at: now, into: &out)
        settle(at: now, into: &out)
    }

    /// The first half of a step: what clients, watches and the disk wait for. Effects may be
    /// performed before ``settle(at:into:)`` goes on with what follows for the machine's own parts.
    package mutating func answer(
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
            if areReadsDue, news.isEmpty { evaluateReads(at: now, into: &out) }
        } while !raftEffects.isEmpty || !proposals.isEmpty
        renewView()
    }

    private mutating func take(
        _ input: DaemonInput, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch input {
        case .wake: onWake(at: now, into: &out)
        case .wallTime(let time): onWallTime(time, at: now)
        case .datagram(let from, let address, let payload):
            stepGossip(.datagram(from: from, address: address, payload: payload), at: now)
        case .state(let from, let payload):
            stepGossip(.reliable(from: from, payload: payload), at: now)
        case .workerGossip(let from, let address, let payload):
            stepGossip(.fromWorker(from, address: address, payload: payload), at: now)
        case .feed(let from, true, let frame): onFrame(frame, ofWorker: from, at: now, into: &out)
        case .feed(let from, false, let frame): onFrame(frame, ofServer: from, at: now, into: &out)
        case .signedForWorker(let call, let result, let certified):
            onSigned(for: call, result, certified, at: now, into: &out)
        case .certify(let keys): askServer(.certify(keys), for: .certificates, at: now, into: &out)
        case .viewSaved(let outcome): worker?.saver.finish(outcome, at: now)
        case .start(let seeds): onStart(seeds, at: now, into: &out)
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
        case .barrier(let ticket): onBarrier(ticket, at: now)
        case .call(let ticket, let call): onCall(ticket, call, at: now, into: &out)
        case .scanned(let ticket, let watch): onScanned(ticket, watch, at: now, into: &out)
        case .cancelled(let ticket): onCancelled(ticket, at: now, into: &out)
        case .bootstrap(let operations): propose(operations, at: now)
        case .identity(let ticket, let request):
            accept(.identity(ticket, request), at: now, into: &out)
        case .certificateInstalled(let certificate):
            onCertificateInstalled(certificate, at: now)
        case .kubelet(let input):
            stepKubelet(input, at: now)
            if case .finished(_, .success(.sandbox(let sandbox))) = input {
                notePolicies(of: sandbox)
            }
            if case .shutdown = input { isDeparting = true }
        case .subnets(let subnets): announcer.subnets = subnets
        case .secondaryAddresses(let addresses): onSecondaryAddresses(addresses)
        case .usage(let reports): stepControl(.measured(PodUsage(reports)), at: now)
        case .signed(let ticket, let answer): stepControl(.signed(ticket, answer), at: now)
        case .webhookAnswered(let number, let uid, let answer):
            onWebhookAnswered(number, uid, answer, at: now, into: &out)
        case .extensionAnswered(let ticket, let name, let answer):
            onExtensionAnswered(ticket, name, answer, at: now)
        case .leave: onLeave(at: now)
        }
    }

    /// The earliest deadline of the parts, without an array for them: asked after every step.
    private var earliestDeadline: Instant? {
        var earliest = gossip.deadline
        func consider(_ candidate: Instant?) {
            if let candidate, candidate < earliest ?? .distantFuture { earliest = candidate }
        }
        consider(raft.deadline)
        consider(kubelet.deadline)
        consider(pending.deadline)
        consider(seats.deadline)
        consider(scans.seats.deadline)
        consider(watches.deadline)
        consider(membership.deadline)
        consider(liveness.deadline)
        consider(virtualAddress.deadline)
        consider(announcer.deadline)
        consider(upkeep.deadline)
        consider(services.deadline)
        consider(connections.deadline)
        consider(feeds.deadline)
        consider(worker?.deadline)
        consider(recall.deadline)
        if leadership.isControlling { consider(control.deadline) }
        if leadership.isLoading || policyState.load != nil || !rowReview.isDone { consider(.zero) }
        return earliest
    }

    /// Traps on a broken invariant of a core; tells the first one of the mesh.
    package func checkInvariants() -> String? {
        raft.checkInvariants()
        store.checkInvariants()
        control.checkInvariants()
        kubelet.checkInvariants()
        return gossip.invariantViolation
    }

    // MARK: Steps of the parts

    mutating func stepGossip(_ input: GossipInput, at now: Instant) {
        gossip.step(input, at: now, into: &gossipEffects)
    }

    /// A worker is outside Raft. It gets its read indexes from a server.
    mutating func stepRaft(_ input: RaftInput, at now: Instant) {
        guard !configuration.isWorker else {
            if case .readIndex(let number) = input { barriers.append(number) }
            return
        }
        raft.step(input, at: now, into: &raftEffects)
    }

    mutating func stepControl(_ input: ControlInput, at now: Instant) {
        control.step(input, at: now, into: &controlEffects)
    }

    mutating func stepKubelet(_ input: KubeletInput, at now: Instant) {
        kubelet.step(input, at: now, into: &kubeletEffects)
    }

    /// Hands over what was proposed, and does what the log wants.
    private mutating func settleLog(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        passSeatsOn(at: now, into: &out)
        propose(at: now)
        while let number = barriers.popLast() {
            askServer(.barrier, for: .pending, number: number, at: now, into: &out)
        }
        guard !raftEffects.isEmpty else { return }
        var effects = raftEffects.take()
        for effect in effects { perform(effect, at: now, into: &out) }
        raftEffects.recycle(&effects)
    }

    /// Hands effects between the parts until there are none.
    package mutating func settle(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        var turns = 0
        while true {
            // The controllers say whether a machine may come back, so they must be up to date.
            if news.isEmpty { readmitNodes(at: now) }
            settleLog(at: now, into: &out)
            if isAddressStale { reviewVirtualAddress(at: now, into: &out) }
            reviewAnnouncements(at: now, into: &out)
            guard
                !gossipEffects.isEmpty || !raftEffects.isEmpty || !controlEffects.isEmpty
                    || !kubeletEffects.isEmpty || !news.isEmpty || areReadsDue
                    || !barriers.isEmpty || !proposals.isEmpty
            else { break }
            turns += 1
            precondition(turns < configuration.limits.turnsMax, "the cores feed each other forever")
            tellNews(at: now, into: &out)
            if areReadsDue { evaluateReads(at: now, into: &out) }
            if !gossipEffects.isEmpty {
                var effects = gossipEffects.take()
                for effect in effects { perform(effect, at: now, into: &out) }
                gossipEffects.recycle(&effects)
            }
            if !controlEffects.isEmpty {
                var effects = controlEffects.take()
                for effect in effects { perform(effect, at: now, into: &out) }
                controlEffects.recycle(&effects)
            }
            if !kubeletEffects.isEmpty {
                var effects = kubeletEffects.take()
                for effect in effects { perform(effect, at: now, into: &out) }
                kubeletEffects.recycle(&effects)
            }
        }
        if feeds.isStale { withFeeds(at: now, into: &out) { $0.flush($1, into: &$2) } }
        if services.publish(into: &out) { reloadBalancedAddresses() }
        publishPolicies(into: &out)
        renewView()
        deadline = earliestDeadline
    }

    /// A machine that leads and alone votes acknowledges every write itself, after it applied it.
    private mutating func renewView() {
        let standing: RequestView.Standing =
            !leadership.isControlling ? .following : raft.isOnlyVoter ? .current : .leading
        guard store.revisionNumber() != view.revision || standing != view.standing
            || api.hasBeenCurrent != view.hasBeenCurrent
        else { return }
        api.refresh(from: store.snapshot)
        view = RequestView(
            number: view.number + 1, snapshot: store.snapshot, standing: standing, api: api,
            seed: seeds.next())
    }

    /// Hands over what was proposed since the last time, as one input.
    private mutating func propose(at now: Instant) {
        guard !proposals.isEmpty else { return }
        stepRaft(.proposeAll(proposals), at: now)
        proposals.removeAll(keepingCapacity: true)
    }

    private mutating func onWake(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        if let deadline = raft.deadline, deadline <= now { stepRaft(.wake, at: now) }
        if let deadline = gossip.deadline, deadline <= now { stepGossip(.wake, at: now) }
        if leadership.isControlling, let deadline = control.deadline, deadline <= now {
            stepControl(.wake, at: now)
        }
        reviewRows(at: now)
        reviewStandby(at: now)
        loadControl(at: now)
        loadPolicies()
        if let deadline = kubelet.deadline, deadline <= now { stepKubelet(.wake, at: now) }
        wakePending(at: now, into: &out)
        wakeFairness(at: now, into: &out)
        wakeScans(at: now, into: &out)
        wakeWatches(at: now, into: &out)
        wakeLiveness(at: now)
        if let deadline = virtualAddress.deadline, deadline <= now { isAddressStale = true }
        wakeMembership(at: now)
        wakeUpkeep(at: now, into: &out)
        wakeServices(at: now)
        wakeConnections(at: now, into: &out)
        if let deadline = feeds.deadline, deadline <= now {
            withFeeds(at: now, into: &out) { $0.wake($1.snapshot, at: now, into: &$2) }
        }
        wakeWorker(at: now, into: &out)
        wakeRecall(at: now, into: &out)
    }

    private mutating func onWallTime(_ time: WallTime, at now: Instant) {
        wallTime = time
        stepControl(.wallTime(time), at: now)
        stepKubelet(.wallTime(time), at: now)
    }

    /// The kubelet hears nothing of its Pods before this machine has seen a current state: what
    /// it held at its last end may be long outdated.
    private mutating func onStart(
        _ seeds: [GossipSeed], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        stepGossip(.keep(raft.membership.members), at: now)
        followRoles(at: now, into: &out)
        if let delay = configuration.limits.recallDelay { recall.schedule(at: now + delay) }
        stepGossip(.join(seeds: seeds), at: now)
        services.beginWaiting(until: now + configuration.limits.servicesSilenceMax)
        synchronize(at: now)
    }

    private mutating func onLeave(at now: Instant) {
        guard !isLeaving else { return }
        isLeaving = true
        if isRemoved { isDeparting = true }
        isAddressStale = true
        // A leader of version 0.13 would not wait for the longer leases of a restarting node.
        guard raft.membership.members.allSatisfy({ isUpgraded($0) }) else {
            return sayGoodbye(at: now)
        }
        stepKubelet(.stopping, at: now)
    }

    mutating func sayGoodbye(at now: Instant) {
        stepRaft(.transferLeadership(to: nil), at: now)
        stepGossip(.leave, at: now)
    }
}
