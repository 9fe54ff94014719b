import Base
import JSON
package import Objects

/// Gives each Node its part of the cluster's Pod network (`node-ipam-controller`): the lowest that
/// no other Node has. A Node keeps its part for life.
package enum NodeAddressController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .nodes else { return [] }
        guard let node = change.new.map({ Node($0.parse()) }) else {
            return [ClusterState.wholeCluster]
        }
        return node.podCIDR ?? "" == "" || hasServerRole(node) ? [ClusterState.wholeCluster] : []
    }

    private static let workerRole: String = "node-role.kubernetes.io/worker"

    /// After a restore, a worker may join under the name of a server whose Node is still there.
    private static func hasServerRole(_ node: Node) -> Bool {
        node.isWorker && node.metadata.labels[Node.controlPlaneLabel] != nil
            && node.metadata.labels[workerRole] == nil
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        var result = Reconciliation()
        var taken: Set<String> = []
        var without: [ObjectRecord] = []
        for record in state.records(.nodes) {
            let node: Node = Node(record.parse())
            if hasServerRole(node) {
                let labels: JSON = [Node.controlPlaneLabel: .null, workerRole: "true"]
                result.propose(
                    .patch(record.key, ["metadata": ["labels": labels]]), why: "it is a worker")
            }
            if let network = node.podCIDR, !network.isEmpty {
                taken.insert(network)
            } else if !record.isBeingDeleted {
                without.append(record)
            }
        }
        var candidates = networks(context.configuration).makeIterator()
        for record in without {
            var network = candidates.next()
            while let candidate = network, taken.contains(candidate) { network = candidates.next() }
            guard let network else {
                result.explanation = "no Pod network is left in the cluster's range"
                result.events.append(
                    EventDraft(
                        about: record.key, uid: record.uid, reason: "CIDRNotAvailable",
                        message: "Node \(record.key.name) status is now: CIDRNotAvailable",
                        component: "cidrAllocator"))
                continue
            }
            // Kubelets may keep Secrets for so many seconds; podmesh's hear of each change.
            let annotations: JSON = ["node.alpha.kubernetes.io/ttl": "0"]
            // Here, because a kubelet may not give itself a role, and this happens once a Node.
            let role: String = Node(record.parse()).isWorker ? workerRole : Node.controlPlaneLabel
            let labels: JSON = .object([role: .string(record.labels[role] ?? "true")])
            result.propose(
                .patch(
                    record.key,
                    [
                        "metadata": ["annotations": annotations, "labels": labels],
                        "spec": ["podCIDR": .string(network), "podCIDRs": [.string(network)]],
                    ]),
                why: "its Pods need addresses",
                event: EventDraft(
                    about: record.key, uid: record.uid, reason: "RegisteredNode",
                    message: "Node \(record.key.name) event: Registered Node \(record.key.name) in "
                        + "Controller",
                    component: "node-controller"))
        }
        return result
    }

    private static func networks(
        _ configuration: ControlConfiguration
    ) -> some Sequence<String> {
        let cluster = configuration.clusterCIDR
        let prefix = min(max(configuration.nodePrefix, cluster.prefix), 32)
        let count = UInt64(1) << UInt64(prefix - cluster.prefix)
        return (0..<count).lazy.compactMap { index in
            cluster.address(at: index << UInt64(32 - prefix))
                .flatMap { IPv4Network($0, prefix: prefix) }.map(\.description)
        }
    }
}
