import APISchema
import APIServer
import Base
import JSON
import Kubelet
import Liveness
import Objects
import Store
import StoreViews

/// What the kubelet wants to be told of besides its Pods and its Node.
struct ObservedDocuments: Sendable {
    var documents: Set<ObjectKey> = []
    var serviceNamespaces: Set<String> = []
    /// The first list of Pods was handed over, so that orphans can be told from Pods.
    var hasStarted = false
    var endingNamespaces: Set<String> = []
    /// By node.
    var architectures: [String: String] = [:]
}

extension NodeRole {
    mutating func perform(
        _ effect: KubeletEffect, at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        switch effect {
        case .runtime(let ticket, let request): out.append(.runtime(ticket, request))
        case .write(let ticket, let write):
            // A leader that was removed would put its Node back before the others bar it. Its
            // kubelet may wait for the answer: nothing of it counts any more.
            guard !node.isRemoved else { return }
            // The kubelet repeats a confirmation until it sees it.
            if let revision = Mobility.revision(confirmedBy: write),
                !mayConfirmFencing(ofRevision: revision)
            {
                return
            }
            accept(.kubelet(ticket, write), at: now, into: &out)
        case .observe(let documents, let namespaces):
            node.observe(documents, namespaces, at: now)
        case .requestToken(let ticket, let request):
            requestToken(ticket, request, at: now, into: &out)
        case .configureNetwork(let ticket, let podCIDR):
            out.append(.configureNetwork(ticket, podCIDR: podCIDR))
        case .podsEnded: out.append(.podsEnded)
        case .guardOrders(let kind, let orders): node.requests.append(.guardOrders(kind, orders))
        case .mayStop: sayGoodbye(at: now)
        case .podFenced(let pod): out.append(.podFenced(pod))
        case .mark(let text): out.append(.mark(text))
        }
    }
}

extension NodeCore {
    /// Hands over everything at once: at the start, and when the Store was replaced.
    mutating func restartKubeletView(at now: Instant) {
        let name = configuration.name.text
        observed.hasStarted = true
        stepKubelet(.settings(ClusterSettings(object(ClusterSettings.key) ?? [:])), at: now)
        observed.endingNamespaces = []
        stepKubelet(.endingNamespaces([]), at: now)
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
            case .namespaces: noteNamespace(key.name, json, at: now)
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

    private mutating func noteNamespace(_ name: String, _ json: JSON?, at now: Instant) {
        let isEnding: Bool = ObjectMeta(json?["metadata"] ?? [:]).deletionTimestamp != nil
        guard isEnding != observed.endingNamespaces.contains(name) else { return }
        observed.endingNamespaces.formSymmetricDifference([name])
        stepKubelet(.endingNamespaces(observed.endingNamespaces), at: now)
    }

    mutating func observe(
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
        sharedPart(key, localSnapshot[key]?.parseObject())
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
        localSnapshot.forEach(in: .resource(group: "", resource: "pods")) { key, document in
            if ownMention.isFound(in: document.bytes), let key = objectKey(key),
                let json = document.parseObject(), Pod(json).nodeName == configuration.name.text
            {
                pods.append((key, json))
            }
            return true
        }
        return pods
    }
}
