import APIResources
import APIServer
import Base
import Control
import Daemon
import Gossip
import Identity
import JSON
import Kubelet
import Liveness
import Objects
import PodRoutes
import Raft
import Services
import Store
import Testing
import Wire

/// A cluster of one machine, whose disk answers when the test lets it.
struct OneMachine {
    private var cores: BothCores
    var core: DaemonCore { cores.state }
    var raft: RaftCore { cores.raft }
    var now = Instant.zero
    /// What the disk was asked for and has not answered.
    private(set) var unanswered: [RaftPersistence] = []
    /// Commands that went to another machine, which leads.
    private(set) var forwarded: [(origin: RaftOrigin, command: [UInt8])] = []
    private(set) var responses: [Ticket: APIResponse] = [:]
    private(set) var watchBytes: [Ticket: [[UInt8]]] = [:]
    private(set) var endedWatches: Set<Ticket> = []
    /// Of the last heartbeat that it sent.
    private var round: UInt64 = 0
    /// The barriers that are over: 200, or the code of their refusal.
    private(set) var barriers: [Ticket: Int] = [:]
    /// What requests about identities were refused for.
    private(set) var identityRefusals: [Ticket: StatusError] = [:]
    /// Requests for the shell that have got a seat.
    private(set) var seated: [Ticket] = []
    private var proxy: ServiceProxy?
    var proxyRules: ProxyRules? { proxy?.rules }
    private(set) var areRulesProvisional: Bool?
    private(set) var policyRules: [PolicyRules] = []
    private var policyCompiler = PolicyCompiler()
    private(set) var rehearsalRules: RehearsalRules?
    private(set) var routes: [PodRoute]?
    private(set) var renewals: [IdentityBook.RenewalReason] = []
    /// Questions to webhooks, each with the number of the write that waits for the answer.
    private(set) var webhookCalls: [(number: Ticket, call: WebhookCall)] = []
    /// Questions to servers that extend the API.
    private(set) var probes: [(ticket: Ticket, probe: ExtensionProbe)] = []
    /// Where requests went that others answer.
    private(set) var streams: [Ticket: StreamTarget] = [:]
    private(set) var auditAnnotations: [Ticket: [AuditAnnotation]] = [:]
    private(set) var holdsVirtualAddress = false
    private(set) var announced: [IPv4Address] = []
    /// What it has sent to workers.
    var feed: [ServerMessage] = []
    private(set) var workerTokens: [TokenIssue] = []
    /// Whether the disk answers at once.
    var isDiskAnswering = true
    /// Whether the runtime responds to the kubelet's first requests, with nothing in it.
    private var isRuntimeUp = false
    /// Whether scans are done at once.
    var isScanning = true
    /// Scans that were begun and are not done, oldest first.
    private(set) var scans: [(ticket: Ticket, scan: Scan)] = []
    private var tickets = TicketCounter()

    /// A machine that leads and has a namespace `default`, or one that has just started.
    ///
    /// - Parameter store: what an earlier life of the machine has left.
    init(
        isLeading: Bool = true, store: StoreCore = StoreCore(),
        change: (inout DaemonConfiguration) -> Void = { _ in }
    ) throws {
        let name = try #require(MachineName("machine-1"))
        let network = try #require(IPv4Network("10.96.0.0/16"))
        let pods = try #require(IPv4Network("10.244.0.0/16"))
        var configuration = DaemonConfiguration(
            name: name, address: "192.0.2.1", apiPort: 6443, meshPort: 7946, raftPort: 7947,
            votersWanted: 1, epoch: store.appliedIndex + 1, certificate: nil,
            gossip: GossipConfiguration(), raft: RaftConfiguration(name: name),
            api: APIConfiguration(serviceNetwork: network),
            control: ControlConfiguration(
                clusterCIDR: pods, serviceCIDR: network, authorityPEM: "authority"),
            kubelet: KubeletConfiguration(nodeName: name.text, addresses: ["192.0.2.1"]),
            proxy: ServiceProxy.Configuration(clusterCIDR: pods, serviceCIDR: network),
            clusterDomain: "cluster.local")
        change(&configuration)
        let isNew = store.appliedIndex == 0
        let records = isNew ? RaftRestoredState.bootstrapRecords(voter: name) : []
        let snapshot = RaftSnapshotMetadata(
            index: store.appliedIndex, term: 1, membership: RaftMembership(voters: [name]))
        cores = BothCores(
            configuration,
            try RaftRestoredState.replay(records: records, snapshot: isNew ? nil : snapshot), store,
            wallTime: WallTime(seconds: 1_700_000_000))
        give(.start(seeds: []))
        guard isLeading else { return }
        for _ in 0..<400
        where raft.role != .leader || core.store.snapshot[Self.defaultNamespace] == nil {
            wake(after: .milliseconds(20))
        }
        try #require(core.store.snapshot[Self.defaultNamespace] != nil)
        // The default objects use up the controllers' turn, and a test needs a fresh one.
        for _ in 0..<100 where core.deadline == .zero { wake(after: .zero) }
        for _ in 0..<3 { wake(after: .milliseconds(1)) }
    }

    private static let defaultNamespace = Key(group: "", resource: "namespaces", name: "default")

    /// Starts the daemon again from a snapshot, as one of three voters, without the others.
    mutating func restartAlone(holding store: StoreCore) throws {
        let voters = try ["machine-1", "machine-2", "machine-3"].map {
            try #require(MachineName($0))
        }
        let snapshot = RaftSnapshotMetadata(
            index: store.appliedIndex, term: 1, membership: RaftMembership(voters: voters))
        cores = BothCores(
            core.configuration,
            RaftRestoredState(hardState: RaftHardState(term: 1), snapshot: snapshot, entries: []),
            store, seed: 2, now: now, wallTime: WallTime(seconds: 1_700_000_000))
        (proxy, areRulesProvisional) = (nil, nil)
        give(.start(seeds: []))
    }

    /// Starts the daemon again as one of three voters, and lets it lead in term 2.
    ///
    /// - Returns: who voted for it.
    mutating func restartAndWinElection() throws -> MachineName {
        try restartAlone(holding: core.store)
        let other = try #require(MachineName("machine-2"))
        for _ in 0..<100 where raft.role == .follower { wake(after: .milliseconds(100)) }
        give(.raft(from: other, .preVoteResponse(term: 2, isGranted: true)))
        give(.raft(from: other, .voteResponse(term: 2, isGranted: true)))
        try #require(raft.role == .leader)
        return other
    }

    /// Learns by the mesh where another machine is; nothing is sent to one before.
    mutating func meet(_ other: MachineName) {
        let address = PeerAddress(ip: "192.0.2.2", port: 7946)
        let record = GossipMember(
            name: other, address: address, incarnation: 1,
            tags: ["api": "6443", "raft": "7947", "r": "1"])
        let message = GossipDatagram(.gossip, rumors: [.member(record)])
        give(.datagram(from: other, address: address, payload: GossipCodec.encode(message)))
    }

    /// Another voter answers the newest round of heartbeats.
    mutating func answerHeartbeat(from voter: MachineName) {
        give(.raft(from: voter, .heartbeatResponse(term: raft.term, round: round)))
    }

    mutating func give(_ input: DaemonInput) { give([input], []) }

    mutating func give(_ input: LivenessInput) { give([], [input]) }

    private mutating func give(_ inputs: [DaemonInput], _ forLiveness: [LivenessInput]) {
        var (inputs, forLiveness) = (inputs, forLiveness)
        while !inputs.isEmpty || !forLiveness.isEmpty {
            cores.step(liveness: exchange(&forLiveness, with: []), at: now)
            for input in exchange(&inputs, with: []) { cores.step(state: [input], at: now) }
            for effect in cores.livenessEffects.take() { forLiveness += perform(effect) }
            for effect in cores.stateEffects.take() {
                switch effect {
                case .sendFeed(_, _, let frame):
                    feed += (try? FeedCodec.decodeServerMessage(frame.bytes)).map { [$0] } ?? []
                case .respond(let ticket, let response): responses[ticket] = response
                case .barrierPassed(let ticket, let error): barriers[ticket] = error?.code ?? 200
                case .watchBytes(let tickets, let bytes):
                    for ticket in tickets { watchBytes[ticket, default: []] += [bytes] }
                case .scan(let ticket, let scan):
                    scans.append((ticket, scan))
                    if isScanning { inputs.append(takeScan()) }
                case .holdVirtualAddress(let holds): holdsVirtualAddress = holds
                case .announceAddresses(let addresses): announced = addresses
                case .signForWorker(_, .token(let issue)): workerTokens.append(issue)
                case .seated(let ticket): seated.append(ticket)
                case .endWatch(let ticket): endedWatches.insert(ticket)
                case .identityAnswered(let ticket, let error): identityRefusals[ticket] = error
                case .setProxyRules(let newest, let isProvisional):
                    (proxy, areRulesProvisional) = (newest, isProvisional)
                case .setPolicyRules(let sources):
                    if policyCompiler.update(to: sources) || policyRules.isEmpty {
                        policyRules.append(policyCompiler.rules)
                    }
                case .setRehearsalRules(let rules): rehearsalRules = rules
                case .setRoutes(let newest): routes = newest
                case .renewCertificates(let reason): renewals.append(reason)
                case .callWebhook(let number, let call): webhookCalls.append((number, call))
                case .probeExtension(let ticket, let probe): probes.append((ticket, probe))
                case .annotateAudit(let ticket, let all): auditAnnotations[ticket] = all
                case .openStream(let ticket, let target): streams[ticket] = target
                case .runtime(let ticket, let request) where isRuntimeUp:
                    inputs += Self.response(to: request).map { .kubelet(.finished(ticket, $0)) }
                default: break
                }
            }
        }
    }

    private mutating func perform(_ effect: LivenessEffect) -> [LivenessInput] {
        switch effect {
        case .persist(let persist):
            unanswered.append(persist.persistence)
            if isDiskAnswering { return takeAnswers() }
        case .sendRaft(_, _, .forwardProposal(let origin, let command), _):
            forwarded.append((origin, command))
        case .sendRaft(_, _, .heartbeat(_, _, let newest, _), _): round = newest
        default: break
        }
        return []
    }

    /// Lets the kubelet list an empty runtime.
    mutating func startRuntime() {
        isRuntimeUp = true
        give(.kubelet(.runtimeReady(true, message: "")))
    }

    private static func response(
        to request: RuntimeRequest
    ) -> [Result<RuntimeResponse, RuntimeError>] {
        switch request {
        case .listState: [.success(.state(RuntimeState()))]
        case .readTail: [.failure(RuntimeError(.notFound, ""))]
        default: []
        }
    }

    /// The disk has everything now.
    mutating func answerDisk() {
        isDiskAnswering = true
        for input in takeAnswers() { give(input) }
    }

    private mutating func takeAnswers() -> [LivenessInput] {
        defer { unanswered = [] }
        return unanswered.map { .disk(.persisted(upTo: $0)) }
    }

    /// The oldest scan is done.
    mutating func finishScan() { give(takeScan()) }

    private mutating func takeScan() -> DaemonInput {
        let (ticket, scan) = scans.removeFirst()
        switch scan.evaluate() {
        case .response(let response):
            responses[ticket] = response
            return .scanned(ticket, nil)
        case .result(let result): return .scanned(ticket, result)
        }
    }

    mutating func wake(after span: Span) {
        now = now + span
        give([.wake], [.wake])
    }

    /// Sends a request; of an administrator, unless a user is named.
    @discardableResult
    mutating func request(
        _ method: APIRequest.Method, _ path: String, query: String = "", body: String = "",
        contentType: String = "application/json", isUpgrade: Bool = false, as name: String? = nil
    ) -> Ticket {
        let ticket = tickets.next()
        var user = UserInfo.system("kubernetes-admin")
        user.groups.append("system:masters")
        if let name { user = UserInfo(name: name, groups: [UserInfo.authenticated]) }
        give(
            .request(
                ticket,
                APIRequest(
                    method, path, query: query, contentType: contentType,
                    body: Array(body.utf8), credential: .user(user), isUpgrade: isUpgrade)))
        return ticket
    }

    /// What a watch was shown, as `TYPE name`, without the ConfigMap that every namespace has.
    func events(of ticket: Ticket) throws -> [String] {
        let bytes = (watchBytes[ticket] ?? []).flatMap { $0 }
        return try bytes.split(separator: UInt8(ascii: "\n")).map { line in
            let event = try JSON(parsing: Array(line))
            let name = event["object"]?["metadata"]?["name"]?.string ?? ""
            return "\(event["type"]?.string ?? "") \(name)"
        }.filter { !$0.hasSuffix("kube-root-ca.crt") }
    }

    static func configMap(_ name: String, filling: Int = 0) -> String {
        let text = String(repeating: "x", count: filling)
        return #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"\#(name)"},"#
            + #""data":{"text":"\#(text)"}}"#
    }
}
