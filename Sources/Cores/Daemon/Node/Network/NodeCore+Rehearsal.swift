import Base
import Objects
import PodRoutes
import Services

/// What the shell has been told of a ``Rehearsal``.
struct RehearsalState: Sendable {
    var current: Rehearsal?
    var published: RehearsalRules?
    /// Until then the kernel may have the rules of a cluster that this node has left.
    var hasPublished: Bool = false
}

extension NodeCore {
    /// Call it once the routes and settings are loaded. Its effect precedes the kubelet's.
    mutating func publishRehearsal(into out: inout Outbox<DaemonEffect>) {
        var rules: RehearsalRules?
        if let rehearsal = routes.rehearsal.current {
            // The original's Nodes have no addresses, and so no routes.
            let peers: [String] = routes.routesByNode.values.flatMap {
                [$0.podCIDR, "\($0.gateway)/32"]
            }
            let inside: [String] =
                peers + [routes.own.podCIDR ?? "", "\(configuration.address)/32"]
            rules = RehearsalRules(
                bridge: configuration.bridge,
                inside: inside.sorted().compactMap { IPv4Network($0) },
                allowed: rehearsal.networks)
        }
        guard !routes.rehearsal.hasPublished || rules != routes.rehearsal.published else { return }
        (routes.rehearsal.published, routes.rehearsal.hasPublished) = (rules, true)
        out.append(.setRehearsalRules(rules))
    }
}
