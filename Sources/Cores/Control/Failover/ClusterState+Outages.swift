import Base
import JSON
import Objects

/// What a Node that is unreachable or not ready means for its Pods.
extension ClusterState {
    /// The `not-ready` or `unreachable` taint that evicts from the Pod's Node, if it has one or is
    /// about to get one.
    private func outage(of pod: PodRecord) -> (node: NodeRecord, taint: Taint)? {
        guard let name = pod.nodeName, let node = node(named: name),
            node.ready != "True" || isMachineLost(name),
            let taint = wantedTaints(of: node).first(where: { $0.effect == "NoExecute" })
        else { return nil }
        return (node, taint)
    }

    /// Whether the Pod is a replica on a failed Node that may be replaced before it is evicted.
    /// It does not count for the placement of other Pods, for budgets or for autoscalers.
    func isDisplaced(_ pod: PodRecord) -> Bool {
        guard let outage = outage(of: pod), owner(of: pod) != nil,
            outage.node.isShuttingDown || hasDefaultToleration(pod, of: outage.taint)
        else { return false }
        return FailoverClass(of: pod, in: self).policy == .replace
    }

    func isOnNodeShuttingDown(_ pod: PodRecord) -> Bool {
        pod.nodeName.flatMap(node(named:))?.isShuttingDown ?? false
    }

    /// For how long the Node has been Ready without a break; nil while it is not.
    func uptime(ofNode name: String, _ context: ControlContext) -> Span? {
        guard !isMachineAway(name), let ready = record(.node(name))?.trueCondition("Ready")
        else { return nil }
        return age(of: ready.transitionTime ?? WallTime(seconds: 0), onMachine: name, context)
    }

    /// How much longer the verdict on the Pod's Node may cause only what can be undone; nil when
    /// the Node has not failed, or is back.
    func reprieve(of pod: PodRecord, _ context: ControlContext) -> Span? {
        outage(of: pod).flatMap { age(of: $0.taint, on: $0.node, context) }
            .map { evictionDelay(onNode: pod.nodeName, context) - $0 }
    }

    /// How long the Node has had a NoExecute taint; nil for `unreachable` on a node that is back
    /// and has not posted its status yet.
    func age(of taint: Taint, on node: NodeRecord, _ context: ControlContext) -> Span? {
        let written = node.taints.first { $0.key == taint.key && $0.effect == taint.effect }
        let added = written?.json["timeAdded"].time ?? context.wall
        // The taint of a shutdown is as old as the whole cluster was off.
        guard taint.key != WellKnownTaint.notReady else {
            return age(of: added, onMachine: node.name, context)
        }
        guard taint.key == WellKnownTaint.unreachable else {
            return max(.zero, context.wall - added)
        }
        guard !isMachineAlive(node.name) else { return nil }
        let mass: MassFailure = failover.massFailure
        let isOnlyVoter: Bool = failover.soleVoter != nil
        guard
            !mass.stopsEvictions(from: node.name, nodeCount: nodes.count, isOnlyVoter: isOnlyVoter)
        else { return .zero }
        let age: Span = age(of: added, onMachine: node.name, context)
        return mass.confirmations[node.name].map { min(age, context.now - $0) } ?? age
    }

    /// How much longer a Pod on a Node that has returned may take to become Ready again.
    func recoveryTime(of pod: PodRecord, _ context: ControlContext) -> Span {
        guard let name = pod.nodeName,
            let ready = record(.node(name))?.trueCondition("Ready")?.transitionTime
        else { return .zero }
        return .seconds(Toleration.defaultSeconds) - age(of: ready, onMachine: name, context)
    }

    /// The age of a timestamp that stands for a node's last failure or return. The wall clock may
    /// have jumped, or differ from the writer's, so the monotonic clock bounds it.
    private func age(of time: WallTime, onMachine name: String, _ context: ControlContext) -> Span {
        let age = context.wall - time
        // A node that shuts down or is sick stops being Ready without a change in gossip.
        let since: Instant = max(
            machines[name]?.since ?? leadsSince, readinessChanges[name] ?? .zero)
        guard age < .zero else { return min(age, context.now - since) }
        return context.now - max(since, min(leadsSince, context.now))
    }
}

extension ObjectChange {
    /// Of a change of a Node: whether its Pods may be displaced now and were not, or the reverse.
    var changesNodeReadiness: Bool {
        old.flatMap { Node($0.parse()).readiness } != new.flatMap { Node($0.parse()).readiness }
    }
}
