import Base
package import JSON
package import Objects

/// Health and free space. The coordinator keeps it in the ConfigMap `podmesh-storage` in
/// `kube-system`, for `doctor`, metrics and the dashboard.
package struct StorageReport: Sendable, Equatable {
    package enum Health: String, Sendable, CaseIterable {
        case healthy, degraded, unavailable
    }

    package static let key: ObjectKey = ObjectKey(
        .configMaps, namespace: "kube-system", name: "podmesh-storage")

    /// Ceph's other checks are about its manager, or repeat what is said here.
    private static let fixes: [(check: String, fix: String)] = [
        ("MON_CLOCK_SKEW", "synchronize the nodes' clocks"),
        ("MON_DISK_CRIT", "free space in its data directory"),
        ("OSD_NEARFULL", growth), ("OSD_BACKFILLFULL", growth), ("OSD_FULL", growth),
    ]
    private static let growth: String = "run \"podmesh storage enable\" with a larger size"
    static let openPorts: String = "allow TCP ports 3310 to 3326 between the storage nodes"

    /// How many problems of single volumes are listed.
    private static let volumesMax: Int = 20

    package let health: Health
    package let capacityBytes: Int64
    /// What no volume has been promised; zero while that is unknown.
    package let freeBytes: Int64
    /// Each says what is wrong and, after a semicolon, what to do.
    package private(set) var problems: [String] = []

    /// - Parameters:
    ///   - state: nil if the monitors do not respond.
    ///   - expected: the images that had a PersistentVolume before Ceph was asked.
    package init(
        _ cluster: StorageCluster, _ state: CephState?,
        _ objects: StorageObjects = StorageObjects(), expected: Set<String> = []
    ) {
        capacityBytes = cluster.capacityBytes
        freeBytes = state?.pool.map { cluster.freeBytes(beside: $0.allocations(objects)) } ?? 0
        problems = state.map { Self.problems(of: cluster, $0) } ?? [MemberPlanner.noQuorum]
        problems += cluster.members.compactMap(\.diskProblem) + cluster.restartProblems
        problems += cluster.overrun.sorted().map(OverrunGuard.problem)
        if let pool = state?.pool {
            problems += Self.problems(of: objects, pool, expected: expected).prefix(Self.volumesMax)
        }
        health = state?.pool == nil ? .unavailable : problems.isEmpty ? .healthy : .degraded
    }

    /// Nodes look for these words in the reports of other releases.
    private static func outage(on node: String) -> String { "storage on \(node) is down;" }
    private static func blockage(on node: String) -> String { "the OSD on \(node) is unreachable;" }

    func listsAsDown(_ node: String) -> Bool {
        problems.contains { $0.hasBytePrefix(Self.outage(on: node)) }
    }

    func listsAsUnreachable(_ node: String) -> Bool {
        problems.contains { $0.hasBytePrefix(Self.blockage(on: node)) }
    }

    private static func problems(of cluster: StorageCluster, _ state: CephState) -> [String] {
        let names: Set<String> = Set(state.monitors.keys).union(cluster.members.map(\.name))
        var problems: [String] = names.sorted().flatMap { name -> [String] in
            let osd: CephState.OSD? = cluster[name].flatMap(state.osd)
            let own: [String] = [problem(on: name, osd, state)].compactMap { $0 }
            guard let stage = cluster[name]?.removal else { return own }
            let removal: String =
                "storage on \(name) is being removed; \"podmesh storage disable \(name)\" "
                + "shows how far that has come"
            // The removal waits for the OSD, which nodes repair only if it is listed here.
            return [removal] + (stage == .requested && osd?.isUp == false ? own : [])
        }
        if state.pool == nil, state.osds.contains(where: { !$0.isUp }) {
            problems.append(CephState.stalled)
        } else if !state.isAtRest || state.pool == nil || !state.poolChanges.isEmpty {
            problems.append("some data lacks copies; wait until they are rebuilt")
        }
        if let missing = cluster.missingProtection {
            problems.append("\(missing); run \"podmesh storage enable\" on three nodes")
        }
        for (check, fix) in fixes {
            if let message = state.checks[check] { problems.append("\(message); \(fix)") }
        }
        return problems + (cluster.isSharing ? sharingProblems(of: cluster, state) : [])
    }

    private static func problem(on name: String, _ osd: CephState.OSD?, _ state: CephState)
        -> String?
    {
        let ifLost: String = "or run \"podmesh storage disable \(name)\" if it is lost for good"
        if osd?.isHeld == true {
            return "\(blockage(on: name)) check that the node is on and \(openPorts), \(ifLost)"
        }
        if osd?.isUp == true, !state.quorum.contains(name) {
            return "the monitor on \(name) has not joined yet; if that lasts, check that the "
                + "node is on, allow TCP port 3310, and read its /var/log/podmesh-ceph-mon.log"
        }
        guard osd?.isUp == true else {
            return "\(outage(on: name)) start it and read its /var/log/podmesh-ceph-*.log, "
                + ifLost
        }
        return osd?.isIn == true
            ? nil
            : "storage on \(name) takes no data; run \"podmesh storage enable\" or "
                + "\"podmesh storage disable\" there"
    }

    private static func sharingProblems(of cluster: StorageCluster, _ state: CephState) -> [String]
    {
        let fix: String = "if that lasts, read /var/log/podmesh-ceph-mds.log on the storage nodes"
        let outages: [String] = ["MDS_DAMAGE", "MDS_READ_ONLY", "MDS_ALL_DOWN", "FS_DEGRADED"]
        var problems: [String] = [cluster.missingMetadataServers].compactMap { $0 }
        if let message = outages.compactMap({ state.checks[$0] }).first {
            problems.append("ReadWriteMany volumes do not serve: \(message); \(fix)")
        } else if state.checks["MDS_INSUFFICIENT_STANDBY"] != nil, cluster.metadataServerCount > 1 {
            problems.append("ReadWriteMany volumes have no standby metadata server; \(fix)")
        }
        if let message = state.blockingClient {
            problems.append(
                "a hung mount blocks a ReadWriteMany volume: \(message); if that lasts, reboot "
                    + "the node that is named after \"Client\"")
        } else if let message = state.checks["MDS_SLOW_REQUEST"] {
            problems.append("ReadWriteMany volumes stall: \(message); \(fix)")
        }
        return problems
    }

    private static func problems(
        of objects: StorageObjects, _ pool: PoolContents, expected: Set<String>
    ) -> [String] {
        let kept: [String] = objects.volumes.filter { !$0.isBeingDeleted }.compactMap(\.image)
        let broken: [String] = kept.filter { pool.broken.contains($0) && expected.contains($0) }
        return objects.claims(missingFrom: pool, expected: expected).map(\.lossProblem)
            + broken.map {
                "the image \($0) cannot be opened; delete its PVC, and restore the data"
            }
            + objects.attachments.filter(\.isImport).map {
                "an import into \($0.persistentVolumeName ?? "") has not finished; if it was "
                    + "interrupted, repeat it or run \"kubectl delete volumeattachment \($0.name)\""
            }
    }

    package init?(configMap: JSON) {
        let text: String = configMap["data"]?["report"]?.string ?? ""
        guard let json = try? JSON(parsing: Array(text.utf8)),
            let health = json["health"]?.string.flatMap(Health.init)
        else { return nil }
        self.health = health
        capacityBytes = json["capacityBytes"]?.integer ?? 0
        freeBytes = json["freeBytes"]?.integer ?? 0
        problems = json["problems"].strings
    }

    package var json: JSON {
        [
            "health": .string(health.rawValue), "capacityBytes": .integer(capacityBytes),
            "freeBytes": .integer(freeBytes), "problems": .array(problems.map(JSON.string)),
        ]
    }

    var writes: [ObjectWrite] {
        [
            .create(.configMaps, Self.key.emptyObject),
            .patch(Self.key, ["data": ["report": .string(json.text)]]),
        ]
    }
}
