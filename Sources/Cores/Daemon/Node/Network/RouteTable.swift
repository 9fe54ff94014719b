import Base
import JSON
import Objects
import PodRoutes

/// The routes to the Pods of other nodes, and what the shell has been told about them.
///
/// Invariants:
/// 1. The shell gets only complete sets, in the order of node names: nothing is published before
///    all Nodes have been loaded.
/// 2. The first set is published even when it is empty, to remove the routes of a previous run.
///    After that, only changes are.
struct RouteTable: Sendable {
    /// What this node's own Node says, which is what its peers go by, too.
    struct OwnNode: Equatable, Sendable {
        let podCIDR: String?
        /// Whether it has a WireGuard key.
        let isEncrypting: Bool
        let tunnelPeers: TunnelPeers

        init(_ json: JSON?) {
            let node: Node = Node(json ?? [:])
            (podCIDR, isEncrypting) = (node.podCIDR, node.wireGuard != nil)
            tunnelPeers = TunnelPeers(node)
        }
    }

    private(set) var routesByNode: [String: PodRoute] = [:]
    /// Nil until the Nodes are loaded.
    private var published: [PodRoute]?
    private var isStale: Bool = false
    var own: OwnNode = OwnNode(.none)
    var rehearsal: RehearsalState = RehearsalState()

    var isLoaded: Bool { published != nil }

    /// Replaces all routes with those of the Store's Nodes.
    mutating func load(_ routes: [String: PodRoute], into out: inout Outbox<DaemonEffect>) {
        routesByNode = routes
        isStale = true
        publish(into: &out)
    }

    /// Has no effect before the Nodes are loaded.
    mutating func set(_ route: PodRoute?, ofNode name: String) {
        guard isLoaded, routesByNode[name] != route else { return }
        routesByNode[name] = route
        isStale = true
    }

    mutating func publish(into out: inout Outbox<DaemonEffect>) {
        guard isStale else { return }
        isStale = false
        let routes: [PodRoute] = routesByNode.keys.sorted().compactMap { routesByNode[$0] }
        guard routes != published else { return }
        published = routes
        out.append(.setRoutes(routes))
    }
}
