import Base
import Gossip
package import Services

/// This node's DNS zone and Service proxy, and what the shell has been told about them.
///
/// A restarted node learns the Services one by one from gossip. Until it has probably heard of all,
/// its proxy rules are provisional, so that the kernel keeps those of the previous run.
///
/// Invariants:
/// 1. Every change of the zone or the rules is announced once.
/// 2. Rules that have stopped being provisional never become so again.
package struct ServicePublisher: Sendable {
    package private(set) var zone: DNSZone
    private var proxy: ServiceProxy
    private var isZoneStale: Bool = false
    private var isProxyStale: Bool = true
    private var areBalancedAddressesStale: Bool = false
    private(set) var areServicesKnown: Bool = false
    /// When the wait for gossip ends: shortly after the first Service, or after a long silence.
    private var waitEnd: Instant?
    /// Rows that are still being read from this node's Store; the rules wait for them.
    var recovery: AssignmentRecovery?
    /// All that the node has, whether the cluster's settings open them or not.
    var secondaryAddresses: [SecondaryAddress] = []

    init(_ configuration: DaemonConfiguration) {
        zone = DNSZone(
            domain: configuration.clusterDomain, podNetwork: configuration.proxy.clusterCIDR)
        proxy = ServiceProxy(configuration: configuration.proxy, machine: configuration.name)
    }

    var balancedAddresses: [BalancedAddress] { proxy.balancedAddresses }

    var deadline: Instant? {
        if recovery != nil { return .zero }
        if isZoneStale || isProxyStale { return .zero }
        return areServicesKnown ? nil : waitEnd
    }

    /// The node has started, and waits for gossip until `end` at most. The only voter may have led,
    /// and published its Services, before that.
    mutating func beginWaiting(until end: Instant) { waitEnd = min(waitEnd ?? end, end) }

    /// Applies a row of the assignment table.
    ///
    /// - Parameter pause: how long to wait for the other Services once the first has arrived.
    mutating func update(_ entry: AssignmentEntry, pause: Span, at now: Instant) {
        zone.update(entry)
        isZoneStale = true
        let wasBalanced: Bool = proxy.isBalanced(entry.key)
        if proxy.update(entry) { isProxyStale = true }
        if wasBalanced || proxy.isBalanced(entry.key) { areBalancedAddressesStale = true }
        guard !areServicesKnown, entry.service != nil else { return }
        waitEnd = min(waitEnd ?? .distantFuture, now + pause)
    }

    mutating func setFixedNames(_ text: String?) {
        let names: FixedNames = FixedNames(text ?? "")
        guard names != zone.fixedNames else { return }
        zone.fixedNames = names
        isZoneStale = true
    }

    mutating func setSilent(_ isSilent: Bool, node: MachineName) {
        if proxy.setSilent(isSilent, node: node) { isProxyStale = true }
    }

    mutating func useSecondaryAddresses(_ areOpen: Bool) {
        let open: [SecondaryAddress] = areOpen ? secondaryAddresses : []
        if open != proxy.secondaryAddresses { isProxyStale = true }
        proxy.secondaryAddresses = open
    }

    mutating func setUnpinned(_ isUnpinned: Bool, _ service: AssignmentKey) {
        guard proxy.unpinned.contains(service) != isUnpinned else { return }
        proxy.unpinned.formSymmetricDifference([service])
        isProxyStale = true
    }

    mutating func setTopologyZone(_ zone: String?, ofNode name: String) {
        if proxy.setZone(zone, ofNode: name) { isProxyStale = true }
    }

    /// Drops a node that gossip has forgotten, without making the rules stale.
    mutating func forget(_ node: MachineName) { _ = proxy.setSilent(false, node: node) }

    /// Returns true when the wait for gossip has just ended.
    mutating func wake(at now: Instant) -> Bool {
        guard !areServicesKnown, let end = waitEnd, end <= now else { return false }
        waitEnd = nil
        areServicesKnown = zone.hasServices
        zone.isComplete = true
        isProxyStale = true
        isZoneStale = true
        return true
    }

    /// Tells the shell what changed since the last call. Returns whether ``balancedAddresses`` may
    /// have changed.
    mutating func publish(into out: inout Outbox<DaemonEffect>) -> Bool {
        guard recovery == nil else { return false }
        if isZoneStale { out.append(.zoneChanged) }
        if isProxyStale { out.append(.setProxyRules(proxy, isProvisional: !areServicesKnown)) }
        defer { (isZoneStale, isProxyStale, areBalancedAddressesStale) = (false, false, false) }
        return areBalancedAddressesStale
    }
}
