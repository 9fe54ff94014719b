import Base
package import JSON
import Objects

/// What Ceph says of itself, and what follows for its pool and its members.
package struct CephState: Sendable {
    package struct OSD: Sendable {
        package let number: Int64
        package let uuid: String
        package let isUp: Bool
        /// Whether it is given data.
        package let isIn: Bool
        /// It has the flag `noup`: once down, it stays down.
        package let isHeld: Bool
        /// The epoch of the map in which it last came up.
        let bootEpoch: Int64?
        fileprivate var hasBeenUp: Bool { bootEpoch != 0 }
        /// The placement groups that it holds; nil if it has not said.
        package var groups: Set<String>?
    }

    package enum Removal: Sendable, Equatable {
        case refused(String)
        /// Its copies move to other nodes first.
        case afterDrain
        case now
    }

    static let stalled: String =
        "too few copies are up for volumes to serve; start the storage nodes, or if their disks "
        + "are lost for good, run \"podmesh storage recover\" on one that is left"

    package private(set) var osds: [OSD]
    let epoch: Int64
    let hasPool: Bool
    private let pools: [(name: String, size: Int, minSize: Int)]
    private let lastPoolNumber: Int64
    package let blocklist: Set<String>
    package let quorum: [String]
    /// Their addresses by name.
    package let monitors: [String: String]
    /// The oldest release among the monitors, which have the same packages as the OSDs.
    let monitorRelease: Int
    private let releaseNames: (monitors: String?, required: String?)
    /// The messages of Ceph's health checks, by their names.
    package private(set) var checks: [String: String] = [:]
    /// Ceph's message about a CephFS client that keeps others waiting. It names the host.
    private(set) var blockingClient: String?
    /// Whether a copy is being rebuilt or moved.
    let isRemapping: Bool
    private let groupCount: Int
    private var unsettledGroups: Int
    /// Nil while the pool does not respond.
    package var pool: PoolContents?

    /// From `ceph osd dump` and `ceph quorum_status`.
    package init(map: JSON, quorum status: JSON) {
        osds = (map["osds"]?.array ?? []).map {
            OSD(
                number: $0["osd"]?.integer ?? -1, uuid: $0["uuid"]?.string ?? "",
                isUp: $0["up"] == 1, isIn: $0["in"] == 1,
                isHeld: $0["state"].strings.contains("noup"), bootEpoch: $0["up_from"]?.integer)
        }
        epoch = map["epoch"]?.integer ?? 0
        let listed: [JSON] = map["pools"]?.array ?? []
        hasPool = !listed.isEmpty
        pools = listed.map { pool in
            let size: Int = Int(pool["size"]?.integer ?? 0)
            return (pool["pool_name"]?.string ?? "rbd", size, Int(pool["min_size"]?.integer ?? 0))
        }
        lastPoolNumber = map["pool_max"]?.integer ?? .max
        blocklist = Set(map["blocklist"].stringMap.keys)
        groupCount = max(1, listed.map { Int($0["pg_num"]?.integer ?? 1) }.reduce(0, +))
        unsettledGroups = groupCount
        isRemapping = map["pg_temp"]?.array?.isEmpty == false
        quorum = status["quorum_names"].strings
        monitors = Self.monitors(in: status)
        monitorRelease = Int(status["monmap"]?["min_mon_release"]?.integer ?? 0)
        releaseNames = (
            status["monmap"]?["min_mon_release_name"]?.string, map["require_osd_release"]?.string
        )
    }

    /// From `quorum_status` or `mon_status`.
    package static func monitors(in status: JSON) -> [String: String] {
        var addresses: [String: String] = [:]
        for monitor in status["monmap"]?["mons"]?.array ?? [] {
            addresses[monitor["name"]?.string ?? ""] =
                String((monitor["addr"]?.string ?? "").prefix(beforeByte: ":"))
        }
        return addresses
    }

    /// Takes an OSD's `dump_pgstate_history`: without a manager, nobody else knows this.
    package mutating func addGroups(_ history: JSON, of number: Int64) {
        guard let all = history["pgs"]?.array,
            let index = osds.firstIndex(where: { $0.number == number })
        else { return }
        // Those of a pool that is newer than the map must not make up for missing ones.
        let groups: [JSON] = all.filter {
            Int64(($0["pg"]?.string ?? "").prefix(beforeByte: ".")) ?? 0 <= lastPoolNumber
        }
        unsettledGroups -= groups.count { $0["currently"] == "Started/Primary/Active/Clean" }
        osds[index].groups = Set(
            groups.filter { $0["currently"]?.string?.hasBytePrefix("Started/ToDelete") != true }
                .compactMap { $0["pg"]?.string })
    }

    /// Takes the output of `ceph health detail`.
    package mutating func addChecks(_ health: JSON) {
        for (name, check) in health["checks"]?.object ?? [:] {
            checks[name] = check["summary"]?["message"]?.string
            if name.hasBytePrefix("MDS_CLIENT_LATE_RELEASE") {
                blockingClient = check["detail"]?.array?.first?["message"]?.string
            }
        }
    }

    /// Every placement group serves, and all its OSDs that are up have its data.
    package var isSettled: Bool { unsettledGroups == 0 }

    /// And no copy is about to move.
    package var isAtRest: Bool { isSettled && !isRemapping }

    /// And no OSD will need an old map to catch up.
    var isWhole: Bool { isAtRest && osds.allSatisfy { $0.isUp || !$0.hasBeenUp } }

    /// Ceph rejects OSDs that are three releases newer than the one that it requires.
    var releaseToRequire: String? {
        guard isWhole, monitorRelease > 0, releaseNames.monitors != releaseNames.required else {
            return nil
        }
        return releaseNames.monitors
    }

    package func osd(of member: StorageMember) -> OSD? { osds.first { $0.uuid == member.uuid } }

    /// A member that only Ceph knows has an OSD that is down and belongs to no other. That cannot
    /// be told while the Secret lacks further monitors.
    func osds(of members: [StorageMember], in cluster: StorageCluster) -> [OSD] {
        let hasStranger: Bool =
            members.contains(where: \.uuid.isEmpty)
            && monitors.keys.allSatisfy { cluster[$0] != nil }
        return osds.filter { osd in
            members.contains { $0.uuid == osd.uuid }
                || (hasStranger && !osd.isUp && !cluster.members.contains { $0.uuid == osd.uuid })
        }
    }

    /// Whether enough others are up.
    func canSpare(_ osd: OSD) -> Bool {
        let others: [OSD] = osds.filter { $0.number != osd.number && $0.hasBeenUp }
        return others.count >= 2 && others.allSatisfy(\.isUp)
    }

    func holdsEverything(without numbers: [Int64]) -> Bool {
        let others: [OSD] = osds.filter { !numbers.contains($0.number) }
        return !hasPool || Set(others.flatMap { $0.groups ?? [] }).count >= groupCount
    }

    /// The pools' settings to change, in order. A write needs two copies as soon as there are two:
    /// any sooner would stall the volumes until the second is built.
    package var poolChanges: [StorageAction] {
        let wanted: Int = min(StorageCluster.copies, osds.count(where: \.hasBeenUp))
        guard wanted > 0 else { return [] }
        let own: [String] = ["rbd", SharedVolumes.metadataPool, SharedVolumes.dataPool]
        return pools.filter { own.contains($0.name) }.flatMap { name, size, minSize in
            // Ceph resets min_size with the size.
            guard size == wanted else {
                return [
                    StorageAction.setPool("size", wanted, pool: name),
                    .setPool("min_size", min(minSize, wanted), pool: name),
                ]
            }
            let isDue: Bool = minSize < min(2, size) && isAtRest && osds.count(where: \.isUp) > 1
            return isDue ? [.setPool("min_size", 2, pool: name)] : []
        }
    }

    /// - Parameter isForced: accepts fewer copies, but never none.
    package func removal(
        of member: StorageMember, from cluster: StorageCluster, isForced: Bool
    ) -> Removal {
        guard let osd = osd(of: member), osd.hasBeenUp, hasPool else { return .now }
        let others: [OSD] = osds.filter { $0.uuid != osd.uuid && $0.hasBeenUp }
        guard let pool else { return .refused(Self.stalled) }
        guard isSettled, !osd.isUp || (others.allSatisfy(\.isUp) && isAtRest) else {
            return .refused("its copies may be needed: see \"podmesh storage status\", and retry")
        }
        guard osd.isUp else { return .now }
        var rest: StorageCluster = cluster
        rest[member.name] = nil
        let images: Set<String> = pool.volumes
        if others.isEmpty, !images.isEmpty {
            return .refused("it has the last copy of \(images.count) volumes; delete them first")
        }
        guard pool.volumeBytes <= rest.capacityBytes else {
            return .refused("the volumes would not fit on the other nodes; grow those first")
        }
        if others.count(where: \.isIn) >= StorageCluster.copies { return .afterDrain }
        guard !isForced, !images.isEmpty else { return .now }
        return .refused(
            "volumes would be left with \(others.count) of 3 copies; enable storage on another "
                + "node first, or run \"podmesh storage disable --force\"")
    }
}
