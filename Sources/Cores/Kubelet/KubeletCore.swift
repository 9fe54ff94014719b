package import Base
import JSON
import Objects

/// The kubelet of one machine: it makes the containers of the Pods bound to its Node be there,
/// and tells the API how they are.
///
/// Each Pod is a ``PodLifecycle`` of its own; this value routes inputs to them, numbers their
/// requests, holds them within ``KubeletLimits``, and keeps the Node, the Events and the list of
/// what the runtime holds.
///
/// Invariants:
/// 1. No Pod is admitted before the first list of the runtime, so that nothing runs twice.
/// 2. Nothing found in the runtime is ended as an orphan before the Pods of its source are known.
/// 3. Each UID has at most one lifecycle, each key at most one that is in the API.
package struct KubeletCore: Sendable {
    private let anchor = Anchor()
    private(set) var configuration: KubeletConfiguration
    var random: Random
    var tickets = TicketCounter()
    var wall = WallTime(seconds: 0)
    var fences: FenceTrack
    var restart = RestartNotice()
    var tiers = CgroupTiers()
    var sources = PodSources(documents: [:], services: [:])

    var pods: [String: PodLifecycle] = [:]
    /// The UIDs of ``pods``, sorted: the order of every walk over them.
    var order: [String] = []
    /// Which UID the API has under a key now.
    var uids: [ObjectKey: String] = [:]
    /// Pods told before the first list.
    var waitingPods: [ObjectKey: JSON] = [:]
    var knowsPods = false
    var recalled: RecalledPods = RecalledPods()
    var wakeAt: [String: Instant] = [:]
    /// The UIDs of Pods that wish for other resources than they have.
    var resizing: Set<String> = []
    /// By the UID of a critical Pod, those that end so that it can start.
    var makingRoom: [String: [String]] = [:]
    var userRanges = UserRanges()
    var devices: DeviceManager = DeviceManager()

    var operations: [Ticket: PendingOperation] = [:]
    var queue = OperationQueue()
    var startLimit: StartLimit
    var writes: [Ticket: PendingWrite] = [:]
    var statics = StaticPods()
    var usage = UsageTrack()
    var images = ImageTrack()
    var imageAccess = ImageAccess()
    var warmer: ImageWarmer
    var tokenRequests: [Ticket: (uid: String, request: TokenRequest)] = [:]

    private var wallReadAt: Instant?
    var relist = RelistState()
    var node: NodeReporter
    var reclaimer: VolumeReclaimer
    var csi: CSIVolumeManager = CSIVolumeManager()
    var rotation: LogRotation
    var events: EventRecorder
    private var eventNames = EventNames()
    package internal(set) var terminations = TerminationCounts()
    /// Set once the machine is about to be switched off.
    var shutdown: Shutdown?
    /// A Pod came, went or changed its stage since the needs were last told.
    var areNeedsStale = true
    /// A wish for other resources is new, or what the machine has left for them.
    var areResizesStale = true
    var observed: (documents: [ObjectKey], namespaces: [String]) = ([], [])
    var hasAnnouncedStart = false
    var hasAnnouncedReady = false
    var hasAnnouncedCordon = false
    /// Nil until the Node was told of any.
    var announcedPressures: [Pressure]?
    /// When to send `.wake`. Kept, because the daemon asks after every step of any of its parts.
    package private(set) var deadline: Instant?

    struct PendingOperation: Sendable {
        var uid: String
        var operation: PodOperation
        /// Of a pull.
        var image: String?
    }

    enum PendingWrite: Sendable {
        case status(uid: String)
        case deletion(uid: String)
        case mirror(ObjectKey)
    }

    package init(configuration: KubeletConfiguration, random: Random) {
        self.configuration = configuration
        self.random = random
        fences = FenceTrack(configuration)
        startLimit = StartLimit(configuration.limits)
        node = NodeReporter(configuration)
        reclaimer = VolumeReclaimer(configuration)
        rotation = LogRotation(configuration.limits)
        events = EventRecorder(configuration)
        warmer = ImageWarmer(configuration.limits)
        if !warmer.isEnabled { node.annotations[Node.warmImageSpaceAnnotation] = JSON.null }
        deadline = earliestDeadline
    }

    var limits: KubeletLimits { configuration.limits }

    package mutating func step(
        _ input: KubeletInput, at now: Instant, into out: inout Outbox<KubeletEffect>
    ) {
        switch input {
        case .wallTime(let time): guard onWallTime(time, now, &out) else { return }
        case .machine(let facts): onMachine(facts)
        case .nodeWarning(let reason, let text): recordOnNode(reason, text, isWarning: true, now)
        case .hostProblem(let problem): node.hostProblem = problem
        case .architectures(let all): onArchitectures(all)
        case .settings(let settings): sources.follow(settings)
        case .nodeAnnotation(let name, let value):
            node.annotations[name] = value.map(JSON.string) ?? .null
        case .runtimeReady(let isReady, let message):
            onRuntimeReady(isReady, message, now, &out)
        case .contact(let contact, let tenure):
            guard onContact(contact, tenure: tenure, now, &out) else { return }
        case .leases(let report): guard onLeases(report, now, &out) else { return }
        case .stopping: onStopping(now, &out)
        case .onTrial(let isOnTrial):
            restart.isOnTrial = isOnTrial
            followRestartNotice()
        case .daemonStalled: startLimit.noteStall(at: now)
        case .shutdown(let grace, let criticalGrace): onShutdown(grace, criticalGrace, now)
        case .podsChanged(let changes): onPodsChanged(changes, now, &out)
        case .podsRecalled(let pods): recalled.waiting = pods
        case .staticPods(let source, let manifests):
            onStaticPods(source, manifests, now, &out)
        case .documentsChanged(let changes): onDocumentsChanged(changes, now, &out)
        case .servicesChanged(let namespace, let services):
            sources.setServices(services, in: namespace)
            for uid in order where pods[uid]?.needs.serviceNamespaces.contains(namespace) == true {
                withPod(uid, now, &out) { $0.advance(&$1) }
            }
        case .serviceChanged(let key, let json): sources.services[key.namespace]?[key.name] = json
        case .endingNamespaces(let names): sources.endingNamespaces = names
        case .volumesChanged(let changes):
            reclaimer.onVolumesChanged(changes)
            if configuration.fencing.hasWatchdog { fences.watchdog.onVolumesChanged(changes) }
        case .nodeChanged(let json):
            node.onNodeChanged(json)
            followRestartNotice()
            // A mirror belongs to its Node, so it waits for it.
            statics.isStale = true
            csi.invalidate()
        case .csiMountsFound(let points): csi.onMountsFound(points)
        case .pluginSockets(let sockets):
            csi.onSockets(sockets)
            areNeedsStale = true
        case .devicePlugin(let resource, let plugin): onDevicePlugin(resource, plugin, now, &out)
        case .finished(let ticket, let result): onFinished(ticket, result, now, &out)
        case .written(let ticket, let result): onWritten(ticket, result, now, &out)
        case .token(let ticket, let result): onToken(ticket, result, now, &out)
        case .containerExited(let id): onContainerExited(id, now, &out)
        case .wake: onWake(now, &out)
        }
        settle(now, &out)
        deadline = earliestDeadline
    }

    private var earliestDeadline: Instant? {
        var earliest: Instant?
        // Computed after every step, so without an array and without a look-up.
        func consider(_ instant: Instant?) {
            if let instant, instant < earliest ?? .distantFuture { earliest = instant }
        }
        for instant in wakeAt.values { consider(instant) }
        consider(relist.deadline)
        consider(relist.unhealthyAt)
        consider(nodeDeadline)
        consider(statics.deadline)
        consider(usageDeadline)
        consider(imagesDeadline)
        consider(warmer.deadline)
        consider(reclaimerDeadline)
        consider(rotation.deadline)
        consider(shutdownDeadline)
        consider(restart.deadline)
        consider(tiers.deadline)
        consider(csi.deadline)
        return earliest
    }

    var nodeDeadline: Instant?
    var reclaimerDeadline: Instant?

    // MARK: Inputs that concern the machine

    private mutating func onMachine(_ facts: MachineFacts) {
        node.machine = facts
        startLimit.fit(to: facts)
        configuration.resolver = facts.resolver ?? configuration.resolver
        configuration.hostsFile = facts.hostsFile ?? configuration.hostsFile
        areResizesStale = true
    }

    private mutating func onDevicePlugin(
        _ resource: String, _ plugin: DevicePlugin?, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        guard devices.plugins[resource] != plugin else { return }
        devices.plugins[resource] = plugin
        node.devicePlugins = devices.plugins
        for uid in order where pods[uid].map({ NodeFit.request(resource, $0.pod) > 0 }) == true {
            withPod(uid, now, &out) { pod, turn in
                pod.sandbox.retry.hasten()
                pod.onSourcesChanged(&turn)
            }
        }
    }

    /// Returns whether the clock was stepped. Tokens may then have expired or not be valid yet.
    private mutating func onWallTime(
        _ time: WallTime, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        let step: Span = wallReadAt.map { (time - wall) - (now - $0) } ?? .zero
        (wall, wallReadAt) = (time, now)
        guard abs(step.seconds) > 10 else { return false }
        for uid in order { pods[uid]?.volumes.tokenRenewals = [:] }
        for uid in order where pods[uid]?.hasStartedEarlier == true {
            withPod(uid, now, &out) { $0.noteActiveDeadline($1) }
        }
        advanceAll(now, &out)
        return true
    }

    private mutating func onRuntimeReady(
        _ isReady: Bool, _ message: String, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        let cameBack = isReady && !node.isRuntimeReady
        node.isRuntimeReady = isReady
        node.runtimeMessage = message
        if cameBack { relist.nextAt = now }
        if isReady, message.isEmpty { advanceAll(now, &out) }
    }

    private mutating func onDocumentsChanged(
        _ changes: [(ObjectKey, JSON?)], _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        var changed: Set<ObjectKey> = []
        var renewing: Set<ObjectKey> = []
        for (key, json) in changes {
            if let known = sources.documents[key], Self.outdatesTokens(key, known, json) {
                renewing.insert(key)
            }
            sources.documents[key] = .some(json)
            changed.insert(key)
            if key.resource == .csiNodes { csi.invalidate() }
            if key == warmImageListKey { onWarmImageList(json) }
            if !warmer.wanted.isEmpty { warmer.isStale = true }
        }
        for uid in order {
            guard let pod = pods[uid], pod.needs.documents.contains(where: changed.contains)
            else { continue }
            if pod.needs.documents.contains(where: renewing.contains) {
                // One that is on its way may be outdated too.
                tokenRequests = tokenRequests.filter { $0.value.uid != uid }
                pods[uid]?.volumes.tokensAsked = []
                pods[uid]?.volumes.tokenRenewals = [:]
                pods[uid]?.volumes.tokenRetry.hasten()
            }
            withPod(uid, now, &out) { $0.onSourcesChanged(&$1) }
        }
    }

    /// The keys for tokens change with the authorities, and a recreated account has another UID.
    private static func outdatesTokens(_ key: ObjectKey, _ old: JSON?, _ new: JSON?) -> Bool {
        guard key.resource == .serviceAccounts else {
            return key.name == authoritiesName && old?["data"] != new?["data"]
        }
        return new != nil && old?["metadata"]?["uid"] != new?["metadata"]?["uid"]
    }

    /// The ConfigMap of each namespace that says whom its Pods trust.
    private static let authoritiesName = "kube-root-ca.crt"

    private mutating func onToken(
        _ ticket: Ticket, _ result: Result<ServiceAccountToken, StatusError>, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        guard let (uid, request) = tokenRequests.removeValue(forKey: ticket) else { return }
        withPod(uid, now, &out) { pod, turn in
            switch result {
            case .success(let token): pod.onToken(request, token, &turn)
            case .failure(let error):
                pod.warnOfMount(
                    "kube-api-access", "failed to fetch token: \(error.message)", &turn)
                pod.onToken(request, nil, &turn)
            }
        }
    }

    private mutating func onWake(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        if fences.problem != nil { fences.invalidate() }
        for uid in order where wakeAt[uid].map({ $0 <= now }) == true {
            withPod(uid, now, &out) { $0.advance(&$1) }
        }
    }

    mutating func advanceAll(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        for uid in order { withPod(uid, now, &out) { $0.advance(&$1) } }
    }

    // MARK: After every input

    private mutating func settle(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        admitRecalled(now, &out)
        settleStatics(now, &out)
        if areResizesStale { updateTiers() }
        tiers.advance(now, &tickets, into: &out)
        settleResizes(now, &out)
        settleRoom(now, &out)
        advanceCSI(now, &out)
        advanceShutdown(now, &out)
        observeNeeds(&out)
        advanceRelist(now, &out)
        advanceUsage(now, &out)
        advanceImages(now, &out)
        advanceWarmer(now, &out)
        node.advance(now: now, wall: wall, &tickets, into: &out)
        reclaimer.advance(now, &tickets, into: &out)
        if rotation.isDue(now) {
            let running = rotation.running ?? runningLogs
            rotation.running = running
            rotation.advance(now, running, &tickets, into: &out)
        }
        announce(now)
        events.flush(&tickets, into: &out)
        nodeDeadline = node.deadline(after: now)
        reclaimerDeadline = reclaimer.deadline(after: now)
        // Before anything starts that is to be guarded.
        advanceFencing(now, &out)
        queue.start(limits, sandboxesMax: startLimit.count) { [recalled] in
            out.append(.runtime($0, recalled.apply(to: $1)))
        }
    }

    private mutating func observeNeeds(_ out: inout Outbox<KubeletEffect>) {
        guard areNeedsStale else { return }
        areNeedsStale = false
        var documents: Set<ObjectKey> = csi.registry.hasSockets ? [csiNodeKey] : []
        if warmer.isEnabled { documents.formUnion([warmImageListKey] + warmer.secrets) }
        var namespaces: Set<String> = []
        for uid in order {
            guard let pod = pods[uid], pod.isInAPI, pod.stage == .active else { continue }
            documents.formUnion(pod.needs.documents)
            namespaces.formUnion(pod.needs.serviceNamespaces)
        }
        guard documents.count != observed.documents.count
            || namespaces.count != observed.namespaces.count
            || !observed.documents.allSatisfy(documents.contains)
            || !observed.namespaces.allSatisfy(namespaces.contains)
        else { return }
        // What is no longer watched would grow stale.
        for key in observed.documents where !documents.contains(key) {
            sources.documents[key] = nil
        }
        for namespace in observed.namespaces where !namespaces.contains(namespace) {
            sources.services[namespace] = nil
        }
        observed = (documents.sorted(), namespaces.sorted())
        out.append(
            .observe(documents: observed.documents, serviceNamespaces: observed.namespaces))
    }

    /// The Events of the Node that `kubectl describe node` shows.
    private mutating func announce(_ now: Instant) {
        guard !node.uid.isEmpty, node.machine != nil else { return }
        let name = configuration.nodeName
        if !hasAnnouncedStart {
            hasAnnouncedStart = true
            recordOnNode("Starting", "Starting kubelet.", now)
            if node.hasRebooted, let machine = node.machine {
                recordOnNode(
                    "Rebooted", "Node \(name) has been rebooted, boot id: \(machine.bootID)",
                    isWarning: true, now)
            }
        }
        announcePressures(now)
        if node.isCordoned != hasAnnouncedCordon {
            hasAnnouncedCordon = node.isCordoned
            recordState(node.isCordoned ? "NodeNotSchedulable" : "NodeSchedulable", now)
        }
        guard node.isReady != hasAnnouncedReady else { return }
        hasAnnouncedReady = node.isReady
        recordState(node.isReady ? "NodeReady" : "NodeNotReady", now)
    }

    private mutating func announcePressures(_ now: Instant) {
        let told = announcedPressures
        guard node.pressures != told else { return }
        announcedPressures = node.pressures
        for pressure in Pressure.allCases {
            let isPressed = node.pressures.contains(pressure)
            guard told?.contains(pressure) != isPressed else { continue }
            let reason = pressure.words(isPressed: isPressed).reason
            recordState("Node" + reason.dropFirstBytes("Kubelet".utf8.count), now)
        }
    }

    private mutating func recordState(_ state: String, _ now: Instant) {
        let name = configuration.nodeName
        recordOnNode(state, "Node \(name) status is now: \(state)", now)
    }

    mutating func recordOnNode(
        _ reason: String, _ message: String, isWarning: Bool = false, _ now: Instant
    ) {
        let name = configuration.nodeName
        let subject = EventRecorder.Subject(
            kind: "Node", namespace: "", name: name, uid: name)
        let event = PodEvent(
            isWarning: isWarning, reason: reason, message: message, fieldPath: nil)
        events.record(event, on: subject, now: now, wall: wall, name: eventName())
    }

    mutating func eventName() -> String { eventNames.next(wall, &random) }
}
