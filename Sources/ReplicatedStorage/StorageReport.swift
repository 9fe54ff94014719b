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

    package let health: Health
    package let capacityBytes: Int64
    /// What no volume has been promised; zero while that is unknown.
    package let freeBytes: Int64
    /// Each says what is wrong and, after a semicolon, what to do.
    package private(set) var problems: [String] = []

    /// - Parameter state: nil if the monitors do not respond.
    package init(_ cluster: StorageCluster, _ state: CephState?) {
        capacityBytes = cluster.capacityBytes
        freeBytes = max(0, capacityBytes - (state?.images?.values.reduce(0, +) ?? capacityBytes))
        guard let state else {
            health = .unavailable
            problems = [
                "Ceph's monitors have no quorum; start the storage nodes, or if most are lost for "
                    + "good, run \"podmesh storage recover\""
            ]
            return
        }
        var problems: [String] = cluster.members.filter {
            state.osd(of: $0)?.isUp != true || !state.quorum.contains($0.name)
        }.map {
            "storage on \($0.name) is down; start it and read its /var/log/podmesh-ceph-*.log, or "
                + "run \"podmesh storage disable \($0.name)\" if it is lost for good"
        }
        if !state.isSettled || state.images == nil || !state.poolChanges.isEmpty {
            problems.append("some data lacks copies; wait until they are rebuilt")
        }
        if let missing = cluster.missingProtection {
            problems.append("\(missing); run \"podmesh storage enable\" on three nodes")
        }
        for (check, fix) in Self.fixes {
            if let message = state.checks[check] { problems.append("\(message); \(fix)") }
        }
        health = state.images == nil ? .unavailable : problems.isEmpty ? .healthy : .degraded
        self.problems = problems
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

    package var writes: [ObjectWrite] {
        [
            .create(.configMaps, Self.key.emptyObject),
            .patch(Self.key, ["data": ["report": .string(json.text)]]),
        ]
    }
}
