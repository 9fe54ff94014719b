import JSON
import Objects

/// Whether a successor of a bound Pod could be scheduled on another Node.
///
/// Only lasting constraints count. Whether the other Nodes are healthy or full right now says
/// little about the moment of a failover.
struct Pinning {
    private let pod: PodRecord
    private let state: ClusterState
    private let volumes: [VolumeRecord]
    private let tolerations: [Toleration]
    private let drivers: DriverRules
    private let unsupportedArchitectures: Set<String>
    /// Without the Pod itself.
    private var topology: TopologyRules

    /// In the order in which they are checked.
    private static let order: [FailoverObstacle] = [
        .onlyNode, .volumes, .drivers, .affinity, .platform, .taints, .resources, .topology,
    ]

    init(of record: PodRecord, in state: ClusterState) {
        pod = record.parsed()
        self.state = state
        volumes = state.lastingClaims(of: pod).compactMap(state.volume(of:))
        tolerations = pod.parse().tolerations
        drivers = DriverRules(of: pod, in: state)
        unsupportedArchitectures = state.unsupportedArchitectures(of: pod)
        topology = TopologyRules(of: pod, in: state)
        if let home = pod.nodeName.flatMap(state.node(named:)) {
            topology.count(pod, on: home, -1, for: pod, in: state)
        }
    }

    /// What ties the Pod to its Node; nil when nothing does.
    var obstacle: FailoverObstacle? {
        guard state.template(of: pod)?.nodeName == nil else { return .nodeName }
        // The first Node that fits ends the search; otherwise the one that got furthest says why.
        var furthest: Int = 0
        for node in state.sortedNodes where node.name != pod.nodeName {
            guard let obstacle = obstacle(on: node) else { return nil }
            furthest = max(furthest, Self.order.firstIndex(of: obstacle) ?? 0)
        }
        return Self.order[furthest]
    }

    /// Whether another Node allows a successor, and has room for one right now.
    func fits(on node: NodeRecord) -> Bool {
        node.name != pod.nodeName && node.pressureTaints.isEmpty && obstacle(on: node) == nil
            && Scheduler.shortages(of: node, state.ledger(node.name), for: pod).isEmpty
    }

    /// The one of these Nodes that the scheduler would choose for a successor.
    func best(of nodes: [NodeRecord]) -> NodeRecord? {
        let positions: [Int] = nodes.compactMap { state.nodeTable.positions[$0.name] }
        return Scheduler.best(of: positions, for: pod, topology, in: state)
            .map { state.sortedNodes[$0] }
    }

    /// All Nodes, as ``Scheduler/tiers(of:for:_:in:)`` ranks them for a successor.
    var tiers: [[NodeRecord]] {
        let nodes: [NodeRecord] = state.sortedNodes
        return Scheduler.tiers(of: Array(nodes.indices), for: pod, topology, in: state)
            .map { $0.map { nodes[$0] } }
    }

    private func obstacle(on node: NodeRecord) -> FailoverObstacle? {
        guard volumes.allSatisfy({ $0.isReachable(from: node) && $0.isInZone(of: node) })
        else { return .volumes }
        guard drivers.missingDriver(on: node) == nil else { return .drivers }
        guard NodeAffinity.allows(pod.parse(), on: node) else { return .affinity }
        guard !unsupportedArchitectures.contains(node.architecture) else { return .platform }
        guard !Scheduler.untolerated(Self.lasting(state.effectiveTaints(of: node)), by: tolerations)
        else { return .taints }
        guard !pod.hostPorts.contains(where: state.ledger(node.name).hostPorts.clash),
            Scheduler.shortages(of: node, NodeLedger(), for: pod).isEmpty
        else { return .resources }
        return topology.refusal(of: node) == nil ? nil : .topology
    }

    /// Whether two versions of a Node differ in nothing that could pin a Pod.
    static func areAlike(_ old: NodeRecord, _ new: NodeRecord) -> Bool {
        old.labels == new.labels && old.allocatable == new.allocatable
            && old.isUnschedulable == new.isUnschedulable && old.architecture == new.architecture
            && old.unsupportedImages == new.unsupportedImages && old.hasWatchdog == new.hasWatchdog
            && lasting(old.taints) == lasting(new.taints)
    }

    private static func lasting(_ taints: [Taint]) -> [Taint] {
        taints.filter { !WellKnownTaint.transient.contains($0.key) }
    }

    /// Whether the Pod's own constraints make the answer depend on where other Pods run.
    static func dependsOnOtherPods(_ pod: PodRecord) -> Bool {
        pod.affinity != nil || !pod.hostPorts.isEmpty
            || pod.parse().spec["topologySpreadConstraints"] != nil
    }
}
