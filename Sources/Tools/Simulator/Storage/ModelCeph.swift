import Base
import JSON
import ReplicatedStorage

/// Ceph's OSD map, the copies of its placement groups, and its images.
struct ModelCeph {
    struct OSD {
        let uuid: String
        var isUp: Bool = false
        var isIn: Bool = true
        var isHeld: Bool = false
        var hasBeenUp: Bool = false
    }

    struct Image {
        var bytes: Int64
        var isNew: Bool
        var isClone: Bool = false
        var hasSnapshot: Bool = false
        /// Half removed.
        var isBroken: Bool = false
        var watchers: [String] = []
    }

    static let groupCount: Int = 6

    var monitors: ModelMonitors = ModelMonitors()
    var osds: [Int64: OSD] = [:]
    var epoch: Int64 = 1
    var trimmedEpoch: Int64 = 0
    var pool: (size: Int, minSize: Int)?
    var release: (monitors: String, required: String) = ("pacific", "pacific")
    /// For each placement group, the UUIDs of the disks that hold all of it.
    var copies: [Set<String>] = []
    var images: [String: Image] = [:]
    /// Of each OSD.
    var usedBytes: Int64 = 0
    var blocklist: Set<String> = []
    /// By name.
    var users: [String: CephUser] = [:]
    var shared: ModelFileSystem = ModelFileSystem()
    /// Without a quorum, the map still lists an OSD as up after its process has ended.
    private var running: Set<String> = []

    private var up: Set<String> { Set(osds.values.filter(\.isUp).map(\.uuid)) }

    /// Where a placement group belongs.
    func targets(of group: Int) -> [Int64] {
        let ranked: [Int64] = osds.filter { $0.value.isIn && $0.value.hasBeenUp }.keys.sorted {
            (($0 + 1) * Int64(group + 1) % 11, $0) < (($1 + 1) * Int64(group + 1) % 11, $1)
        }
        return Array(ranked.prefix(pool?.size ?? 0))
    }

    private func reachableTargets(of group: Int) -> [String] {
        targets(of: group).compactMap { osds[$0] }.filter(\.isUp).map(\.uuid)
    }

    private func isActive(_ group: Int) -> Bool {
        copies[group].intersection(up).intersection(running).count >= max(1, pool?.minSize ?? 1)
    }

    private func isClean(_ group: Int) -> Bool {
        isActive(group) && reachableTargets(of: group).allSatisfy(copies[group].contains)
    }

    var serves: Bool { pool != nil && copies.indices.allSatisfy(isActive) }
    var isClean: Bool { pool != nil && copies.indices.allSatisfy(isClean) }

    mutating func createPool() {
        guard pool == nil else { return }
        pool = (1, 1)
        copies = (0..<Self.groupCount).map { Set(reachableTargets(of: $0)) }
    }

    /// - Parameter running: the UUIDs of the OSDs whose processes run at their node's address.
    mutating func advance(running: Set<String>, _ random: inout Random) {
        self.running = running
        monitors.advance()
        guard !monitors.quorum.isEmpty else { return }
        for (number, osd) in osds.sorted(by: { $0.key < $1.key }) {
            let isUp: Bool = running.contains(osd.uuid) && (osd.isUp || !osd.isHeld)
            guard isUp != osd.isUp, !isUp || random.chance(0.5) else { continue }
            osds[number]?.isUp = isUp
            osds[number]?.hasBeenUp = true
            epoch += 1
        }
        for group in copies.indices where !copies[group].isDisjoint(with: up) {
            let wanted: [String] = reachableTargets(of: group)
            if let missing = wanted.first(where: { !copies[group].contains($0) }) {
                if random.chance(0.1) { copies[group].insert(missing) }
            } else if wanted.count == pool?.size {
                copies[group].subtract(up.subtracting(wanted))
            }
        }
    }

    /// What Ceph's tools would print.
    func state(_ depth: StorageAction.Depth) -> CephState {
        let ordered: [(key: Int64, value: OSD)] = osds.sorted { $0.key < $1.key }
        let list: [JSON] = ordered.map { number, osd in
            [
                "osd": .integer(number), "uuid": .string(osd.uuid), "up": osd.isUp ? 1 : 0,
                "in": osd.isIn ? 1 : 0, "up_from": osd.hasBeenUp ? 1 : 0,
                "state": osd.isHeld ? ["noup"] : [],
            ]
        }
        var map: JSON = [
            "epoch": .integer(epoch), "osds": .array(list),
            "require_osd_release": .string(release.required),
        ]
        if let pool {
            let fields: JSON = [
                "size": .integer(Int64(pool.size)), "min_size": .integer(Int64(pool.minSize)),
                "pg_num": .integer(Int64(Self.groupCount)),
            ]
            let others: [JSON] = shared.pools.sorted { $0.key < $1.key }.map { name, pool in
                [
                    "pool_name": .string(name), "size": .integer(Int64(pool.size)),
                    "min_size": .integer(Int64(pool.minSize)), "pg_num": 0,
                ]
            }
            map["pools"] = .array([fields] + others)
        }
        map["blocklist"] = .object(JSONObject(blocklist.sorted().map { ($0, JSON.string("")) }))
        let addresses: [JSON] = (monitors.map?.addresses ?? [:]).sorted(by: <).map {
            ["name": .string($0), "addr": .string("\($1):3310/0")]
        }
        let quorum: JSON = [
            "quorum_names": .array(monitors.quorum.map(JSON.string)),
            "monmap": [
                "mons": .array(addresses), "min_mon_release": 16,
                "min_mon_release_name": .string(release.monitors),
            ],
        ]
        var state: CephState = CephState(map: map, quorum: quorum)
        for (number, osd) in ordered where osd.isUp && depth >= .groups {
            state.addGroups(["pgs": .array(groups(on: osd))], of: number)
        }
        if depth >= .images, serves { state.pool = contents }
        return state
    }

    private func groups(on osd: OSD) -> [JSON] {
        copies.indices.filter { copies[$0].contains(osd.uuid) }.map { group in
            let isPrimary: Bool = copies[group].intersection(up).min() == osd.uuid
            let state: JSON =
                isPrimary && isClean(group) ? "Started/Primary/Active/Clean" : "Started/Stray"
            return ["pg": .string("1.\(group)"), "currently": state]
        }
    }

    var contents: PoolContents {
        var details: [JSON] = []
        for (name, image) in images.sorted(by: { $0.key < $1.key }) where !image.isBroken {
            var entry: JSON = ["image": .string(name), "size": .integer(image.bytes)]
            if image.isClone { entry["parent"] = [:] }
            details.append(entry)
            entry["snapshot"] = .string(PoolContents.exportSnapshot)
            if image.hasSnapshot { details.append(entry) }
        }
        return PoolContents(names: Array(images.keys), details: .array(details))
    }
}
