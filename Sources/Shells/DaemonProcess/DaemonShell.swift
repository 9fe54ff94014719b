import APIServer
import Backups
import Base
import Ceph
import ContainerRuntime
import Daemon
import Disk
import Gossip
import HTTP
import HostNetwork
import HostSystem
import Identity
import Images
import Kubelet
import Liveness
import Logging
import Monitoring
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import NodeConfiguration
import NodeMetrics
import Objects
import PKI
import PeerTransport
import Raft
import Rollouts
import Services
import Store

/// Runs one machine's ``DaemonCore``: what happens goes in as inputs, what the core wants comes
/// out as effects and is performed. It decides nothing.
///
/// An actor on a NIO event loop, the state loop. No method that touches the core suspends, so a
/// step is never interleaved.
actor DaemonShell {
    nonisolated let eventLoop: any EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor {
        eventLoop.executor.asUnownedSerialExecutor()
    }
    nonisolated let logger: Logger

    var core: DaemonCore
    nonisolated let liveness: LivenessShell
    let log: LogDirectory
    let runtime: RuntimeClient
    nonisolated let listLog: ProblemLog
    nonisolated let viewFile: ViewFile
    nonisolated let viewLog: ProblemLog
    /// On a worker: the keys that it has asked a server to certify.
    var uncertified: NewKeys?
    /// No interface has the node's address any more, as after a new DHCP lease.
    var hasLostAddress: Bool = false
    nonisolated let isWorker: Bool
    let network: MachineNetwork
    var pathProblems: [HostProblem] = []
    let arp: ARPResponder
    let jobs = JobQueue()
    nonisolated let webhooks = WebhookClient()
    nonisolated let frontProxy = FrontProxy()
    let peersFile: PeersFile
    /// What the DNS server answers from, on a thread of its own.
    let zone: NIOLockedValueBox<DNSZone>
    nonisolated let dns: NodeDNS
    /// The outgoing links of the feed; all others are the liveness shell's.
    var links: PeerLinks?
    var front: APIFront?
    /// Writes the audit log; nil when there is none.
    var auditor: Auditor?
    var streams: ContainerStreams?
    nonisolated let configuration: MachineConfiguration
    nonisolated let trust: MachineTrust
    nonisolated let identityDirectory: IdentityDirectory
    /// What the identity file holds.
    var identity: IdentityDirectory.Contents {
        didSet { certificates.withLockedValue { $0 = PublicCertificates(identity) } }
    }
    nonisolated let certificates: NIOLockedValueBox<PublicCertificates>
    var keyRotation: StorageKeyRotation
    let vaultKey: GossipIdentity
    /// The authorities' private keys by their ids, once the Store has told them.
    var secrets: [String: AuthoritySecrets] = [:]
    var identityTickets = TicketCounter()
    var identityAnswers: [Ticket: @Sendable (isolated DaemonShell, StatusError?) -> Void] = [:]
    var isRemoved = false
    let runtimeMeter: NIOLockedValueBox<RuntimeMeter> = NIOLockedValueBox(RuntimeMeter())
    var gossipHistory: GossipHistory = GossipHistory()
    var gossipWatchCount: Int = 0
    var forecastCount: Int = 0
    lazy var replicatedStorage: StorageAgent = StorageAgent(configuration, logger) {
        await self.daemonView
    }
    lazy var snapshots: BackupWatch = BackupWatch(
        configuration, backupHost, clusterID: identity.clusterID)
    lazy var backups: BackupAgent = BackupAgent(configuration, backupHost)
    lazy var workerVolumes: WorkerVolumeService = WorkerVolumeService(configuration, backupHost)
    lazy var images: ImageService = ImageService(imageHost)
    lazy var inspector: Inspector = Inspector(monitorHost)
    lazy var alerts: AlertAgent = AlertAgent(monitorHost)
    lazy var rollouts: RolloutAgent = RolloutAgent(rolloutHost)
    lazy var nodeAgent: NodeAgent = NodeAgent(rolloutHost)
    /// The writes of ``rollouts``, which bypass the API.
    var transactions: [Ticket: CheckedContinuation<StoreAnswer, Never>] = [:]
    nonisolated let meter = RequestMeter()
    /// What the API's threads evaluate requests with; nil before the daemon's first step.
    nonisolated let view: NIOLockedValueBox<RequestView?>
    var exchanges: [Ticket: ClientExchange] = [:]
    var waitingReads: WaitingReads<APIInput>
    /// Watches that have begun. They are many and last long, so nothing of their requests is kept.
    var watches: [Ticket: HTTPExchange] = [:]
    var onLeft: (@Sendable () -> Void)?
    var onPodsEnded: (@Sendable () -> Void)?
    /// Another machine that has this machine's name, and had it first.
    var nameConflict: GossipMember?
    /// Told that this machine must end.
    var onExpelled: (@Sendable () -> Void)?

    private var outbox = Outbox<DaemonEffect>()
    /// Inputs of this turn of the loop; one step takes them all.
    private var inbox: [DaemonInput] = []
    private var clock: TurnClock?
    /// What this turn wants of the liveness core.
    var requests: [LivenessRequest] = []
    /// What other threads hand in.
    private nonisolated let mail = NIOLockedValueBox<[Mail]>([])
    /// What the watches are told in this turn.
    var watchPieces = WatchPieces()
    /// Nil unless the daemon was started by a benchmark: store calls bypass the API.
    var calls: CallTable?
    private var wallClock: WallClockSampler = WallClockSampler()
    private var publishedView: UInt64?
    private var signalledView: UInt64 = 0

    /// A client's request that is not answered yet, with what a stream needs of it.
    struct ClientExchange {
        var request: HTTPRequest
        var credential: Credential
        /// Whom other machines are told; found out when a stream goes to one.
        var user = UserInfo.anonymous
        var exchange: HTTPExchange
        /// What the audit log holds of the request, if anything.
        var audit: AuditTrail?
    }

    /// What this machine proves itself with.
    struct Identity {
        let directory: IdentityDirectory
        let contents: IdentityDirectory.Contents
        let vaultKey: GossipIdentity
        let trust: MachineTrust
    }

    init(
        configuration: MachineConfiguration, identity: Identity, core: DaemonCore,
        liveness: LivenessShell, log: LogDirectory, runtime: RuntimeClient,
        view: NIOLockedValueBox<RequestView?>, network: MachineNetwork, eventLoop: any EventLoop,
        logger: Logger
    ) {
        self.view = view
        self.configuration = configuration
        self.identity = identity.contents
        certificates = NIOLockedValueBox(PublicCertificates(identity.contents))
        keyRotation = StorageKeyRotation(
            keyCount: identity.contents.storageKeys?.entries.count ?? 0)
        identityDirectory = identity.directory
        vaultKey = identity.vaultKey
        trust = identity.trust
        self.core = core
        self.liveness = liveness
        self.log = log
        self.runtime = runtime
        self.network = network
        arp = ARPResponder(logger: logger)
        peersFile = PeersFile(dataDirectory: configuration.dataDirectory)
        zone = NIOLockedValueBox(core.services.zone)
        dns = NodeDNS(configuration: configuration, zone: zone, logger: logger)
        waitingReads = WaitingReads(countMax: core.configuration.limits.waitingReadsMax)
        self.eventLoop = eventLoop
        self.logger = logger
        listLog = ProblemLog(logger)
        viewLog = ProblemLog(logger)
        viewFile = ViewFile(
            dataDirectory: configuration.dataDirectory, of: configuration.name,
            key: identity.vaultKey)
        isWorker = core.configuration.isWorker
    }

    /// Connects the parts that need the shell to exist before they do.
    func attach(
        front: APIFront, streams: ContainerStreams, auditor: Auditor?,
        pacer: NIOLoopBound<TurnPacer>
    ) {
        clock = TurnClock(pacer.value, on: eventLoop) {
            self.assumeIsolated { $0.turn() }
        } onDeadline: {
            self.assumeIsolated { $0.receive(.wake) }
        }
        self.auditor = auditor
        publishView()
        links = PeerLinks(eventLoop: eventLoop, trust: trust)
        self.front = front
        self.streams = streams
        onTrustChanged()
        clock?.requestTurn()
    }

    nonisolated var asStateLoop: LivenessShell.StateLoop {
        LivenessShell.StateLoop { [self] in
            eventLoop.execute { self.assumeIsolated { $0.clock?.requestTurn() } }
        } call: { [self] frame, sender, channel in
            deliver([.call(frame, sender, channel)])
        }
    }

    /// What another thread hands in.
    enum Mail: Sendable {
        case input(DaemonInput)
        case request(APIInput)
        /// A request that awaits a barrier.
        case read(APIInput)
        /// An encoded ``StoreCall``.
        case call([UInt8], MachineName, any Channel)
    }

    /// Hands an input in from any thread.
    nonisolated func deliver(_ input: DaemonInput) {
        if eventLoop.inEventLoop {
            assumeIsolated { $0.receive(input) }
        } else {
            deliver([.input(input)])
        }
    }

    /// Hands something in from another thread. The loop is woken once for all that waits.
    nonisolated func deliver(_ letters: [Mail]) {
        let isFirst = mail.withLockedValue { mail in
            defer { mail += letters }
            return mail.isEmpty
        }
        if isFirst { eventLoop.execute { self.assumeIsolated { $0.takeMail() } } }
    }

    private func takeMail() {
        let letters = mail.withLockedValue { mail in
            defer { mail = [] }
            return mail
        }
        for letter in letters {
            switch letter {
            case .input(let input): receive(input)
            case .request(let input): accept(input)
            case .read(let input): if !waitingReads.add(input) { accept(input) }
            case .call(let frame, let sender, let channel): accept(frame, from: sender, on: channel)
            }
        }
        if let barrier = waitingReads.close() { receive(barrier) }
    }

    /// Takes an input on the loop. What arrives in one turn of the loop is stepped together when
    /// the sockets have been read, and its effects are performed in order.
    func receive(_ input: DaemonInput) {
        inbox.append(input)
        clock?.requestTurn()
    }

    private func turn() {
        // In this order, a delay that counts from `now` is no shorter on the wall clock.
        let wall: WallTime = .now
        let now = Instant.now
        if wallClock.sample(wall, at: now) { core.step(.wallTime(wall), at: now, into: &outbox) }
        let (news, hasMore): ([LivenessNews], Bool) = liveness.takeNews()
        let inputs: [DaemonInput] = news.map(DaemonInput.liveness) + inbox
        inbox.removeAll(keepingCapacity: true)
        core.answer(inputs, at: now, into: &outbox)
        performEffects()
        core.settle(at: now, into: &outbox)
        performEffects()
        if !isWorker, exchange(&signalledView, with: core.viewVersion) != signalledView {
            replicatedStorage.wakeup.signal()
            backups.wakeup.signal()
            images.keeper.wakeup.signal()
            alerts.wakeup.signal()
            rollouts.wakeup.signal()
        }
        if hasMore { clock?.requestTurn() }
        clock?.endTurn(from: now, deadline: core.deadline)
    }

    private func performEffects() {
        // Before any effect: whoever is told of a write must find it.
        if core.view.number != publishedView { publishView() }
        var effects = outbox.take()
        for effect in effects { perform(effect) }
        outbox.recycle(&effects)
        if !requests.isEmpty { liveness.post(exchange(&requests, with: [])) }
        watchPieces.send()
        links?.flush()
        calls?.flush()
    }

    private func publishView() {
        let newest = core.view
        publishedView = newest.number
        view.withLockedValue { $0 = newest }
    }

    private func accept(_ frame: [UInt8], from sender: MachineName, on channel: any Channel) {
        guard let (call, number) = try? StoreCallCodec.decodeCall(frame),
            let ticket = calls?.begin(number, on: channel)
        else { return liveness.reject("a raw store call", from: sender, on: channel) }
        receive(.call(ticket, call))
    }

    var peers: [NodePeer] {
        core.liveContacts.map {
            NodePeer($0.name, host: $0.host, port: Int($0.port), isWorker: $0.isWorker)
        }
    }

    var isLeader: Bool { liveness.status.raft?.role == .leader }

    /// A copy, to read from.
    nonisolated var sealer: DatagramSealer { liveness.sealer.withLockedValue { $0 } }

    /// For routes that a worker does not serve.
    var server: ServerCore {
        get throws(StatusError) {
            guard let server = core.server else { throw .needsServer }
            return server
        }
    }

    func acceptStoreCalls() { calls = CallTable() }

    /// Calls back when this machine must end because the cluster has removed it, or because its
    /// name is another's; at once if that is known already.
    func whenExpelled(_ act: @escaping @Sendable () -> Void) {
        onExpelled = act
        if isRemoved || nameConflict != nil { act() }
    }

    /// Says goodbye to the mesh and returns when that is out, or when the time is over.
    func leave(within timeout: TimeAmount) async {
        await wait(within: timeout) { isOut in
            onLeft = isOut
            receive(.leave)
        }
    }

    /// Ends all Pods, as the machine is about to be switched off.
    /// - Parameter criticalGrace: what is kept of the time for the critical ones.
    func endPods(within grace: Span, criticalGrace: Span) async {
        // The kubelet kills what does not end, which takes a moment.
        let limit = TimeAmount.nanoseconds((grace + .seconds(5)).nanoseconds)
        await wait(within: limit) { haveEnded in
            onPodsEnded = haveEnded
            receive(.kubelet(.shutdown(grace: grace, criticalGrace: criticalGrace)))
        }
    }

    /// Returns when what was begun has called back, or when the time is over.
    private func wait(
        within timeout: TimeAmount, for begin: (@escaping @Sendable () -> Void) -> Void
    ) async {
        await withCheckedContinuation { continuation in
            let promise = eventLoop.makePromise(of: Void.self)
            promise.futureResult.whenComplete { _ in continuation.resume() }
            let deadline = eventLoop.scheduleTask(in: timeout) { promise.succeed() }
            begin {
                deadline.cancel()
                promise.succeed()
            }
        }
    }
}
