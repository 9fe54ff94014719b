import Base
import Gossip
package import Identity
import Kubelet
import Objects
import Raft
import Store
import StoreViews

/// Connects ``Recall`` to the kubelet and the network.
extension NodeCore {
    /// What the kubelet and the network rules go by.
    var localSnapshot: Snapshot { recall.snapshot ?? store.snapshot }

    /// Whether the node runs its Pods by what its disk says.
    package var isRecalling: Bool { recall.snapshot != nil }

    /// As the WAL has it, while the Store may lag behind that.
    package var storedKeyring: Keyring? { upkeep.stored?.keyring }
}

extension NodeRole {
    mutating func wakeRecall(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = node.recall.deadline, deadline <= now else { return }
        var rows: [AssignmentEntry] = []
        if node.recall.isDue(isCatchingUp: isCatchingUp, at: now) {
            rows = beginRecall(at: now, into: &out)
        }
        rows += node.recall.nextRows(
            node.assignments, limit: node.configuration.limits.controlLoadMax, at: now)
        for row in rows {
            node.services.update(row, pause: node.configuration.limits.servicesPause, at: now)
        }
    }

    /// Returns the first rows to serve.
    private mutating func beginRecall(
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) -> [AssignmentEntry] {
        let snapshot: Snapshot = storedSnapshot
        let own: ObjectKey = ObjectKey(.nodes, name: node.configuration.name.text)
        guard snapshot[Key(own)] != nil, !node.isRemoved else { return [] }
        out.append(.recalled)
        let rows: [AssignmentEntry] = recallRows(of: snapshot)
        // Gossip has no verdict on a node that it has never heard of.
        for (key, _) in snapshot.list(KeyRange(.nodes)) {
            guard let name = MachineName(key.name), node.gossip[name] == nil else { continue }
            node.services.setSilent(true, node: name)
        }
        node.reloadNetwork(at: now, into: &out)
        node.restartPolicies()
        node.stepKubelet(.nodeChanged(node.object(own)), at: now)
        node.stepKubelet(.podsRecalled(node.boundPods.map { Pod($0.1) }), at: now)
        return rows
    }
}
