/// Passes gossip's verdict on to Ceph, whose own takes half a minute. A false one costs a monitor
/// election and a peering: the OSD marks itself up again.
package struct VerdictRelay: Sendable {
    private var relayed: Set<String> = []

    package init() {}

    /// The OSDs that this node must mark down now. One member acts, and none on the minority's side
    /// of a partition, whose command could arrive after the healing.
    ///
    /// - Parameter alive: a node whose daemon restarts is neither alive nor lost.
    package mutating func osds(
        of cluster: StorageCluster, alive: Set<String>, lost: Set<String>, on node: String
    ) -> [Int64] {
        let down: [StorageMember] = cluster.members.filter { lost.contains($0.name) }
        relayed.formIntersection(lost)
        guard cluster.coordinator(among: alive) == node,
            2 * down.count < cluster.members.count
        else { return [] }
        return down.filter { relayed.insert($0.name).inserted }.map(\.osd)
    }
}
