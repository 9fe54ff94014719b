import Base

/// Cuts off the CephFS clients with which a lost node was reading snapshots. They have no
/// VolumeAttachment, but hold writers up as those of ``SharedClientFence`` do.
///
/// It tries once. If that fails, the metadata server gives them up by itself within a minute.
struct SnapshotReaderFence: Sendable {
    private var due: [String: Instant] = [:]

    var deadlines: [Instant] { Array(due.values) }

    mutating func tasks(_ view: StorageView, on node: String, at now: Instant) -> [StorageTask] {
        due = due.filter { view.lostClients.contains($0.key) }
        // Before the end of the lease, when the failover needs the CPU.
        for name in view.lostClients where due[name] == nil { due[name] = now + view.lease / 2 }
        let names: [String] = due.filter { $0.value <= now }.keys.sorted()
        guard !names.isEmpty, view.isCoordinator(node) else { return [] }
        for name in names { due[name] = .distantFuture }
        return [StorageTask(.verdict, [.evictSnapshotReaders(nodes: names)])]
    }
}
