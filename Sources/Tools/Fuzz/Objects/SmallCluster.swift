import APIResources
import APIServer
import Base
import Control
import Daemon
import JSON
import Kubelet
import Objects
import Simulator
import Store

/// The API, Store, controllers and kubelet of one machine, joined as the daemon joins them, but
/// without log and mesh: what one of them asks for is done a millisecond later.
struct SmallCluster: Sendable {
    private enum Turn: Sendable {
        case control(ControlInput)
        case kubelet(KubeletInput)
        case write(Ticket, ObjectWrite, isKubelet: Bool)
        case runtime(Ticket, RuntimeRequest)

        /// For the report of a cluster that does not rest.
        var text: String {
            let text =
                switch self {
                case .write(_, .create(let type, let json), _): "create \(type) \(json.text)"
                case .write(_, .patch(let key, let json, _), _): "patch \(key) \(json.text)"
                default: "\(self)"
                }
            return String(text.prefix(400))
        }
    }

    /// Between two rests; what a few requests cause takes some thousands.
    private static let turnsMax = 10_000
    /// Pods that controllers may make; more are refused as by a quota.
    private static let podsMax = 8
    private static let knobs = RuntimeKnobs()
    private static let resources = Dictionary(
        ResourceRegistry.builtIn.definitions.map {
            ("\($0.resource.group)/\($0.resource.plural)", $0.resource)
        }, uniquingKeysWith: { first, _ in first })

    private let name: MachineName
    private var server = SmallServer(seed: 2)
    private var control: ControlCore
    private var kubelet: KubeletCore
    private var publisher = AssignmentPublisher()
    private var runtime = VirtualRuntime(number: 1)
    private var random = Random(seed: 1)
    private var now = Instant.zero
    private var turns: [Turn] = []
    private var observed: (documents: [ObjectKey], namespaces: [String]) = ([], [])

    private var wall: WallTime { WallTime(seconds: 1_795_241_100) + (now - .zero) }

    /// A cluster that has come to rest, to be copied.
    static let ready: Self = {
        var cluster = Self()
        for _ in 0..<30 { _ = cluster.rest(after: .seconds(1)) }
        return cluster
    }()

    private init() {
        guard let name = MachineName("machine-1"), let pods = IPv4Network("10.244.0.0/16"),
            let services = IPv4Network("10.96.0.0/16")
        else { preconditionFailure("a name and two networks") }
        self.name = name
        var configuration = ControlConfiguration(
            clusterCIDR: pods, serviceCIDR: services, authorityPEM: "PEM")
        configuration.burstMax = Self.podsMax
        control = ControlCore(configuration: configuration, random: Random(seed: 3))
        kubelet = KubeletCore(
            configuration: KubeletConfiguration(nodeName: name.text, addresses: ["10.0.0.1"]),
            random: Random(seed: 4))
        let facts = MachineFacts(
            cpuMilli: 4_000, memoryBytes: 8 << 30, ephemeralStorageBytes: 100 << 30)
        turns = [
            .kubelet(.machine(facts)), .kubelet(.runtimeReady(true, message: "")),
            .kubelet(.endlessContact), .kubelet(.volumesChanged([])),
            .kubelet(.nodeChanged(nil)), .kubelet(.podsChanged([])),
        ]
        changeLeader()
    }

    /// Other controllers begin with what the Store holds.
    mutating func changeLeader() {
        let documents = server.store.snapshot.list(.everything, after: nil, limit: .max)
        let objects = documents.compactMap { key, document in
            objectKey(key).flatMap { key in stored(document).map { (key, $0) } }
        }
        turns += [
            .control(.started), .control(.peerStatus(name, .alive, since: .zero)),
            .control(.loaded(objects)),
            .control(.synced),
        ]
    }

    // MARK: Time

    /// Ends a container and lets time go by. Says what is wrong when the cluster does not rest.
    mutating func rest(after span: Span) -> String? {
        now = now + span
        if let container = runtime.containersInOrder.first(where: \.isLive) {
            runtime.end(container.state.id, exitCode: Int32(random.below(2)), wall)
            turns.append(.kubelet(.containerExited(id: container.state.id)))
        }
        return rest()
    }

    /// Performs what is asked for until nothing is, and nobody wants to be woken.
    mutating func rest() -> String? {
        var count = 0
        var last: [String] = []
        while count < Self.turnsMax {
            if (control.deadline ?? .distantFuture) <= now { turns.append(.control(.wake)) }
            if (kubelet.deadline ?? .distantFuture) <= now { turns.append(.kubelet(.wake)) }
            guard !turns.isEmpty else { return nil }
            let due = turns
            turns = []
            for turn in due { perform(turn) }
            count += due.count
            now = now + .milliseconds(1)
            if count >= Self.turnsMax - 100 { last += due.suffix(8).map(\.text) }
        }
        return "no rest after \(count) turns, the last:\n" + last.suffix(8).joined(separator: "\n")
    }

    private mutating func perform(_ turn: Turn) {
        switch turn {
        case .control(let input):
            var out = Outbox<ControlEffect>()
            control.step(.wallTime(wall), at: now, into: &out)
            control.step(input, at: now, into: &out)
            for effect in out.take() { perform(effect) }
        case .kubelet(let input):
            var out = Outbox<KubeletEffect>()
            kubelet.step(.wallTime(wall), at: now, into: &out)
            kubelet.step(input, at: now, into: &out)
            for effect in out.take() { perform(effect) }
        case .write(let ticket, let write, isKubelet: true):
            turns.append(.kubelet(.written(ticket, perform(write, by: .machine(name.text)))))
        case .write(let ticket, let write, isKubelet: false):
            let user = UserInfo.system("kube-controller-manager")
            turns.append(.control(.finished(ticket, perform(write, by: user))))
        case .runtime(let ticket, let request):
            let result = runtime.perform(request, at: wall, Self.knobs, &random)
            turns.append(.kubelet(.finished(ticket, result)))
        }
    }

    private mutating func perform(_ effect: ControlEffect) {
        switch effect {
        case .write(let ticket, let write, _):
            turns.append(.write(ticket, write, isKubelet: false))
        case .measure: turns.append(.control(.measured(measure())))
        case .sign(let ticket, _): turns.append(.control(.signed(ticket, .success("signed"))))
        case .probe(let ticket, _): turns.append(.control(.probed(ticket, refusal: "refused")))
        case .mark: break
        }
    }

    private mutating func perform(_ effect: KubeletEffect) {
        switch effect {
        case .runtime(let ticket, let request): turns.append(.runtime(ticket, request))
        case .write(let ticket, let write): turns.append(.write(ticket, write, isKubelet: true))
        case .observe(let documents, let namespaces):
            let fresh = documents.filter { !observed.documents.contains($0) }
            let freshNamespaces = namespaces.filter { !observed.namespaces.contains($0) }
            observed = (documents, namespaces)
            turns.append(.kubelet(.documentsChanged(fresh.map { ($0, document($0)) })))
            for namespace in freshNamespaces { tellServices(of: namespace) }
        case .requestToken(let ticket, let request):
            let token = ServiceAccountToken(
                text: "token", expiresAt: wall + .seconds(request.expirationSeconds))
            turns.append(.kubelet(.token(ticket, .success(token))))
        case .configureNetwork(let ticket, let podCIDR):
            runtime.podCIDR = IPv4Network(podCIDR)
            turns.append(.kubelet(.finished(ticket, .success(.done))))
        case .guardOrders(_, let orders):
            turns += KubeletInput.endlessLeases(for: orders).map { .kubelet($0) }
        case .podsEnded, .mayStop, .podFenced, .mark: break
        }
    }

    /// Containers use next to nothing, or much more than there is.
    private mutating func measure() -> PodUsage {
        var usage = PodUsage()
        for container in runtime.containersInOrder where container.isLive {
            let amount: Int64 = random.chance(0.5) ? 1 : 1 << 50
            let empty = PodUsage.Sample(time: wall, window: .seconds(30), containers: [:])
            usage.samples[container.podUID, default: empty].containers[container.state.name] =
                ResourceUsage(cpu: amount, memoryBytes: amount)
        }
        return usage
    }

    // MARK: Writes

    /// Whether the API took the request of an administrator.
    mutating func take(_ request: RequestSeries.Request) -> Bool {
        let parts = request.target.splitBytes(separator: "?", maxSplits: 1).map(String.init)
        let isPatch = request.method == .patch
        let request = APIRequest(
            request.method, parts.first ?? "", query: parts.count > 1 ? parts[1] : "",
            accept: "application/json",
            contentType: isPatch ? "application/merge-patch+json" : "application/json",
            body: request.body.bytes, credential: .user(RequestSamples.administrator))
        if case .refused = server.api.requirement(of: request) { return false }
        guard case .commit(let commit) = server.handle(request, at: wall),
            let revision = apply(commit)
        else { return false }
        return commit.response.finish(at: revision).code < 300
    }

    private mutating func perform(_ write: ObjectWrite, by user: UserInfo) -> WriteResult {
        let pods = KeyRange.resource(group: "", resource: "pods")
        if case .create(.pods, _) = write, server.store.snapshot.count(pods) >= Self.podsMax {
            return .failure(StatusError(.forbidden, "exceeded quota"))
        }
        switch server.api.handle(write, by: user, snapshot: server.store.snapshot, at: wall) {
        case .done(let result): return result
        case .commit(let commit):
            guard let revision = apply(commit) else {
                return .failure(StatusError(.tooManyRequests, "the Store did not take it"))
            }
            return commit.response.result(at: revision)
        case .ask:
            return .failure(StatusError(.internalError, "no webhook answers"))
        }
    }

    private mutating func apply(_ commit: Commit) -> Revision? {
        let applied = server.apply(commit)
        guard case .committed(let revision) = applied.result else { return nil }
        tell(applied.changes)
        return revision
    }

    // MARK: Changes

    private mutating func tell(_ changes: [Change]) {
        var objects: [(ObjectKey, StoredObject?)] = []
        for change in changes {
            guard let key = objectKey(change.key) else { continue }
            let object = change.document.flatMap(stored)
            _ = publisher.update(key, object?.json, revision: change.revision.number)
            objects.append((key, object))
            tellKubelet(key, object?.json)
        }
        turns.append(.control(.changed(objects)))
    }

    private mutating func tellKubelet(_ key: ObjectKey, _ json: JSON?) {
        switch key.resource {
        case .pods:
            guard json.map({ Pod($0).nodeName == name.text }) ?? kubelet.hasPod(key) else { return }
            turns.append(.kubelet(.podsChanged([(key, json)])))
        case .nodes:
            if key.name == name.text { turns.append(.kubelet(.nodeChanged(json))) }
        case .persistentVolumes: turns.append(.kubelet(.volumesChanged([(key, json)])))
        case .services:
            if observed.namespaces.contains(key.namespace) { tellServices(of: key.namespace) }
        default:
            guard observed.documents.contains(key) else { return }
            turns.append(.kubelet(.documentsChanged([(key, json)])))
        }
    }

    private mutating func tellServices(of namespace: String) {
        let range = KeyRange.namespace(group: "", resource: "services", namespace: namespace)
        let services = server.store.snapshot.list(range, after: nil, limit: .max).compactMap {
            stored($0.document)?.json
        }
        turns.append(.kubelet(.servicesChanged(namespace: namespace, services)))
    }

    private func objectKey(_ key: Key) -> ObjectKey? {
        (Self.resources["\(key.group)/\(key.resource)"] ?? customResource(key)).map {
            ObjectKey($0, namespace: key.namespace, name: key.name)
        }
    }

    private func customResource(_ key: Key) -> Resource? {
        let definition = ObjectKey(
            .customResourceDefinitions, name: "\(key.resource).\(key.group)")
        return document(definition).flatMap(CustomResource.init(definition:))?.stored
    }

    private func document(_ key: ObjectKey) -> JSON? {
        let resource = key.resource
        let place = Key(
            group: resource.group, resource: resource.plural, namespace: key.namespace,
            name: key.name)
        return server.store.snapshot[place].flatMap(stored)?.json
    }

    private func stored(_ document: Document) -> StoredObject? {
        StoredObject(text: document.bytes, resourceVersion: document.modRevision.number)
    }
}
