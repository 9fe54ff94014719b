import Base
import JSON
import Objects

/// A view of a Deployment, StatefulSet, DaemonSet, ReplicaSet, Job or CronJob.
struct Workload {
    let key: ObjectKey
    let metadata: ObjectMeta
    private let spec: JSON
    private let status: JSON

    init(_ resource: Resource, _ json: JSON) {
        metadata = ObjectMeta(json["metadata"] ?? [:])
        key = ObjectKey(resource, namespace: metadata.namespace, name: metadata.name)
        (spec, status) = (json["spec"] ?? [:], json["status"] ?? [:])
    }

    var createdAt: WallTime { metadata.creationTimestamp ?? WallTime(seconds: 0) }
    var isPaused: Bool { spec["paused"] == true || spec["suspend"] == true }
    var podLabels: [String: String] { spec[path: ["template", "metadata", "labels"]].stringMap }
    /// Whether its controller has yet to see its newest version.
    var isUnseen: Bool {
        key.resource != .jobs && status["observedGeneration"]?.integer ?? 0 < metadata.generation
    }

    var wantedCount: Int {
        let count: JSON? =
            key.resource == .daemonSets ? status["desiredNumberScheduled"] ?? 0 : spec["replicas"]
        return Int(clamping: count?.integer ?? 1)
    }

    var readyCount: Int {
        Int(
            clamping: (status["readyReplicas"] ?? status["numberReady"] ?? status["ready"])?.integer
                ?? 0)
    }

    /// When a CronJob has last started a Job, if that is over and is not known to have succeeded.
    var unsuccessfulRun: WallTime? {
        guard status["active"]?.array?.isEmpty ?? true, let last = status["lastScheduleTime"].time
        else { return nil }
        return status["lastSuccessfulTime"].time.map { $0 >= last } == true ? nil : last
    }

    /// Nil unless it is true.
    func condition(_ type: String) -> Condition? {
        (status["conditions"]?.array ?? []).map(Condition.init).first {
            $0.type == type && $0.isTrue
        }
    }
}

/// A view of `v1.Event`.
struct Event {
    let json: JSON

    init(_ json: JSON) { self.json = json }

    var subjectUID: String? { json["involvedObject"]?["uid"]?.string }
    var reason: String { json["reason"]?.string ?? "" }
    var message: String { json["message"]?.string ?? "" }
    var isWarning: Bool { json["type"] == "Warning" }

    var time: WallTime {
        json["lastTimestamp"].time ?? json["series"]?["lastObservedTime"].time
            ?? json["eventTime"].time ?? WallTime(seconds: 0)
    }

    func isAbout(container name: String) -> Bool {
        json["involvedObject"]?["fieldPath"]?.string?.hasByteSuffix("{\(name)}") ?? false
    }
}

/// A view of `v1.Service`.
struct Service: KubernetesObject {
    struct Port {
        let json: JSON

        var name: String? { json["name"]?.string }
        var number: Int64 { json["port"]?.integer ?? 0 }
        var transport: String { json["protocol"]?.string ?? "TCP" }
        var target: JSON { json["targetPort"] ?? .integer(number) }

        /// Nil if it is a name that the Pod does not declare.
        func target(in pod: Pod) -> Int64? { pod.port(target, transport) }
    }

    static var resource: Resource { .services }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var selector: LabelSelector { LabelSelector(["matchLabels": json["spec"]?["selector"] ?? [:]]) }
    var selectedLabels: [String: String] { (json["spec"]?["selector"]).stringMap }
    var ports: [Port] { (json["spec"]?["ports"]?.array ?? []).map(Port.init) }
    var externalName: String? { json["spec"]?["externalName"]?.string }
    var isHeadless: Bool { json["spec"]?["clusterIP"] == "None" }
    var lacksAddress: Bool { json["spec"]?["type"] == "LoadBalancer" && !hasExternalAddress }
}

/// A view of `discovery.k8s.io/v1.EndpointSlice`.
struct EndpointSlice: KubernetesObject {
    static var resource: Resource { .endpointSlices }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var service: String? { metadata.labels["kubernetes.io/service-name"] }
    var hasEndpoints: Bool { json["endpoints"]?.array?.isEmpty == false }
}

/// A view of `networking.k8s.io/v1.Ingress`.
struct Ingress: KubernetesObject {
    static var resource: Resource { .ingresses }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var className: String? { json["spec"]?["ingressClassName"]?.string }
    var secretNames: [String] {
        (json["spec"]?["tls"]?.array ?? []).compactMap { $0["secretName"]?.string }
    }

    /// Each route with its Service, and the number or name of that one's port.
    var backends: [(route: String, service: String, port: JSON)] {
        var all: [(String, JSON?)] = (json["spec"]?["rules"]?.array ?? []).flatMap { rule in
            (rule["http"]?["paths"]?.array ?? []).map {
                ((rule["host"]?.string ?? "") + ($0["path"]?.string ?? "/"), $0["backend"])
            }
        }
        all.append(("other requests", json["spec"]?["defaultBackend"]))
        return all.compactMap { route, backend in
            guard let service = backend?["service"], let name = service["name"]?.string,
                let port = service["port"]?["name"] ?? service["port"]?["number"]
            else { return nil }
            return (route, name, port)
        }
    }
}

/// A view of `v1.PersistentVolumeClaim`.
struct Claim: KubernetesObject {
    static var resource: Resource { .persistentVolumeClaims }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var phase: String { json["status"]?["phase"]?.string ?? "" }
    var volumeName: String { json["spec"]?["volumeName"]?.string ?? "" }
}

/// A view of `networking.k8s.io/v1.NetworkPolicy`.
struct NetworkPolicy: KubernetesObject {
    static var resource: Resource { .networkPolicies }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    func isolates(_ pod: Pod) -> Bool {
        (json["spec"]?["policyTypes"]).strings.contains("Ingress") && !pod.usesHostNetwork
            && LabelSelector(json["spec"]?["podSelector"] ?? [:]).matches(pod.metadata.labels)
    }

    /// Whether it lets anybody reach that port, or anybody outside of its namespace.
    func admits(_ number: Int64, _ transport: String, of pod: Pod, fromOutside: Bool) -> Bool {
        (json["spec"]?["ingress"]?.array ?? []).contains { rule in
            let peers: [JSON] = rule["from"]?.array ?? []
            let isOpen: Bool =
                peers.isEmpty
                || peers.contains { $0["namespaceSelector"] != nil || $0["ipBlock"] != nil }
            guard isOpen || !fromOutside else { return false }
            let ports: [JSON] = rule["ports"]?.array ?? []
            return ports.isEmpty
                || ports.contains { entry in
                    guard entry["protocol"]?.string ?? "TCP" == transport else { return false }
                    guard let port = entry["port"] else { return true }
                    guard let first = pod.port(port, transport) else { return false }
                    return number >= first && number <= entry["endPort"]?.integer ?? first
                }
        }
    }
}

extension KubernetesObject {
    /// Of a Service or an Ingress.
    var hasExternalAddress: Bool {
        json[path: ["status", "loadBalancer", "ingress"]]?.array?.isEmpty == false
    }
}

extension JSON {
    /// A port's number or name.
    var portText: String { string ?? text }
}
