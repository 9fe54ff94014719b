import Base

/// Passes gossip's verdict on to Ceph, whose own takes half a minute. A false one costs a monitor
/// election and a peering: the OSD marks itself up again.
package struct VerdictRelay: Sendable {
    /// By then Ceph has its own verdict.
    private static let retryingMax: Span = .minutes(1)

    private var relayed: Set<String> = []
    private var retriesEnd: Instant = .zero
    private var failed: [StorageAction] = []
    private(set) var retryDue: Instant = .zero

    package init() {}

    /// One member acts, and none on the minority's side of a partition, whose command could arrive
    /// after the healing.
    private static func down(
        _ cluster: StorageCluster, alive: Set<String>, lost: Set<String>, on node: String
    ) -> [StorageMember] {
        let down: [StorageMember] = cluster.members.filter { lost.contains($0.name) }
        return cluster.coordinator(among: alive) == node && 2 * down.count < cluster.members.count
            ? down : []
    }

    /// The OSDs that this node must mark down now.
    ///
    /// - Parameter alive: a node whose daemon restarts is neither alive nor lost.
    package mutating func osds(
        of cluster: StorageCluster, alive: Set<String>, lost: Set<String>, on node: String
    ) -> [Int64] {
        relayed.formIntersection(lost)
        return Self.down(cluster, alive: alive, lost: lost, on: node)
            .filter { relayed.insert($0.name).inserted }.map(\.osd)
    }

    /// The new verdicts, and those that have failed and still hold.
    mutating func actions(_ view: StorageView, on node: String, at now: Instant) -> [StorageAction]
    {
        guard let cluster = view.cluster else { return [] }
        let new: [Int64] = osds(of: cluster, alive: view.alive, lost: view.lost, on: node)
        if !new.isEmpty { retriesEnd = now + Self.retryingMax }
        let again: [StorageAction] = retryDue <= now ? exchange(&failed, with: []) : []
        var marked: Set<Int64> = Set(new)
        for case .markDown(let osds) in again { marked.formUnion(osds) }
        let down: [StorageMember] = Self.down(cluster, alive: view.alive, lost: view.lost, on: node)
        let osds: [Int64] = down.map(\.osd).filter(marked.contains)
        return (osds.isEmpty ? [] : [.markDown(osds: osds)])
            + down.compactMap { member in
                let action: StorageAction = .failMetadataServer(node: member.name)
                let isDue: Bool = new.contains(member.osd) || again.contains(action)
                return cluster.isSharing && isDue ? action : nil
            }
    }

    mutating func onFailed(_ actions: [StorageAction], at now: Instant) {
        guard now < retriesEnd else { return }
        failed += actions
        retryDue = now + .seconds(1)
    }
}
