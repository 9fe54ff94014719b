import Base
import JSON
package import Objects

/// Keeps the ``ConnectionVerdict`` of each failed Node, and removes it when the node is back.
///
/// A reset cannot be undone, so a connection is given up only where that helps: its client can
/// reach another replica, or the Pod's successor may need what the connection holds. The verdict
/// is a write, so it takes a quorum. The other nodes add the wait of three seconds.
package enum ConnectionResetController: Controller {
    /// How often a failed Node is reconciled while one of its replicas has no Ready sibling. That
    /// finds a sibling in another ReplicaSet, whose changes do not name this Node.
    private static let recheckPeriod: Span = .seconds(1)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        if change.key.resource == .nodes { return [change.key] }
        guard change.key.resource == .pods, let pod = state.pod(change.key) ?? change.oldPod
        else { return [] }
        let original: PodRecord? = pod.replaces.flatMap {
            state.pod(ObjectKey(.pods, namespace: pod.key.namespace, name: $0))
        }
        return [pod.nodeName, original?.nodeName].compactMap { $0 }
            .filter { state.isMachineLost($0) }.map(ObjectKey.node)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let node = state.record(key).map({ Node($0.parse()) }) else { return .nothing }
        var result: Reconciliation = Reconciliation()
        var verdict: ConnectionVerdict = ConnectionVerdict()
        // Waiting for the Node's condition keeps this write from conflicting with its taint.
        if state.isMachineLost(key.name), node.readiness == "Unknown" {
            verdict = self.verdict(on: node, in: state, context, &result)
            // Each change of a replacement would otherwise review all of the node's Pods.
            result.rest = .milliseconds(Int64(state.ledger(key.name).pods.count))
        }
        if let patch = verdict.patch(of: node) {
            result.propose(.patch(key, patch), why: "other nodes reset connections by it")
        }
        return result
    }

    private static func verdict(
        on node: Node, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) -> ConnectionVerdict {
        var verdict: ConnectionVerdict = ConnectionVerdict()
        verdict.hasLeaseEnded = hasLeaseEnded(of: node.name, plus: .zero, state, context, &result)
        var keptServers: Set<IPv4Address> = []
        var keptClients: Set<IPv4Address> = []
        var siblings: [String?: Siblings] = [:]
        for pod in state.pods(onNode: node.name) where !pod.isFinished {
            guard let address = pod.endpoint.address.flatMap(IPv4Address.init) else { continue }
            let failover: FailoverClass = FailoverClass(of: pod, in: state)
            var isGivenUp: (asServer: Bool, asClient: Bool) = (false, false)
            if failover.policy == .replace {
                let others: Siblings = siblings[pod.controllerUID] ?? Siblings(of: pod, in: state)
                siblings[pod.controllerUID] = others
                let successor: PodRecord? = others.successors[pod.key.name]
                if !others.isOneReady { result.requeue(after: recheckPeriod) }
                // A pinned replica has no successor, and waits unless its annotation says not to.
                isGivenUp.asServer =
                    others.isOneReady
                    && (successor != nil || pod.isBeingDeleted || pod.failover.override == .replace)
                isGivenUp.asClient = successor?.nodeName != nil || pod.isBeingDeleted
            } else if verdict.hasLeaseEnded, failover.policy == .fence, failover.isFenced,
                let toleration = pod.parse().fencedAfter,
                hasLeaseEnded(of: node.name, plus: toleration, state, context, &result)
            {
                isGivenUp = (true, true)
            }
            if isGivenUp.asServer {
                verdict.servers.insert(address)
                verdict.serverPorts.formUnion(tcpHostPorts(of: pod))
            } else {
                keptServers.insert(address)
            }
            if !isGivenUp.asClient { keptClients.insert(address) }
        }
        if verdict.hasLeaseEnded {
            // All other addresses are given up too, which covers Pods that have left the API.
            verdict.servers = ConnectionVerdict.podAddresses(
                in: node.podCIDR.flatMap(IPv4Network.init))
            verdict.clients = verdict.servers.subtracting(keptClients)
            // Another node's host ports see all of these Pods under their node's address.
            if keptClients.isEmpty {
                verdict.clientPorts = Set(state.pods(under: .withHostPorts).flatMap(tcpHostPorts))
            }
        }
        verdict.servers.subtract(keptServers)
        if state.node(named: node.name)?.isWorker == false {
            verdict.serverPorts.insert(UInt16(clamping: context.configuration.apiPort))
        }
        return verdict
    }

    private static func hasLeaseEnded(
        of node: String, plus toleration: Span, _ state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) -> Bool {
        guard
            let wait = state.fenceTime(
                ofNode: node, toleration: toleration, hasVolumes: false, context)
        else { return false }
        let left: Span = wait - context.configuration.fencing.killMargin
        if left > .zero { result.requeue(after: left) }
        return left <= .zero
    }

    private static func tcpHostPorts(of pod: PodRecord) -> [UInt16] {
        pod.hostPorts.filter { $0.transport == "TCP" }.compactMap { UInt16(exactly: $0.port) }
    }
}

/// The replicas of a Pod's workload, in all of its ReplicaSets.
private struct Siblings {
    /// Whether one is Ready on a node that has not failed.
    private(set) var isOneReady: Bool = false
    /// The replacements, by the name of their original.
    private(set) var successors: [String: PodRecord] = [:]

    init(of pod: PodRecord, in state: ClusterState) {
        guard let workload = state.workload(of: pod) else { return }
        for owner in [workload] + state.records(.replicaSets, controlledBy: workload.uid) {
            for other in state.pods(controlledBy: owner.uid)
            where other.key.namespace == pod.key.namespace && state.isActive(other) {
                if let original = other.replaces { successors[original] = other }
                if other.isReady, let node = other.nodeName, !state.isMachineLost(node) {
                    isOneReady = true
                }
            }
        }
    }
}
