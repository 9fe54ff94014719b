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
        var candidates = nodes.filter { $0.name != pod.nodeName }
        func isLeftWithout(_ fits: (NodeRecord) -> Bool) -> Bool {
            candidates = candidates.filter(fits)
            return candidates.isEmpty
        }
        if isLeftWithout({ node in
            volumes.allSatisfy { $0.isReachable(from: node) && $0.isInZone(of: node) }
        }) {
            return nodes.count > 1
                ? "no other node can reach its volumes" : "the cluster has no other node"
        }
        let drivers: DriverRules = DriverRules(of: pod, in: state)
        if isLeftWithout({ drivers.missingDriver(on: $0) == nil }) {
            return "no other node has the CSI drivers of its volumes"
        }
        if isLeftWithout({ NodeAffinity.allows(pod.pod, on: $0) }) {
            return "no other node matches its node selector or affinity"
        }
        if isLeftWithout({ node in
            !Scheduler.untolerated(lasting(state.effectiveTaints(of: node)), by: tolerations)
        }) {
            return "the other nodes are cordoned or have taints that it does not tolerate"
        }
        if isLeftWithout({ node in
            !pod.hostPorts.contains(where: state.ledger(node.name).hostPorts.clash)
                && Scheduler.shortages(of: node, NodeLedger(), for: pod).isEmpty
        }) {
            return "no other node has its host ports or the resources that it requests"
        }
        var topology = TopologyRules(of: pod, in: state, nodes)
        if let home = pod.nodeName.flatMap(state.node(named:)) {
            topology.count(pod, on: home, -1, for: pod, in: state)
        }
        return isLeftWithout({ topology.refusal(of: $0) == nil })
            ? "its Pod affinity or topology spread constraints allow no other node" : nil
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
