import APIResources
import APIServer
import Base
import Control
import Daemon
import Gossip
import Identity
import JSON
import Kubelet
import Objects
import Store

/// Fills a Store and the container runtimes of a world that has not started, with the real API,
/// controllers and kubelets but without Raft and gossip: to replicate every write of 50,000 Pods
/// to 500 nodes would take hours. Events are dropped, as they would have expired.
struct PreparedCluster {
    private(set) var store: StoreCore = StoreCore()
    private let world: World
    private let configuration: DaemonConfiguration
    private var api: APICore
    private var random: Random
    private var sequence: UInt64 = 0

    private static let wall: WallTime = VirtualClock.epoch + .minutes(-10)
    /// How long a kubelet gets to report its Node and start its Pods.
    private static let kubeletTime: Span = .seconds(2)
    private static let resources: [String: Resource] = Dictionary(
        ResourceRegistry.builtIn.definitions.map {
            ("\($0.resource.group)/\($0.resource.plural)", $0.resource)
        }, uniquingKeysWith: { first, _ in first })

    /// A cluster whose Nodes are Ready.
    init(_ world: World) {
        self.world = world
        random = Random(seed: world.random.next())
        configuration = world.configuration(of: world.machines[0])
        api = APICore(configuration: configuration.api, random: Random(seed: random.next()))
        _ = commit([], world.firstDocuments(of: world.machines.map(\.name)))
        // Nodes register, get their Pod addresses, and then report Ready.
        for _ in 0..<2 {
            runKubelets()
            runControllers()
        }
    }

    mutating func create(_ resource: Resource, _ objects: [JSON]) throws(SimulationFailure) {
        for object in objects {
            if case .failure(let error) = perform(.create(resource, object), by: Self.user).result {
                throw SimulationFailure(.liveness, "the API rejects \(resource): \(error.message)")
            }
        }
    }

    /// The rows of the assignment table, as a leader would have published them.
    var rows: [AssignmentEntry] {
        var publisher: AssignmentPublisher = AssignmentPublisher()
        for resource in [Resource.services, .endpointSlices, .pods] {
            forEach(in: Self.range(of: resource)) { key, object in
                _ = publisher.update(key, object.json, revision: 0)
            }
        }
        return publisher.entries(revision: store.revision.number)
    }

    // MARK: Controllers

    private static let user: UserInfo = .system("kube-controller-manager")

    /// Runs a new leader's controllers until they write nothing more.
    mutating func runControllers() {
        var control: ControlCore = ControlCore(
            configuration: configuration.control, random: Random(seed: random.next()))
        var out: Outbox<ControlEffect> = Outbox()
        func step(_ input: ControlInput) { control.step(input, at: .zero, into: &out) }
        step(.wallTime(Self.wall))
        if let keyring = IdentityBook(store.snapshot).keyring {
            step(.authorities(keyring.trustedPEM))
        }
        step(.started)
        for node in world.machines { step(.peerStatus(node.name, .alive, since: .zero)) }
        forEach(in: .everything) { step(.loaded([($0, $1)])) }
        step(.synced)
        while !out.isEmpty || control.deadline == .zero {
            var changed: [(ObjectKey, StoredObject?)] = []
            var finished: [ControlInput] = []
            for case .write(let ticket, let write, _) in out.take() {
                let (result, changes) = perform(write, by: Self.user)
                changed += changes.compactMap { change in
                    Self.key(change.key).map { ($0, change.document.flatMap(Self.stored)) }
                }
                finished.append(.finished(ticket, result))
            }
            for input in [.changed(changed)] + finished + [.wake] { step(input) }
        }
    }

    // MARK: Kubelets

    /// Runs each node's kubelet for a moment, one after the other.
    mutating func runKubelets() {
        var pods: [String: [ObjectKey]] = [:]
        forEach(in: Self.range(of: .pods)) { key, object in
            if let node = Pod(object.json).nodeName { pods[node, default: []].append(key) }
        }
        for node in world.machines { runKubelet(of: node, pods: pods[node.name.text] ?? []) }
    }

    private mutating func runKubelet(of node: VirtualMachine, pods: [ObjectKey]) {
        var kubelet: KubeletCore = KubeletCore(
            configuration: world.configuration(of: node).kubelet,
            random: Random(seed: random.next()))
        var inputs: [KubeletInput] = [
            .wallTime(Self.wall), .machine(World.facts), .runtimeReady(true, message: ""),
            .endlessContact, .volumesChanged([]),
            .nodeChanged(object(ObjectKey(.nodes, name: node.name.text))),
            .podsChanged(pods.map { ($0, object($0)) }),
        ]
        var writes: [KubeletEffect] = []
        var out: Outbox<KubeletEffect> = Outbox()
        var now: Instant = .zero
        while now < .zero + Self.kubeletTime {
            for input in inputs { kubelet.step(input, at: now, into: &out) }
            inputs = []
            for effect in out.take() {
                if case .write = effect {
                    writes.append(effect)
                } else {
                    inputs += perform(effect, on: node)
                }
            }
            guard inputs.isEmpty else { continue }
            // Writes wait until the runtime is done, so that few of a Pod's states are written.
            for write in writes { inputs += perform(write, on: node) }
            writes = []
            guard inputs.isEmpty else { continue }
            now = max(now + .milliseconds(1), kubelet.deadline ?? .distantFuture)
            inputs = [.wake]
        }
    }

    private mutating func perform(
        _ effect: KubeletEffect, on node: VirtualMachine
    ) -> [KubeletInput] {
        switch effect {
        case .runtime(let ticket, let request):
            let result = node.runtime.perform(request, at: Self.wall, world.plan.runtime, &random)
            return [.finished(ticket, result)]
        case .write(let ticket, let write):
            let worker: WorkerProfile? = node.isWorker ? WorkerProfile(address: node.address) : nil
            let (result, changes) = perform(write, by: .machine(node.name.text), worker: worker)
            let news: [KubeletInput] = changes.compactMap { Self.key($0.key) }
                .filter { $0.resource == .nodes }.map { .nodeChanged(object($0)) }
            return news + [.written(ticket, result)]
        case .observe(let documents, let namespaces):
            return [.documentsChanged(documents.map { ($0, object($0)) })]
                + namespaces.map { .servicesChanged(namespace: $0, services(in: $0)) }
        case .requestToken(let ticket, let request):
            let expiry: WallTime = Self.wall + .seconds(request.expirationSeconds)
            return [.token(ticket, .success(ServiceAccountToken(text: "token", expiresAt: expiry)))]
        case .configureNetwork(let ticket, let podCIDR):
            node.runtime.podCIDR = IPv4Network(podCIDR)
            return [.finished(ticket, .success(.done))]
        case .guardOrders(_, let orders): return KubeletInput.endlessLeases(for: orders)
        case .podsEnded, .mayStop, .podFenced, .mark: return []
        }
    }

    // MARK: The Store

    private mutating func perform(
        _ write: ObjectWrite, by user: UserInfo, worker: WorkerProfile? = nil
    ) -> (result: WriteResult, changes: [Change]) {
        if case .create(.events, let event) = write { return (.success(event), []) }
        switch api.handle(write, by: user, worker: worker, snapshot: store.snapshot, at: Self.wall)
        {
        case .done(let result): return (result, [])
        case .commit(let proposal):
            let changes: [Change] = commit(proposal.preconditions, proposal.operations)
            return (proposal.response.result(at: store.revision), changes)
        case .ask: preconditionFailure("a prepared cluster has no webhooks")
        }
    }

    private mutating func commit(
        _ preconditions: [Precondition], _ operations: [Operation]
    ) -> [Change] {
        sequence += 1
        let id: CommandID = CommandID(origin: configuration.name, epoch: 0, sequence: sequence)
        let former: Revision = store.revision
        let applied: Applied = store.apply(
            Transaction(id: id, preconditions: preconditions, operations: operations).encode(),
            index: sequence)
        precondition(applied.result == .committed(store.revision), "\(applied.result)")
        api.follow(applied.changes, from: former, to: store.revision)
        return applied.changes
    }

    private func forEach(in range: KeyRange, _ body: (ObjectKey, StoredObject) -> Void) {
        store.snapshot.forEach(in: range) { key, document in
            if let key = Self.key(key), let object = Self.stored(document) { body(key, object) }
            return true
        }
    }

    private func services(in namespace: String) -> [JSON] {
        store.snapshot.list(.namespace(group: "", resource: "services", namespace: namespace))
            .compactMap { Self.stored($0.document)?.json }
    }

    private func object(_ key: ObjectKey) -> JSON? {
        let place: Key = Key(
            group: key.resource.group, resource: key.resource.plural, namespace: key.namespace,
            name: key.name)
        return store.snapshot[place].flatMap(Self.stored)?.json
    }

    private static func range(of resource: Resource) -> KeyRange {
        .resource(group: resource.group, resource: resource.plural)
    }

    private static func key(_ key: Key) -> ObjectKey? {
        resources["\(key.group)/\(key.resource)"].map {
            ObjectKey($0, namespace: key.namespace, name: key.name)
        }
    }

    private static func stored(_ document: Document) -> StoredObject? {
        StoredObject(text: document.bytes, resourceVersion: document.modRevision.number)
    }
}
