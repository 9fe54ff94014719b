import Base
import Objects

/// Keeps an OSD behind a firewall from flapping. One that reaches its peers, but cannot be reached,
/// boots again each time they report it, and stalls all volumes until they report it again.
///
/// Each member probes the next one's OSD, and sets Ceph's flag `noup` on it while that fails.
///
/// Invariants:
/// 1. It marks no OSD down. A wrong probe costs nothing unless the OSD goes down for another reason.
/// 2. No flag stays while another OSD is down. The OSD's own node sees to that too, since the one
///    that set the flag may be cut off.
struct FlapGuard: Sendable {
    private static let periodMin: Span = .seconds(5)
    private static let periodMax: Span = .seconds(30)
    /// After a power cut, the map lists OSDs as up before they listen.
    private static let strikesMin: Int = 2

    private let node: String
    private(set) var due: Instant = .zero
    private var peer: StorageMember?
    private var isReachable: Bool = true
    /// How often the map has listed the peer's OSD as up since it was last reached.
    private var strikes: Int = 0
    private var lookingSince: Instant?

    init(node: String) { self.node = node }

    mutating func begin(_ view: StorageView, _ local: LocalStorage, at now: Instant) -> StorageTask?
    {
        guard due <= now, let cluster = view.cluster, cluster[node] != nil else { return nil }
        due = now + min(Self.periodMax, Self.periodMin + (now - (lookingSince ?? now)) / 8)
        let others: [StorageMember] = cluster.members.filter {
            $0.name != node && view.alive.contains($0.name)
        }
        let next: StorageMember? = others.first { $0.name > node } ?? others.first
        if next?.uuid != peer?.uuid { (isReachable, strikes) = (true, 0) }
        peer = next
        guard let next else { return look(if: local.isWaitingToBoot, at: now) }
        return StorageTask(.flapping, [.probeOSD(address: next.address)])
    }

    /// Returns the round's next task.
    mutating func onEnded(
        _ result: StorageResult, _ view: StorageView, _ local: LocalStorage, at now: Instant
    ) -> StorageTask? {
        guard let cluster = view.cluster else { return nil }
        if !view.alive.contains(peer?.name ?? "") { peer = nil }
        switch try? result.get() {
        case .probe(let isOpen):
            let wasReachable: Bool = exchange(&isReachable, with: isOpen)
            if isOpen { strikes = 0 }
            let isInDoubt: Bool? = peer.map {
                !isOpen || !wasReachable || view.report?.listsAsUnreachable($0.name) == true
            }
            return look(if: isInDoubt == true || local.isWaitingToBoot, at: now)
        case .ceph(let state):
            var actions: [StorageAction] = []
            if let own = Self.osd(of: node, cluster, state), own.isHeld, !state.canSpare(own) {
                actions.append(.setNoUp(osd: own.number, false))
            }
            if let name = peer?.name { actions += judge(name, cluster, state) }
            return actions.isEmpty ? nil : StorageTask(.flapping, actions)
        default: return nil
        }
    }

    private mutating func look(if isNeeded: Bool, at now: Instant) -> StorageTask? {
        lookingSince = isNeeded ? lookingSince ?? now : nil
        return isNeeded ? StorageTask(.flapping, [.inspectCeph(.maps)]) : nil
    }

    private mutating func judge(_ name: String, _ cluster: StorageCluster, _ state: CephState)
        -> [StorageAction]
    {
        guard let osd = Self.osd(of: name, cluster, state) else { return [] }
        if !isReachable, osd.isUp { strikes += 1 }
        // One that is merely stopped is down without a flag.
        let isBlocked: Bool =
            !isReachable && (osd.isHeld || (osd.isUp && strikes >= Self.strikesMin))
        let isHeld: Bool = isBlocked && state.canSpare(osd)
        var actions: [StorageAction] =
            isHeld == osd.isHeld ? [] : [.setNoUp(osd: osd.number, isHeld)]
        guard isBlocked else { return actions }
        // Ceph never fails a metadata server that reaches the monitors.
        if isHeld, !osd.isUp, cluster.isSharing, cluster.metadataServerCount > 1 {
            actions.append(.failMetadataServer(node: name))
        }
        let warning: StorageWarning = StorageWarning(
            subject: ObjectKey(.nodes, name: name), uid: name, reason: "OSDUnreachable",
            message: "\(node) cannot connect to the OSD on \(name); \(StorageReport.openPorts)")
        return actions + [.warn(warning)]
    }

    /// A removal sets the flag too.
    private static func osd(of name: String, _ cluster: StorageCluster, _ state: CephState)
        -> CephState.OSD?
    {
        cluster[name].flatMap { $0.isGivenUp ? nil : state.osd(of: $0) }
    }
}
