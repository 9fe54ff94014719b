import Base
import Gossip
import Kubelet
import Objects
import Raft
import Store

/// Connects ``Recall`` to the kubelet and the network.
extension DaemonCore {
    /// What the kubelet and the network rules go by.
    var localSnapshot: Snapshot { recall.snapshot ?? store.snapshot }

    /// Whether the node runs its Pods by what its disk says.
    package var isRecalling: Bool { recall.snapshot != nil }

    /// As the WAL has it, while the Store may lag behind that.
    package var storedKeyring: Keyring? { upkeep.stored?.keyring }

    mutating func wakeRecall(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = recall.deadline, deadline <= now else { return }
        var rows: [AssignmentEntry] = []
        let isCatchingUp: Bool = worker?.feed.isReceiving ?? (raft.leader != nil)
        if recall.isDue(isCatchingUp: isCatchingUp, at: now) {
            rows = beginRecall(at: now, into: &out)
        }
        rows += recall.nextRows(gossip.table, limit: configuration.limits.controlLoadMax, at: now)
        for row in rows { services.update(row, pause: configuration.limits.servicesPause, at: now) }
    }

    /// Returns the first rows to serve.
    private mutating func beginRecall(
        at now: Instant, into out: inout Outbox<DaemonEffect>
    ) -> [AssignmentEntry] {
        let tail: [RaftEntry] = (raft.appliedIndex...raft.lastIndex).compactMap(raft.entry)
        let snapshot: Snapshot = store.applying(tail).snapshot
        let node: ObjectKey = ObjectKey(.nodes, name: configuration.name.text)
        guard snapshot[Key(node)] != nil, !isRemoved else { return [] }
        out.append(.recalled)
        let rows: [AssignmentEntry]
        if let saved = worker?.savedRows.take() {
            rows = recall.begin(snapshot, rows: saved.sortedEntries, gossip.table)
        } else {
            rows = recall.begin(snapshot, deriving: gossip.table, rowBytesMax: rowBytesMax)
        }
        // Gossip has no verdict on a node that it has never heard of.
        for (key, _) in snapshot.list(KeyRange(.nodes)) {
            guard let name = MachineName(key.name), gossip[name] == nil else { continue }
            services.setSilent(true, node: name)
        }
        reloadNetwork(at: now, into: &out)
        restartPolicies()
        stepKubelet(.nodeChanged(object(node)), at: now)
        stepKubelet(.podsRecalled(boundPods.map { Pod($0.1) }), at: now)
        return rows
    }

    /// A node agrees to fence a Pod only when its disk would not recall that Pod any more.
    mutating func mayConfirmFencing(ofRevision revision: UInt64) -> Bool {
        guard let saved = worker?.saver.savedRevision else { return raft.isAppliedDurable }
        if saved.number < revision { worker?.saver.noteChange(isUrgent: true) }
        return saved.number >= revision
    }
}
