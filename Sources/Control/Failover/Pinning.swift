import JSON
import Objects

/// Whether a successor of a bound Pod could be scheduled on another Node.
///
/// Only lasting constraints count. Whether the other Nodes are healthy or full right now says
/// little about the moment of a failover.
enum Pinning {
    /// What ties the Pod to its Node; nil when nothing does.
    static func obstacle(of record: PodRecord, in state: ClusterState) -> String? {
        guard state.template(of: record)?.nodeName == nil else {
            return "its template sets spec.nodeName"
        }
        let pod = record.withDocument
        let nodes = state.sortedNodes
        let volumes = state.lastingClaims(of: pod).compactMap(state.volume(of:))
        let tolerations = pod.pod.tolerations
        let drivers: DriverRules = DriverRules(of: pod, in: state)
        var topology = TopologyRules(of: pod, in: state)
        if let home = pod.nodeName.flatMap(state.node(named:)) {
            topology.count(pod, on: home, -1, for: pod, in: state)
        }
        func obstacle(on node: NodeRecord) -> Obstacle? {
            guard volumes.allSatisfy({ $0.isReachable(from: node) && $0.isInZone(of: node) })
            else { return .volumes }
            guard drivers.missingDriver(on: node) == nil else { return .drivers }
            guard NodeAffinity.allows(pod.pod, on: node) else { return .affinity }
            guard !Scheduler.untolerated(lasting(state.effectiveTaints(of: node)), by: tolerations)
            else { return .taints }
            guard !pod.hostPorts.contains(where: state.ledger(node.name).hostPorts.clash),
                Scheduler.shortages(of: node, NodeLedger(), for: pod).isEmpty
            else { return .resources }
            return topology.refusal(of: node) == nil ? nil : .topology
        }
        // The first Node that fits ends the search; otherwise the one that got furthest says why.
        var furthest: Obstacle = .volumes
        for node in nodes where node.name != pod.nodeName {
            guard let obstacle = obstacle(on: node) else { return nil }
            furthest = max(furthest, obstacle)
        }
        return nodes.count < 2 && furthest == .volumes
            ? "the cluster has no other node" : furthest.text
    }

    /// In the order in which they are checked.
    private enum Obstacle: Comparable {
        case volumes, drivers, affinity, taints, resources, topology

        var text: String {
            switch self {
            case .volumes: "no other node can reach its volumes"
            case .drivers: "no other node has the CSI drivers of its volumes"
            case .affinity: "no other node matches its node selector or affinity"
            case .taints: "the other nodes are cordoned or have taints that it does not tolerate"
            case .resources: "no other node has its host ports or the resources that it requests"
            case .topology: "its Pod affinity or topology spread constraints allow no other node"
            }
        }
    }

    /// Whether two versions of a Node differ in nothing that could pin a Pod.
    static func areAlike(_ old: NodeRecord, _ new: NodeRecord) -> Bool {
        old.labels == new.labels && old.allocatable == new.allocatable
            && old.isUnschedulable == new.isUnschedulable
            && lasting(old.taints) == lasting(new.taints)
    }

    private static func lasting(_ taints: [Taint]) -> [Taint] {
        taints.filter { !WellKnownTaint.transient.contains($0.key) }
    }

    /// Whether the Pod's own constraints make the answer depend on where other Pods run.
    static func dependsOnOtherPods(_ pod: PodRecord) -> Bool {
        pod.affinity != nil || !pod.hostPorts.isEmpty
            || pod.pod.spec["topologySpreadConstraints"] != nil
    }
}
