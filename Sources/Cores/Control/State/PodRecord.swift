package import Base
import JSON
package import Objects

/// What the scheduler and the controllers need of a Pod, worked out once per change.
package final class PodRecord: Sendable {
    private let record: ObjectRecord
    private let document: Pod?
    /// The UID of the managing controller.
    package let controllerUID: String?
    /// `spec.nodeName`; see ``ClusterState/node(of:)`` for Pods whose binding is under way.
    package let nodeName: String?
    /// The Node on which room is being made for it.
    let nominatedNode: String?
    package let isFinished: Bool
    /// Its phase is Running.
    let isRunning: Bool
    /// Its phase is Failed.
    let hasFailed: Bool
    /// Its kubelet has evicted it.
    let isEvicted: Bool
    let hasSpreadConstraints: Bool
    package let isReady: Bool
    package let requests: ResourceVector
    package let hostPorts: [HostPort]
    /// What Services need of it.
    let endpoint: PodEndpoint
    package let priority: Int64
    package let readySince: WallTime?
    /// Since when somebody other than its kubelet has been about to end it.
    let disruptedSince: WallTime?
    /// The claims of its volumes, and whether some are to be made for it alone.
    package let claims: [ObjectKey]
    package let hasEphemeralClaims: Bool
    /// Its wishes about other Pods, which bear on later Pods too.
    let affinity: AffinityTerms?
    /// The name of the replica in whose place it was created.
    let replaces: String?
    let mobility: Mobility?
    let failover: FailoverFields
    /// From when on it takes nothing of a quota, if it is being deleted.
    let overdueTime: WallTime?
    /// Nil unless a Job controls it.
    let job: JobPod.Fields?
    /// Which of its tolerations look like those that admission adds.
    let defaultTolerations: DefaultTolerations

    /// A port of the machine that a container takes.
    package struct HostPort: Sendable, Hashable {
        package let address: String
        package let port: Int64
        package let transport: String

        static let anywhere = "0.0.0.0"

        func at(_ address: String) -> HostPort {
            HostPort(address: address, port: port, transport: transport)
        }
    }

    /// What a record tells, whose document has just been read.
    init(_ record: ObjectRecord, _ pod: Pod) {
        self.record = record
        document = nil
        controllerUID = record.controller?.uid
        nodeName = pod.nodeName
        nominatedNode = pod.status["nominatedNodeName"]?.string
        isFinished = pod.isFinished
        isRunning = pod.phase == "Running"
        hasFailed = pod.phase == "Failed"
        isEvicted = pod.status["reason"]?.string == "Evicted"
        hasSpreadConstraints = pod.spec["topologySpreadConstraints"]?.array?.isEmpty == false
        overdueTime = record.isBeingDeleted ? pod.overdueTime : nil
        job = record.controller?.kind == Resource.jobs.kind ? JobPod.Fields(pod) : nil
        let ready = pod.condition("Ready")
        isReady = ready?.isTrue ?? false
        requests = ResourceVector(requestsOf: pod)
        hostPorts = Self.hostPorts(of: pod)
        endpoint = PodEndpoint(pod)
        affinity = AffinityTerms(of: pod)
        replaces = pod.replaces
        mobility = pod.mobility
        failover = FailoverFields(pod)
        defaultTolerations = DefaultTolerations(of: pod)
        claims = ClaimRecord.keys(of: pod)
        hasEphemeralClaims = pod.volumes.contains { $0["ephemeral"] != nil }
        priority = pod.spec["priority"]?.integer ?? 0
        readySince = isReady ? ready?.transitionTime : nil
        let disruption = pod.condition("DisruptionTarget")
        let isDisrupted =
            disruption?.isTrue ?? false && disruption?.reason != "TerminationByKubelet"
        disruptedSince = isDisrupted ? disruption?.transitionTime : nil
    }

    package var key: ObjectKey { record.key }
    package var uid: String { record.uid }
    package var labels: [String: String] { record.labels }
    package var isBeingDeleted: Bool { record.isBeingDeleted }
    var controller: OwnerReference? { record.controller }
    var finalizers: [String] { record.finalizers }
    package var createdAt: WallTime { record.createdAt }
    /// Counts the changes of what is wished for.
    var generation: Int64 { record.generation }

    /// The whole document, parsed by each call unless it is kept.
    package func parse() -> Pod { document ?? Pod(record.parse()) }

    /// The same with its document kept, for who looks at it more than once.
    func keeping(_ document: Pod) -> PodRecord { PodRecord(self, document) }

    func parsed() -> PodRecord { keeping(parse()) }

    private init(_ other: PodRecord, _ document: Pod) {
        record = other.record
        self.document = document
        controllerUID = other.controllerUID
        nodeName = other.nodeName
        nominatedNode = other.nominatedNode
        isFinished = other.isFinished
        isRunning = other.isRunning
        isReady = other.isReady
        requests = other.requests
        hostPorts = other.hostPorts
        endpoint = other.endpoint
        affinity = other.affinity
        replaces = other.replaces
        mobility = other.mobility
        failover = other.failover
        defaultTolerations = other.defaultTolerations
        claims = other.claims
        hasEphemeralClaims = other.hasEphemeralClaims
        priority = other.priority
        (hasFailed, isEvicted) = (other.hasFailed, other.isEvicted)
        hasSpreadConstraints = other.hasSpreadConstraints
        (overdueTime, job) = (other.overdueTime, other.job)
        readySince = other.readySince
        disruptedSince = other.disruptedSince
    }

    private static func hostPorts(of pod: Pod) -> [HostPort] {
        (pod.containers + pod.sidecars).flatMap { container in
            container.ports.compactMap { port in
                let declared = pod.usesHostNetwork ? port["containerPort"] : nil
                guard let number = (port["hostPort"] ?? declared)?.integer, number > 0
                else { return nil }
                let address = port["hostIP"]?.string ?? ""
                return HostPort(
                    address: address.isEmpty ? HostPort.anywhere : address, port: number,
                    transport: port["protocol"]?.string ?? "TCP")
            }
        }
    }

    /// Ready for at least `seconds` at `wall` (`minReadySeconds`).
    package func isAvailable(minReadySeconds seconds: Int64, at wall: WallTime) -> Bool {
        guard isReady else { return false }
        guard seconds > 0 else { return true }
        guard let readySince else { return false }
        return readySince + Span.seconds(seconds) <= wall
    }
}

/// Where a Pod is reached, for the Services that select it.
struct PodEndpoint: Sendable, Equatable {
    /// A port of a container that Services may call by its name.
    struct NamedPort: Hashable, Sendable {
        let name: String
        let transport: String
        let number: Int64?
    }

    let address: String?
    let hostname: String?
    let subdomain: String?
    let ports: [NamedPort]

    init(_ pod: Pod) {
        address = pod.podIP
        hostname = pod.hostname
        subdomain = pod.subdomain
        ports = (pod.containers + pod.sidecars).flatMap(\.ports).compactMap { port in
            guard let name = port["name"]?.string, !name.isEmpty else { return nil }
            return NamedPort(
                name: name, transport: port["protocol"]?.string ?? "TCP",
                number: port["containerPort"]?.integer)
        }
    }

    func port(named name: String, _ transport: String) -> Int64? {
        ports.first { $0.name == name && $0.transport == transport }?.number
    }
}

/// The ports of a machine that its Pods have. A Pod may name thousands, so none is looked for.
struct TakenPorts: Sendable {
    /// Each is counted under its address, and once more under none.
    private var counts: [PodRecord.HostPort: Int] = [:]

    mutating func add(_ port: PodRecord.HostPort) {
        for place in [port, port.at("")] { counts[place, default: 0] += 1 }
    }

    mutating func remove(_ port: PodRecord.HostPort) {
        for place in [port, port.at("")] {
            let count = (counts[place] ?? 0) - 1
            counts[place] = count > 0 ? count : nil
        }
    }

    /// Whether transport and port agree with one that is taken, and neither address excludes the
    /// other.
    func clash(with port: PodRecord.HostPort) -> Bool {
        guard port.address != PodRecord.HostPort.anywhere else { return counts[port.at("")] != nil }
        return counts[port] != nil || counts[port.at(PodRecord.HostPort.anywhere)] != nil
    }
}

/// What runs on one Node, or is about to.
package struct NodeLedger: Sendable {
    package var pods: Set<ObjectKey> = []
    /// The sum of the requests of Pods that are not finished.
    package var requested = ResourceVector()
    /// The sum with Kubernetes' stand-ins for Pods that ask for no CPU or memory; for scoring.
    package var requestedForScore = ResourceVector()
    /// How many Pods are not finished.
    package var runningCount = 0
    private(set) var hostPorts = TakenPorts()
    /// How many Pods that are not finished have each priority.
    private var countByPriority: [Int64: Int] = [:]

    package init() {}

    var lowestPriority: Int64? { countByPriority.keys.min() }

    package var isEmpty: Bool { pods.isEmpty }

    mutating func add(_ pod: PodRecord) {
        guard pods.insert(pod.key).inserted, !pod.isFinished else { return }
        requested = requested + pod.requests
        requestedForScore = requestedForScore + Self.scored(pod.requests)
        runningCount += 1
        countByPriority[pod.priority, default: 0] += 1
        for port in pod.hostPorts { hostPorts.add(port) }
    }

    mutating func remove(_ pod: PodRecord) {
        guard pods.remove(pod.key) != nil, !pod.isFinished else { return }
        requested = requested - pod.requests
        requestedForScore = requestedForScore - Self.scored(pod.requests)
        runningCount -= 1
        let peers = countByPriority[pod.priority] ?? 0
        countByPriority[pod.priority] = peers > 1 ? peers - 1 : nil
        for port in pod.hostPorts { hostPorts.remove(port) }
    }

    /// 100m of CPU and 200 MB of memory stand in for a request that is not made.
    package static func scored(_ requests: ResourceVector) -> ResourceVector {
        var result = requests
        if result.milliCPU == 0 { result.milliCPU = 100 }
        if result.memory == 0 { result.memory = 200 * 1_024 * 1_024 }
        return result
    }
}
