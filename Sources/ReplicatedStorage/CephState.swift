package import JSON
import Objects

/// What Ceph says of itself, and what follows for its pool and its members.
package struct CephState: Sendable {
    package struct OSD: Sendable {
        package let number: Int64
        package let uuid: String
        package let isUp: Bool
        fileprivate let hasBeenUp: Bool
    }

    package enum Removal: Sendable, Equatable {
        case refused(String)
        /// Its copies move to other nodes first.
        case afterDrain
        case now
    }

    package let osds: [OSD]
    package let hasPool: Bool
    let size: Int
    let minSize: Int
    let quorum: [String]
    /// The messages of Ceph's health checks, by their names.
    let checks: [String: String]
    private let isRemapping: Bool
    private var unsettledGroups: Int64
    /// The sizes of the volumes' images; nil while the pool does not respond.
    package var images: [String: Int64]?

    /// From `ceph osd dump` and `ceph status`.
    package init(map: JSON, status: JSON) {
        osds = (map["osds"]?.array ?? []).map {
            OSD(
                number: $0["osd"]?.integer ?? -1, uuid: $0["uuid"]?.string ?? "",
                isUp: $0["up"] == 1, hasBeenUp: $0["up_from"] != 0)
        }
        let pool: JSON? = map["pools"]?.array?.first
        hasPool = pool != nil
        size = Int(pool?["size"]?.integer ?? 0)
        minSize = Int(pool?["min_size"]?.integer ?? 0)
        unsettledGroups = pool?["pg_num"]?.integer ?? 1
        isRemapping = map["pg_temp"]?.array?.isEmpty == false
        quorum = status["quorum_names"].strings
        var checks: [String: String] = [:]
        for (name, check) in status["health"]?["checks"]?.object ?? [:] {
            checks[name] = check["summary"]?["message"]?.string
        }
        self.checks = checks
    }

    /// Takes an OSD's `dump_pgstate_history`: without a manager, nobody else knows this.
    package mutating func addGroups(_ history: JSON) {
        let clean: JSON = "Started/Primary/Active/Clean"
        unsettledGroups -= Int64((history["pgs"]?.array ?? []).count { $0["currently"] == clean })
    }

    /// Every placement group serves, and all its OSDs that are up have its data.
    package var isSettled: Bool { unsettledGroups == 0 }

    /// And no copy is about to move.
    package var isAtRest: Bool { isSettled && !isRemapping }

    package func osd(of member: StorageMember) -> OSD? { osds.first { $0.uuid == member.uuid } }

    /// The pool's settings to change, in order. A write needs two copies as soon as there are two:
    /// any sooner would stall the volumes until the second is built.
    package var poolChanges: [(name: String, value: Int)] {
        let wanted: Int = min(StorageCluster.copies, osds.count(where: \.hasBeenUp))
        guard hasPool, wanted > 0 else { return [] }
        // Ceph resets min_size with the size.
        guard size == wanted else { return [("size", wanted), ("min_size", min(minSize, wanted))] }
        let isDue: Bool = minSize < min(2, size) && isAtRest && osds.count(where: \.isUp) > 1
        return isDue ? [("min_size", 2)] : []
    }

    /// - Parameter isForced: accepts fewer copies, but never none.
    package func removal(
        of member: StorageMember, from cluster: StorageCluster, isForced: Bool
    ) -> Removal {
        guard let osd = osd(of: member), osd.hasBeenUp, hasPool else { return .now }
        let others: [OSD] = osds.filter { $0.uuid != osd.uuid && $0.hasBeenUp }
        guard let images, isSettled, !osd.isUp || (others.allSatisfy(\.isUp) && isAtRest) else {
            return .refused("its copies may be needed: see \"podmesh storage status\", and retry")
        }
        guard osd.isUp else { return .now }
        var rest: StorageCluster = cluster
        rest[member.name] = nil
        if others.isEmpty, !images.isEmpty {
            return .refused("it has the last copy of \(images.count) volumes; delete them first")
        }
        guard images.values.reduce(0, +) <= rest.capacityBytes else {
            return .refused("the volumes would not fit on the other nodes; grow those first")
        }
        if others.count >= StorageCluster.copies { return .afterDrain }
        guard !isForced, !images.isEmpty else { return .now }
        return .refused(
            "volumes would be left with \(others.count) of 3 copies; enable storage on another "
                + "node first, or run \"podmesh storage disable --force\"")
    }
}
