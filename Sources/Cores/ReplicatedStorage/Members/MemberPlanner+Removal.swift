import Base
import Objects

/// Takes members out of the cluster.
///
///     requested or forced ──its copies are not needed──► approved ─┐
///     lost ────────────────────────────────────────────────────────┴─► dropped from Ceph ──► gone
///
/// No OSD is dropped unless the others are seen to hold every placement group. An empty write comes
/// before an OSD is marked out or dropped, and fails if the removal has been cancelled meanwhile.
extension MemberPlanner {
    func removeOthers() throws(MemberStep) {
        if view.isCurrent, stored == nil, local.goal?.isLeave == true {
            throw .fail(Self.forgotten)
        }
        guard let stored, view.hasLeader else { return }
        let own: [StorageMember] = stored.members.filter { member in
            let isRemoverAlive: Bool = view.alive.contains(member.remover)
            return member.removal != nil
                && node == (isRemoverAlive ? member.remover : stored.coordinator(among: view.alive))
        }
        if own.contains(where: \.isGivenUp) { try drop(from: stored) }
        if let member = own.first { try approve(member, in: stored) }
        if local.goal?.isLeave == true {
            if let other = stored.leaving(besides: node) {
                throw .watch("Waiting until \(other.name) has left.")
            }
            throw .wait("waiting for the removal of this node; see \"podmesh storage status\"")
        }
    }

    private func approve(_ member: StorageMember, in cluster: StorageCluster) throws(MemberStep) {
        let state: CephState = try requireQuorum(.images)
        let osd: CephState.OSD? = state.osd(of: member)
        let moving: MemberStep = .watch("Moving the copies of \(member.name) to other nodes.")
        switch state.removal(of: member, from: cluster, isForced: member.removal == .forced) {
        case .refused(let reason):
            throw osd?.isIn == false && osd?.isUp == true && !state.isAtRest
                ? moving : .wait("cannot remove \(member.name)'s storage: \(reason)")
        case .afterDrain:
            if let osd, osd.isIn {
                throw .run(
                    "Moving the copies of \(member.name) to other nodes.",
                    [.write(cluster.write([])), .markOut(osd: osd.number)])
            }
            // An OSD gives a placement group up only when all its new holders have the data.
            guard osd?.groups?.isEmpty == true else { throw moving }
        case .now:
            // It was up when the command ran, which promised that no copy would be lost.
            guard member.removal == .forced || osd?.isUp != false else {
                throw .wait(
                    "the OSD on \(member.name) is down; start it, or run \"podmesh storage disable "
                        + "\(member.name)\" again to go on without its copies")
            }
        }
        let approved: StorageMember = member.marked(.approved, by: node)
        throw .run("Removing \(member.name).", [.write(cluster.write([approved]))])
    }

    /// All that are given up go together: Ceph serves again only when none of them is left.
    private func drop(from cluster: StorageCluster) throws(MemberStep) {
        let leaving: [StorageMember] = cluster.members.filter(\.isGivenUp)
        let names: [String] = leaving.map(\.name)
        let text: String = "Removing \(names.joined(separator: " and "))."
        guard leaving.count < cluster.members.count else {
            throw .run(
                "Turning replicated storage off.", cluster.deletions.map(StorageAction.write))
        }
        let state: CephState = try requireQuorum(.groups)
        let osds: [Int64] = state.osds(of: leaving, in: cluster).map(\.number)
        // Those that are down go first, so that each step leaves a quorum.
        let listed: [String] = names.filter { state.monitors[$0] != nil }
        let monitors: [String] =
            listed.filter { !state.quorum.contains($0) } + listed.filter(state.quorum.contains)
        let voting: Int = state.quorum.count { !names.contains($0) }
        guard 2 * voting > state.monitors.count - listed.count else {
            throw .wait("the other monitors would have no quorum; start their nodes")
        }
        if !osds.isEmpty || !monitors.isEmpty {
            guard state.holdsEverything(without: osds) else {
                throw .wait(
                    "the other OSDs do not hold all data; start them, or run \"podmesh storage "
                        + "enable\" on a node that was given up. If no copy is left, run \"podmesh "
                        + "storage recover --start-over\"")
            }
            let changes: [StorageAction] =
                monitors.map(StorageAction.removeMonitor)
                + osds.flatMap { [.holdDown(osd: $0), .purge(osd: $0)] }
            throw .run(text, [.write(cluster.write([]))] + changes)
        }
        throw .run(text, state.poolChanges + [.write(cluster.write([], removing: names))])
    }
}
