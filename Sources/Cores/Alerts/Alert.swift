package import Base
import Diagnosis
package import Objects

/// A state of the cluster that somebody should know of.
package struct Alert: Sendable, Equatable, Codable {
    /// The most urgent first.
    package enum Kind: String, Sendable, Codable, CaseIterable {
        case noQuorum = "NoQuorum"
        case nodeDown = "NodeDown"
        case storageDegraded = "StorageDegraded"
        case operationFailed = "OperationFailed"
        case backupFailed = "BackupFailed"
        case diskFilling = "DiskFilling"
        case crashLoop = "CrashLoop"

        var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
    }

    package let kind: Kind
    /// Such as `node/a`, or `shop/deployment/web` with the namespace.
    package let object: String
    package let message: String
    package let fix: String
    package var since: WallTime = WallTime(seconds: 0)

    package init(_ kind: Kind, _ object: String, _ message: String, fix: String) {
        (self.kind, self.object, self.message, self.fix) = (kind, object, message, fix)
    }

    var key: String { "\(kind.rawValue) \(object)" }
}

/// A time in which a node was off or unreachable.
package struct Outage: Sendable, Equatable, Codable {
    package let node: String
    /// The same as ``until`` if no leader has seen it, and only a new boot tells of it.
    package let from: WallTime
    package var until: WallTime?
}

/// What the leader has found and sent: the ConfigMap `podmesh-alerts` in `kube-system`.
package struct AlertLedger: Sendable, Equatable, Codable {
    package static let key: ObjectKey = ObjectKey(
        .configMaps, namespace: "kube-system", name: "podmesh-alerts")
    private static let outagesMax: Int = 100
    private static let outageLifetime: Span = .minutes(7 * 24 * 60)

    package var alerts: [Alert] = []
    /// The oldest first.
    package private(set) var outages: [Outage] = []
    /// By node.
    private var bootIDs: [String: String] = [:]
    /// By the receiver's name.
    package var mailboxes: [String: Mailbox] = [:]

    package init() {}

    /// - Parameter nodes: all that the cluster has.
    package mutating func noteOutages(of nodes: [Node], at now: WallTime) {
        for index in outages.indices where outages[index].until == nil {
            let node: Node? = nodes.first { $0.name == outages[index].node }
            if node?.isReady != false { outages[index].until = max(now, outages[index].from) }
        }
        for node in nodes where node.readiness == "Unknown" || node.isShuttingDown {
            guard !outages.contains(where: { $0.node == node.name && $0.until == nil })
            else { continue }
            outages.append(Outage(node: node.name, from: now))
        }
        let known: [String: String] = exchange(&bootIDs, with: [:])
        for node in nodes {
            bootIDs[node.name] = node.bootID ?? known[node.name]
            guard let former = known[node.name], former != bootIDs[node.name],
                !outages.contains(where: {
                    $0.node == node.name && now - ($0.until ?? now) < .seconds(30)
                })
            else { continue }
            outages.append(Outage(node: node.name, from: now, until: now))
        }
        // Only a new entry pushes old ones out, so a clock that is wrong for a while loses none.
        guard outages.last?.from == now else { return }
        outages = Array(recentOutages(at: now).suffix(Self.outagesMax))
    }

    package func recentOutages(at now: WallTime) -> [Outage] {
        outages.filter { now - ($0.until ?? now) < Self.outageLifetime }
    }
}

/// What a node tells the leader about itself.
package struct NodeCheck: Sendable, Equatable, Codable {
    /// How full its disk is, less what the kubelet would free by itself.
    package var diskPercent: Int
    /// The same for mounted PVCs that are not on that disk, by `NAMESPACE/NAME`.
    package var claimPercents: [String: Int]
    package var hasSnapshotFailed: Bool

    package init(diskPercent: Int, claimPercents: [String: Int], hasSnapshotFailed: Bool) {
        (self.diskPercent, self.claimPercents) = (diskPercent, claimPercents)
        self.hasSnapshotFailed = hasSnapshotFailed
    }
}
