package import Base
import JSON
import Objects

/// The controllers and the scheduler of the cluster. They decide on the Raft leader only; every
/// other machine's core waits for `started`.
///
/// A change marks keys dirty; a step reconciles dirty keys until none is left or its bound is
/// reached. One key has one batch of writes under way at a time: until all are answered, the key
/// is not looked at again, so a burst of changes never makes replicas twice (the part of
/// Kubernetes' ControllerExpectations). What is asked for counts at once: a Pod whose deletion was
/// issued is no replica, a Pod whose binding was issued fills its Node. So one step answers a
/// machine's failure with the taint and the replacements together.
package struct ControlCore: Sendable {
    private let anchor = Anchor()
    private(set) var configuration: ControlConfiguration
    var random: Random
    package internal(set) var state: ClusterState
    package internal(set) var isLeading = false
    /// The cache follows the Store, although this node does not lead.
    private var isStandby: Bool = false
    /// Everything that the Store holds is known.
    var isSynced = false

    /// Loaded objects that the controllers have not been told to look at yet.
    var unreviewed: [ObjectKey] = []

    var wall = WallTime(seconds: 0)
    private var wallReadAt: Instant?
    var tickets = TicketCounter()
    var queue = WorkQueue()
    var bursts: BurstQueue = BurstQueue()
    var roomWaiters: RoomWaiters = RoomWaiters()
    var retries: RetryQueue = RetryQueue()
    var writes: WritePacer
    package var hasUnsentWrites: Bool { writes.hasUnsent }
    var flights: [Ticket: Flight] = [:]
    /// Tickets in the order in which their writes time out; answered ones are passed over.
    var flightOrder: [Ticket] = []
    var flightCounts: [WorkItem: Int] = [:]
    /// Items that became dirty while their writes were under way.
    var blocked: Set<WorkItem> = []
    /// Items to look at again later, and refused ones in their pause.
    var deadlines = DeadlineQueue<WorkItem>()
    var refusals: [WorkItem: Refusals] = [:]
    /// The ends of ``Reconciliation/rest``.
    var rests: [WorkItem: Instant] = [:]
    var events = EventMemory()
    var eventNames = EventNames()
    /// The warning Events that this node has recorded, by their reason; for a metric.
    package internal(set) var warningCounts: [String: UInt64] = [:]
    var reports: ReportPacer
    var autoscaling = AutoscalerMemory()
    var signatures = SignatureMemory()
    var probes = ProbeMemory()
    /// When the reports that wait are looked at again: several together share one write of the log.
    private var reportsDue = Instant.zero
    var isOverBudget = false
    /// What is left of ``ControlConfiguration/workPerTurnMax``, and the instant that it is for.
    var budget: (left: Int, at: Instant)?
    /// The newest version of an object that a change has told.
    private(set) var seenRevision: UInt64 = 0
    /// When to send `.wake`. Kept, because the daemon asks after every step of any of its parts.
    package private(set) var deadline: Instant?

    /// How often in a row the writes of an item were refused, and with what words the last time.
    struct Refusals: Sendable {
        var count = 0
        var message = ""
    }

    /// A write under way.
    struct Flight: Sendable {
        var item: WorkItem
        var write: ObjectWrite
        var uid: String
        var event: EventDraft?
        var failureEvent: EventDraft?
        var deadline: Instant
    }

    package init(configuration: ControlConfiguration, random: Random) {
        self.configuration = configuration
        self.random = random
        writes = WritePacer(batchMax: configuration.writesPerWakeMax)
        state = ClusterState(isTolerationConfigured: configuration.defaultTolerationSeconds != nil)
        reports = Self.reports(configuration)
    }

    private static func reports(_ configuration: ControlConfiguration) -> ReportPacer {
        ReportPacer(
            perSecond: configuration.reportsPerSecondMax, burst: configuration.reportsBurstMax)
    }

    package mutating func step(
        _ input: ControlInput, at now: Instant, into out: inout Outbox<ControlEffect>
    ) {
        if case .wallTime(let time) = input { return onWallTime(time, at: now) }
        state.now = now
        take(input, at: now, into: &out)
        deadline = earliestDeadline
    }

    private mutating func take(
        _ input: ControlInput, at now: Instant, into out: inout Outbox<ControlEffect>
    ) {
        switch input {
        case .standby: onStandby()
        case .started: onStarted(now)
        case .loaded(let objects): onLoaded(objects)
        case .synced: onSynced()
        case .stopped: onStopped()
        case .wallTime(let time): onWallTime(time, at: now)
        case .changed(let changes): onChanged(changes)
        case .peerStatus(let name, let status, let since): onPeerStatus(name.text, status, since)
        case .contact(let name, let instant): onContact(name.text, instant)
        case .soleVoter(let voter): onSoleVoter(voter)
        case .authorities(let certificates): onAuthorities(certificates)
        case .finished(let ticket, let result): onFinished(ticket, result, now, &out)
        case .measured(let usage): onMeasured(usage)
        case .signed(let ticket, let answer): onSigned(ticket, answer)
        case .probed(let ticket, let refusal): onProbed(ticket, refusal, now)
        case .warning(let key, let reason, let message): warn(key, reason, message, now)
        case .wake:
            budget = nil
            writes.beginBatch()
        }
        defer {
            state.forgetFreshDocuments()
            autoscaling.forgetSelectors()
        }
        guard isSynced else { return }
        expireFlights(now, &out)
        while let item = deadlines.popDue(at: now) { enqueue(item) }
        takeReports(now)
        work(now, &out)
    }

    /// Controllers compute their timers from the wall clock, so after a step all do that again.
    private mutating func onWallTime(_ time: WallTime, at now: Instant) {
        let step: Span = wallReadAt.map { (time - wall) - (now - $0) } ?? .zero
        (wall, wallReadAt) = (time, now)
        guard abs(step.seconds) > 2, isSynced else { return }
        var timers: DeadlineQueue<WorkItem> = exchange(&deadlines, with: DeadlineQueue())
        while let due = timers.deadline, let item = timers.popDue(at: due) {
            deadlines.schedule(item, at: refusals[item] == nil ? now : due)
        }
        deadline = earliestDeadline
    }

    private var earliestDeadline: Instant? {
        guard isSynced else { return nil }
        if isOverBudget || writes.hasUnsent { return .zero }
        let flight = flightOrder.first.flatMap { flights[$0]?.deadline }
        let report = reports.deadline.map { max($0, reportsDue) }
        return [deadlines.deadline, flight, report].lazy.compactMap { $0 }.min()
    }

    private mutating func takeReports(_ now: Instant) {
        // A slow log must not be given more than it takes.
        guard reportsDue <= now, !writes.hasUnsent, let item = reports.popDue(at: now)
        else { return }
        reportsDue = now + .milliseconds(100)
        enqueue(item)
        while let item = reports.popDue(at: now) { enqueue(item) }
    }

    /// Every namespace's ConfigMap tells the new ones, and every token's Secret.
    private mutating func onAuthorities(_ certificates: String) {
        guard certificates != configuration.authorityPEM else { return }
        configuration.authorityPEM = certificates
        guard isSynced else { return }
        for key in state.keys(.namespaces) { enqueue(WorkItem(.serviceAccount, key)) }
        for secret in state.records(.secrets) where AccountTokenController.isOfAccount(secret) {
            enqueue(WorkItem(.accountTokens, secret.key))
        }
    }

    private mutating func onStandby() {
        onStopped()
        isStandby = true
    }

    private mutating func onStarted(_ now: Instant) {
        if isStandby { unreviewed = state.resources.flatMap(state.keys) } else { onStopped() }
        isStandby = false
        isLeading = true
        state.beginLeading(at: now)
    }

    private mutating func onLoaded(_ objects: [(ObjectKey, StoredObject)]) {
        guard isLeading || isStandby else { return }
        for (key, object) in objects { _ = state.apply(key, object) }
        if isLeading { unreviewed += objects.map(\.0) }
    }

    private mutating func onSynced() {
        guard isLeading else { return }
        isSynced = true
        _ = state.reviewMassFailure()
        reviewLoaded()
        // The scheduler would name every pending Pod again for each running one.
        schedule(state.parkedPods)
        for controller in [ControllerName.bootstrap, .nodeAddresses] {
            enqueue(WorkItem(controller, ClusterState.wholeCluster))
        }
        for name in state.nodeNamesInUse { enqueue(WorkItem(.podGarbage, .node(name))) }
        for name in state.machines.keys.sorted() {
            enqueue(WorkItem(.nodeLifecycle, .node(name)))
        }
    }

    /// Marks what the next loaded objects concern. All of a large cluster in one step would hold up
    /// the API.
    mutating func reviewLoaded() {
        let count: Int = min(unreviewed.count, configuration.reviewsPerTurnMax)
        for record in unreviewed.suffix(count).compactMap(state.record) {
            let change = ObjectChange(key: record.key, old: nil, new: record)
            for controller in ControllerName.allCases where controller != .scheduler {
                for key in controller.implementation.keys(affectedBy: change, in: state) {
                    enqueue(WorkItem(controller, key))
                }
            }
        }
        unreviewed.removeLast(count)
        if unreviewed.isEmpty { unreviewed = [] }
    }

    private mutating func onStopped() {
        unreviewed = []
        isLeading = false
        isStandby = false
        isSynced = false
        state.reset()
        queue = WorkQueue()
        bursts = BurstQueue()
        roomWaiters = RoomWaiters()
        retries = RetryQueue()
        flights = [:]
        flightOrder = []
        writes = WritePacer(batchMax: configuration.writesPerWakeMax)
        flightCounts = [:]
        blocked = []
        deadlines = DeadlineQueue()
        refusals = [:]
        rests = [:]
        events = EventMemory()
        reports = Self.reports(configuration)
        autoscaling = AutoscalerMemory()
        signatures = SignatureMemory()
        probes = ProbeMemory()
        isOverBudget = false
        seenRevision = 0
    }

    private mutating func onChanged(_ changes: [(ObjectKey, StoredObject?)]) {
        guard isLeading || isStandby else { return }
        for (key, object) in changes {
            let change = object.map { state.apply(key, $0) } ?? state.remove(key)
            guard let change else { continue }
            seenRevision = max(seenRevision, change.new?.resourceVersion ?? 0)
            if isSynced { markDirty(change) } else if isLeading { unreviewed.append(key) }
        }
    }

    private mutating func onContact(_ name: String, _ instant: Instant) {
        state.setContact(name, instant)
        guard isSynced else { return }
        for controller in [ControllerName.nodeLifecycle, .podGarbage, .detach, .connectionResets] {
            enqueue(WorkItem(controller, .node(name)))
        }
        for key in state.leases(heldOnNode: name) { enqueue(WorkItem(.leaseRelease, key)) }
    }

    /// Whether Pods of that machine are being deleted from here, and it may not know yet.
    package func isDeletingPods(of machine: MachineName) -> Bool {
        state.pods(onNode: machine.text).contains { state.isDeletionUnderWay(uid: $0.uid) }
    }

    private mutating func onPeerStatus(
        _ name: String, _ status: ControlInput.PeerStatus, _ since: Instant
    ) {
        guard state.setMachine(name, status, since: since), isSynced else { return }
        for node in [name] + state.reviewMassFailure() { review(node: node) }
    }

    private mutating func onSoleVoter(_ voter: SoleVoter?) {
        guard exchange(&state.failover.soleVoter, with: voter) != voter, isSynced else { return }
        for key in state.failover.classified.sorted() { enqueue(WorkItem(.mobility, key)) }
    }

    private mutating func review(node name: String) {
        enqueue(WorkItem(.nodeLifecycle, .node(name)))
        enqueue(WorkItem(.detach, .node(name)))
        enqueue(WorkItem(.connectionResets, .node(name)))
        enqueue(WorkItem(.bootstrap, ClusterState.wholeCluster))
        if state.isMachineAlive(name) {
            enqueue(WorkItem(.nodeLeases, NodeLeaseController.lease(name)))
        }
        // What runs there counts differently now, for its Services above all.
        for pod in state.pods(onNode: name) {
            if let record = state.record(pod.key) {
                markDirty(ObjectChange(key: pod.key, old: record, new: record))
            }
        }
        schedule(state.parkedPods)
    }

    mutating func enqueue(_ item: WorkItem) {
        if item.controller == .scheduler { state.unpark(item.key) }
        if flightCounts[item] != nil {
            blocked.insert(item)
        } else {
            queue.insert(item)
        }
    }
}

extension ObjectKey {
    static func node(_ name: String) -> ObjectKey { ObjectKey(.nodes, name: name) }
}

extension ClusterState {
    /// The key of controllers that look at all objects of a type together.
    static let wholeCluster = ObjectKey(.nodes, name: "")
}
