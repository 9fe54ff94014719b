import APIServer
import Base
import JSON
import Kubelet
import Objects
import Store

/// What the kubelet wants to be told of besides its Pods and its Node.
struct ObservedDocuments: Sendable {
    var documents: Set<ObjectKey> = []
    var serviceNamespaces: Set<String> = []
    /// The first list of Pods was handed over, so that orphans can be told from Pods.
    var hasStarted = false
    /// By node.
    var architectures: [String: String] = [:]
}

extension DaemonCore {
    mutating func perform(
        _ effect: KubeletEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .runtime(let ticket, let request): out.append(.runtime(ticket, request))
        case .write(let ticket, let write):
            // A leader that was removed would put its Node back before the others bar it. Its
            // kubelet may wait for the answer: nothing of it counts any more.
            guard !isRemoved else { return }
            accept(.kubelet(ticket, write), at: now, into: &out)
        case .observe(let documents, let namespaces):
            observe(documents, namespaces, at: now)
        case .requestToken(let ticket, let request):
            requestPodToken(ticket, request, at: now, into: &out)
        case .configureNetwork(let ticket, let podCIDR):
            out.append(.configureNetwork(ticket, podCIDR: podCIDR))
        case .podsEnded: out.append(.podsEnded)
        case .guardPods(let pods): out.append(.guardPods(pods))
        case .guardMounts(let mounts): out.append(.guardMounts(mounts))
        case .mayStop: sayGoodbye(at: now)
        case .podFenced(let pod): out.append(.podFenced(pod))
        case .mark(let text): out.append(.mark(text))
        }
    }

    // MARK: The kubelet's view

    /// Hands over everything at once: at the start, and when the Store was replaced.
    mutating func restartKubeletView(at now: Instant) {
        let name = configuration.name.text
        observed.hasStarted = true
        var pods = boundPods.map { ($0, $1 as JSON?) }
        let present = Set(pods.map(\.0))
        for key in kubelet.podKeys where !present.contains(key) { pods.append((key, nil)) }
        stepKubelet(.podsChanged(pods), at: now)
        let volumes = objects(in: .resource(group: "", resource: "persistentvolumes"))
        stepKubelet(.volumesChanged(volumes.map { ($0, $1) }), at: now)
        let node = ObjectKey(.nodes, name: name)
        stepKubelet(.nodeChanged(object(node)), at: now)
        observed.architectures = [:]
        for (key, json) in objects(in: .resource(group: "", resource: "nodes")) {
            observed.architectures[key.name] = Node(json).architecture
        }
        stepKubelet(.architectures(Set(observed.architectures.values)), at: now)
        let documents = observed.documents.sorted()
        stepKubelet(.documentsChanged(documents.map { ($0, object($0)) }), at: now)
        tellServices(of: observed.serviceNamespaces.sorted(), at: now)
        restartPolicies()
    }

    mutating func tellKubelet(_ objects: [(ObjectKey, JSON?)], at now: Instant) {
        guard observed.hasStarted else { return }
        let name = configuration.name.text
        var pods: [(ObjectKey, JSON?)] = []
        var documents: [(ObjectKey, JSON?)] = []
        var volumes: [(ObjectKey, JSON?)] = []
        // A Pod may be bound and deleted in one batch, before the kubelet has heard of it.
        var bound: Set<ObjectKey> = []
        for (key, json) in objects {
            if key.resource == .persistentVolumes { volumes.append((key, json)) }
            switch key.resource {
            case .pods:
                if let json, Pod(json).nodeName == name {
                    pods.append((key, json))
                    bound.insert(key)
                } else if json == nil, kubelet.hasPod(key) || bound.contains(key) {
                    pods.append((key, nil))
                }
            case .nodes:
                if key.name == name { stepKubelet(.nodeChanged(json), at: now) }
                let architecture: String? = json.flatMap { Node($0).architecture }
                guard observed.architectures[key.name] != architecture else { break }
                observed.architectures[key.name] = architecture
                stepKubelet(.architectures(Set(observed.architectures.values)), at: now)
            case .services:
                if observed.serviceNamespaces.contains(key.namespace) {
                    stepKubelet(.serviceChanged(key, json), at: now)
                }
            default:
                if observed.documents.contains(key) { documents.append((key, json)) }
            }
        }
        if !volumes.isEmpty { stepKubelet(.volumesChanged(volumes), at: now) }
        if !pods.isEmpty { stepKubelet(.podsChanged(pods), at: now) }
        if !documents.isEmpty { stepKubelet(.documentsChanged(documents), at: now) }
    }

    private mutating func observe(
        _ documents: [ObjectKey], _ namespaces: [String], at now: Instant
    ) {
        let fresh = documents.filter { !observed.documents.contains($0) }
        let freshNamespaces = namespaces.filter { !observed.serviceNamespaces.contains($0) }
        observed.documents = Set(documents)
        observed.serviceNamespaces = Set(namespaces)
        if !fresh.isEmpty {
            stepKubelet(.documentsChanged(fresh.map { ($0, object($0)) }), at: now)
        }
        tellServices(of: freshNamespaces, at: now)
    }

    func object(_ key: ObjectKey) -> JSON? {
        store.snapshot[storeKey(key)].flatMap(Self.object)
    }

    private mutating func tellServices(of namespaces: [String], at now: Instant) {
        for namespace in namespaces {
            let range = KeyRange.namespace(group: "", resource: "services", namespace: namespace)
            let services = objects(in: range).map(\.1)
            stepKubelet(.servicesChanged(namespace: namespace, services), at: now)
        }
    }

    /// The Pods of this machine. Most of a large cluster are others', and to parse them all would
    /// take a second.
    var boundPods: [(ObjectKey, JSON)] {
        var pods: [(ObjectKey, JSON)] = []
        store.snapshot.forEach(in: .resource(group: "", resource: "pods")) { key, document in
            if ownMention.isFound(in: document.bytes), let key = objectKey(key),
                let json = Self.object(document), Pod(json).nodeName == configuration.name.text
            {
                pods.append((key, json))
            }
            return true
        }
        return pods
    }

    func storeKey(_ key: ObjectKey) -> Key {
        Key(
            group: key.resource.group, resource: key.resource.plural, namespace: key.namespace,
            name: key.name)
    }

    // MARK: Tokens

    /// A token for a Pod is issued on the machine that the Pod is bound to, by the same rules as
    /// one that a client asks for.
    private mutating func requestPodToken(
        _ ticket: Ticket, _ request: TokenRequest, at now: Instant,
        into out: inout Outbox<DaemonEffect>
    ) {
        let audiences: JSON = request.audience.isEmpty ? [] : [.string(request.audience)]
        let body: JSON = [
            "apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest",
            "spec": [
                "audiences": audiences,
                "expirationSeconds": .integer(request.expirationSeconds),
                "boundObjectRef": [
                    "apiVersion": "v1", "kind": "Pod", "name": .string(request.podName),
                    "uid": .string(request.podUID),
                ],
            ],
        ]
        let path =
            "/api/v1/namespaces/\(request.namespace)/serviceaccounts/"
            + "\(request.serviceAccount)/token"
        let post = APIRequest(
            .post, path, contentType: "application/json", body: body.bytes,
            credential: .user(.machine(configuration.name.text)))
        switch api.handle(post, snapshot: store.snapshot, at: wallTime) {
        case .issueToken(let issue): out.append(.issuePodToken(ticket, issue))
        case .respond(let response):
            let message = (try? JSON(parsing: response.body))?["message"]?.string
            let error = StatusError(.notFound, message ?? "failed to issue a ServiceAccount token")
            stepKubelet(.token(ticket, .failure(error)), at: now)
        case .commit, .watch, .stream, .proxy, .usage, .metrics, .openIDKeys, .gossip,
            .failover, .ask:
            let error = StatusError(.internalError, "failed to issue a ServiceAccount token")
            stepKubelet(.token(ticket, .failure(error)), at: now)
        }
    }
}
