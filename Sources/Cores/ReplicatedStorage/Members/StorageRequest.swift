import Base
import Objects

/// What the commands `podmesh storage enable`, `disable` and `recover` check and record. The daemon
/// does the rest, so they can be interrupted.
package struct StorageRequest: Sendable {
    /// Pacific, as in Debian 12.
    private static let releaseMin: Int = 16

    package static let off: StorageError = StorageError(
        "replicated storage is off; see \"podmesh storage enable --help\"")
    private static let erasing: StorageError = StorageError(
        "this node's storage is still being removed; retry in a minute, or follow the removal with "
            + "\"podmesh storage disable\"")

    private let node: String
    private let local: LocalStorage
    private let cluster: StorageCluster?
    private let state: CephState?

    /// - Parameter state: with its images; nil without a quorum.
    package init(
        on node: String, _ local: LocalStorage, _ cluster: StorageCluster?, _ state: CephState?
    ) {
        (self.node, self.local, self.cluster, self.state) = (node, local, cluster, state)
    }

    private func requireOwnCluster() throws(StorageError) {
        guard local.hasOSD, let cluster, local.cluster?.fsid != cluster.fsid else { return }
        throw StorageError(MemberPlanner.foreign)
    }

    /// - Parameters:
    ///   - uuid: for the OSD, if it is a new one.
    ///   - version: of this node's Ceph.
    package func enable(on disk: OSDDisk, uuid: String, asDefault: Bool, version: [Int])
        throws(StorageError) -> StorageAction
    {
        try requireOwnCluster()
        let record: StorageMember? = (cluster ?? (local.hasOSD ? local.cluster : nil))?[node]
        // The last member erases itself, whereas others' OSDs are of use until Ceph drops them.
        let isFinal: Bool =
            record?.removal == .approved && (state == nil || cluster?.members.count ?? 1 == 1)
        let isReplaced: Bool = isFinal || record.map { $0.uuid != local.member?.uuid } ?? false
        if isReplaced, cluster != nil, state == nil { throw StorageError(MemberPlanner.noQuorum) }
        let dropped: StorageError =
            local.goal?.isLeave == true ? Self.erasing : StorageError(MemberPlanner.dropped)
        guard !isReplaced else { throw dropped }
        if let member = local.member, member.hasOSD {
            guard state == nil || state?.osd(of: member) != nil else { throw dropped }
            // Its tool leaves out the labels that the OSD then expects (Ceph's issue 69829).
            if disk.bytes > member.bytes, version.first == 19,
                version.lexicographicallyPrecedes([19, 2, 3])
            {
                throw StorageError(
                    "growing an OSD can break it before Ceph 19.2.3; update Ceph, or run "
                        + "\"podmesh storage disable\" and then this command again")
            }
        } else {
            try checkNewMember(bytes: disk.bytes, release: version.first ?? 0)
        }
        let goal: StorageGoal = .store(disk, uuid: local.member?.uuid ?? uuid, asDefault: asDefault)
        return .setGoal(goal, replacing: local.goal)
    }

    private func checkNewMember(bytes: Int64, release: Int) throws(StorageError) {
        var releases: ClosedRange<Int> = Self.releaseMin...Int.max
        if var larger = cluster, !larger.members.isEmpty {
            larger[node] = StorageMember(name: node, address: "", uuid: "", osd: -1, bytes: bytes)
            guard larger.members.count <= StorageCluster.membersMax else {
                throw StorageError("there can be only nine storage nodes; grow those instead")
            }
            guard let state else {
                throw StorageError(
                    "cannot reach Ceph; check that the nodes' clocks agree. Otherwise "
                        + MemberPlanner.noQuorum)
            }
            guard state.pool?.volumeBytes ?? 0 <= larger.capacityBytes else {
                throw StorageError("the volumes would not fit; give this node the others' size")
            }
            releases = state.monitorRelease...state.monitorRelease + 2
        }
        guard releases.contains(release) else {
            throw StorageError(
                "this node has Ceph \(release), but needs \(releases.lowerBound) to "
                    + "\(releases.lowerBound + 2); upgrade the older distribution")
        }
    }

    /// - Parameter isForced: accepts fewer than three copies.
    package func disable(_ name: String, isForced: Bool) throws(StorageError) -> StorageAction {
        func leave(isForced: Bool = true) -> StorageAction {
            .setGoal(.leave(isForced: isForced), replacing: local.goal)
        }
        let own: StorageMember? = name == node ? local.member : nil
        if name == node, !local.hasOSD, own != nil || local.goal != nil { return leave() }
        if own != nil { try requireOwnCluster() }
        guard let cluster else {
            guard own != nil else { throw Self.off }
            guard local.cluster?[node]?.removal == .approved else {
                throw StorageError(MemberPlanner.forgotten)
            }
            return leave()
        }
        guard let member = own ?? cluster[name] ?? stranger(name, state?.monitors ?? [:]) else {
            throw StorageError("\(name) is no storage node; see \"podmesh storage status\"")
        }
        let record: StorageMember? = cluster[name].flatMap { $0.uuid == member.uuid ? $0 : nil }
        if record?.isGivenUp != true {
            guard let state else { throw StorageError(MemberPlanner.noQuorum) }
            if let other = cluster.leaving(besides: name) {
                throw StorageError("\(other.name) is being removed; see \"podmesh storage status\"")
            }
            // While its copies move, the cluster is not at rest.
            let isResumed: Bool = record?.removal != nil
            if !isResumed,
                case .refused(let reason) = state.removal(
                    of: member, from: cluster, isForced: isForced)
            {
                throw StorageError("cannot remove \(name)'s storage: \(reason)")
            }
        }
        let acceptsFewer: Bool = isForced || state?.osd(of: member)?.isUp != true
        guard own == nil else { return leave(isForced: acceptsFewer) }
        let stage: StorageMember.Stage? =
            member.isGivenUp ? member.removal : acceptsFewer ? .forced : .requested
        return .write(cluster.write([member.marked(stage, by: node)]))
    }

    /// A monitor that a restored snapshot has forgotten.
    private func stranger(_ name: String, _ monitors: [String: String]) -> StorageMember? {
        monitors[name].map { StorageMember(name: name, address: $0, uuid: "", osd: -1, bytes: 0) }
    }

    /// The addresses of all monitors that the Secret or this node's own monitor knows.
    package var monitors: [String: String] {
        var addresses: [String: String] = local.monitors ?? [:]
        for member in cluster?.members ?? [] { addresses[member.name] = member.address }
        return addresses
    }

    /// The members to give up, so that the others serve again.
    ///
    /// - Parameter responding: the nodes whose monitors run.
    package func lostMembers(responding: Set<String>) throws(StorageError) -> [StorageMember] {
        try requireOwnCluster()
        let noCopy: StorageError = StorageError(
            "this node has no usable copy; run this on a storage node that is left, or if all "
                + "their disks are lost, run \"podmesh storage recover --start-over\"")
        guard let cluster else {
            throw local.hasOSD ? StorageError(MemberPlanner.forgotten) : Self.off
        }
        guard let member = local.member, local.hasMonitor, local.goal != .idle,
            cluster[member.name]?.isGivenUp != true
        else { throw noCopy }
        if let state {
            // Disks may be lost without their monitors, and five nodes keep a quorum without two.
            let down: [StorageMember] = cluster.members.filter {
                $0.isGivenUp || (state.pool == nil && state.osd(of: $0)?.isUp != true)
            }
            guard !down.contains(where: { $0.name == member.name }) else { throw noCopy }
            guard down.isEmpty else { return down }
            throw StorageError(
                "Ceph has a quorum and needs no recovery; see \"podmesh storage status\"")
        }
        let earlier: [StorageMember] = cluster.members.filter { $0.removal == .lost }
        let names: Set<String> = Set(monitors.keys).subtracting(responding)
            .union(earlier.map(\.name)).subtracting([member.name])
        guard !names.isEmpty else {
            throw StorageError(
                "all monitors run, but have no quorum; check the nodes' clocks, and TCP port 3310")
        }
        return names.sorted().compactMap { cluster[$0] ?? stranger($0, monitors) }
    }

    /// - Parameter holders: the OSDs of each placement group, by the last OSD map.
    package func recover(givingUp lost: [StorageMember], holders: [String: Set<Int64>])
        throws(StorageError) -> [StorageAction]
    {
        guard let cluster else { return [] }
        let names: [String] = lost.map(\.name)
        let left: [StorageMember] = cluster.members.filter { !names.contains($0.name) }
        let osds: Set<Int64> = Set((left + [local.member].compactMap { $0 }).map(\.osd))
        let missing: Int = holders.values.count(where: osds.isDisjoint)
        guard missing == 0 else {
            throw StorageError(
                "\(missing) of \(holders.count) parts of every volume have no copy on the nodes "
                    + "that are left; bring back one of \(names.joined(separator: ", ")), or give "
                    + "up all data with \"podmesh storage recover --start-over\"")
        }
        // With this node's record, in case a restored snapshot lacks it.
        let own: [StorageMember] = [local.member].compactMap { $0 }
        // With a quorum, the monitors agree on the change, and none needs to edit its own map.
        let marked: [StorageMember] = lost.map {
            $0.marked(state == nil || $0.removal == .lost ? .lost : .approved, by: node)
        }
        return [.write(cluster.write(own + marked))]
    }

    /// Forgets the storage cluster. No disk is touched, and PVCs stay.
    package func startOver() throws(StorageError) -> [StorageAction] {
        guard let cluster else { throw Self.off }
        guard state?.pool == nil else {
            throw StorageError(
                "Ceph serves its volumes; to turn it off, see \"podmesh storage disable\"")
        }
        return [
            .write(.delete(StorageReport.key)),
            .write(.delete(StorageCluster.key, uid: cluster.uid)),
        ]
    }
}
