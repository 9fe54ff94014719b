import Base
import Objects

/// What came of connecting to another node's OSD.
package enum OSDPorts: Sendable {
    case open
    /// The OSD does not run, or a firewall rejects the connection.
    case closed
    case timedOut
}

/// Keeps an OSD behind a firewall down. One that reaches its peers, but cannot be reached, boots
/// again each time they report it, and stalls all volumes until they report it again.
///
/// Each member probes the next one's OSD, and holds it down with the flag `noup` while that fails.
///
/// Invariants:
/// 1. Only a node that reaches a third member's OSD holds one down: the fault may be its own.
/// 2. No flag stays while another OSD is down. The OSD's own node sees to that too, since the one
///    that set the flag may be cut off.
/// 3. During a rebuild, an OSD that still serves over old connections stays up: its copies count.
struct FlapGuard: Sendable {
    /// What was seen since the peer's OSD was last reached.
    private struct Outage: Sendable {
        /// The newest probe: of the peer, and of the third member.
        var ports: [OSDPorts] = []
        var probes: Int = 0
        /// How often Ceph's map has shown that it runs.
        var signsOfLife: Int = 0
        var bootEpoch: Int64?
        /// Whether it has been down, which ended its connections.
        var hasBeenDown: Bool = false

        var isCutOff: Bool { ports == [.timedOut, .timedOut] }
    }

    private static let periodMin: Span = .seconds(5)
    private static let periodMax: Span = .seconds(30)
    /// Packets get lost, and after a power cut the map lists OSDs as up before they listen.
    private static let strikesMin: Int = 3

    private let node: String
    private(set) var due: Instant = .zero
    private var peer: String?
    private var outage: Outage?
    private var lookingSince: Instant?

    init(node: String) { self.node = node }

    mutating func begin(_ view: StorageView, _ local: LocalStorage, at now: Instant) -> StorageTask?
    {
        guard due <= now, let cluster = view.cluster, cluster[node] != nil else { return nil }
        due = now + min(Self.periodMax, Self.periodMin + (now - (lookingSince ?? now)) / 8)
        let alive: [StorageMember] = cluster.members.filter { view.alive.contains($0.name) }
        let ring: [StorageMember] =
            alive.filter { $0.name > node } + alive.filter { $0.name < node }
        if ring.first?.name != peer { (peer, outage) = (ring.first?.name, nil) }
        guard peer != nil else { return look(if: local.isWaitingToBoot, at: now) }
        return StorageTask(.flapping, [.probeOSDs(addresses: ring.prefix(2).map(\.address))])
    }

    /// Returns the round's next task.
    mutating func onEnded(
        _ task: StorageTask, _ result: StorageResult, _ view: StorageView, _ local: LocalStorage,
        at now: Instant
    ) -> StorageTask? {
        guard let cluster = view.cluster else { return nil }
        if !view.alive.contains(peer ?? "") { (peer, outage) = (nil, nil) }
        if case .success(.ports(let ports)) = result {
            return onProbed(ports, view, local, at: now)
        }
        guard task.actions == [.inspectCeph(.maps)] else { return nil }
        var actions: [StorageAction] = []
        var isBlocked: Bool = false
        if case .success(.ceph(let state)) = result {
            if let own = Self.osd(of: node, cluster, state), own.isHeld, !state.canSpare(own) {
                actions.append(.allowBoot(osd: own.number))
            }
            if let peer, let osd = Self.osd(of: peer, cluster, state) {
                isBlocked = observe(osd)
                actions += steps(for: osd, on: peer, isBlocked: isBlocked, cluster, state)
            }
        }
        return Self.task(actions + warnings(view, isBlocked: isBlocked))
    }

    private mutating func onProbed(
        _ ports: [OSDPorts], _ view: StorageView, _ local: LocalStorage, at now: Instant
    ) -> StorageTask? {
        guard let peer else { return nil }
        let hasChanged: Bool = (outage == nil) != (ports.first == .open)
        outage = ports.first == .open ? nil : outage ?? Outage()
        outage?.ports = ports
        outage?.probes += 1
        if hasChanged { (lookingSince, due) = (nil, min(due, now + Self.periodMin)) }
        let isListed: Bool =
            view.report.map { $0.listsAsUnreachable(peer) || $0.listsAsDown(peer) } ?? false
        let isInDoubt: Bool = outage != nil || hasChanged || isListed
        let next: StorageTask? = look(if: isInDoubt || local.isWaitingToBoot, at: now)
        // A node that reaches no OSD would probably wait for the monitors in vain.
        guard outage?.isCutOff == true, !local.isWaitingToBoot else { return next }
        return Self.task(warnings(view, isBlocked: false))
    }

    private static func task(_ actions: [StorageAction]) -> StorageTask? {
        actions.isEmpty ? nil : StorageTask(.flapping, actions)
    }

    private mutating func look(if isNeeded: Bool, at now: Instant) -> StorageTask? {
        lookingSince = isNeeded ? lookingSince ?? now : nil
        return isNeeded ? StorageTask(.flapping, [.inspectCeph(.maps)]) : nil
    }

    /// Returns whether it runs and cannot be reached. One that flaps fast is seldom seen up.
    private mutating func observe(_ osd: CephState.OSD) -> Bool {
        guard var seen = outage else { return false }
        let hasBooted: Bool = seen.bootEpoch ?? osd.bootEpoch != osd.bootEpoch
        let isRunning: Bool = osd.isUp || hasBooted
        seen.bootEpoch = osd.bootEpoch
        if hasBooted || !osd.isUp { seen.hasBeenDown = true }
        if isRunning { seen.signsOfLife += 1 }
        outage = seen
        return osd.isHeld || (isRunning && seen.signsOfLife >= Self.strikesMin)
    }

    private func steps(
        for osd: CephState.OSD, on peer: String, isBlocked: Bool, _ cluster: StorageCluster,
        _ state: CephState
    ) -> [StorageAction] {
        guard isBlocked, state.canSpare(osd) else {
            return osd.isHeld ? [.allowBoot(osd: osd.number)] : []
        }
        guard let outage, outage.ports.last == .open, outage.hasBeenDown || !state.isRemapping
        else { return [] }
        // Ceph never fails a metadata server that reaches the monitors.
        let hasStandby: Bool = cluster.isSharing && cluster.metadataServerCount > 1
        return (osd.isUp || !osd.isHeld ? [.holdDown(osd: osd.number)] : [])
            + (hasStandby ? [.failMetadataServer(node: peer)] : [])
    }

    /// Timeouts need no word from Ceph, whose monitors may be behind the firewall too.
    private func warnings(_ view: StorageView, isBlocked: Bool) -> [StorageAction] {
        guard view.hasLeader, let peer, let outage,
            isBlocked || (outage.ports.first == .timedOut && outage.probes >= Self.strikesMin)
        else { return [] }
        let subject: String = outage.isCutOff ? node : peer
        let target: String = outage.isCutOff ? "the OSDs of other nodes" : "the OSD on \(peer)"
        let warning: StorageWarning = StorageWarning(
            subject: ObjectKey(.nodes, name: subject), uid: subject, reason: "OSDUnreachable",
            message: "\(node) cannot connect to \(target); \(StorageReport.openPorts)")
        return [.warn(warning)]
    }

    /// A removal sets the flag too.
    private static func osd(of name: String, _ cluster: StorageCluster, _ state: CephState)
        -> CephState.OSD?
    {
        cluster[name].flatMap { $0.isGivenUp ? nil : state.osd(of: $0) }
    }
}
