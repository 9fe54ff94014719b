import APIResources
import Base
import Gossip
import JSON
import Kubelet
import Objects
package import PodRoutes
import Services
import Store
import StoreViews

extension NodeRole {
    /// Returns whether the wait for the first Services has ended.
    @discardableResult
    mutating func wakeServices(at now: Instant) -> Bool {
        guard node.services.wake(at: now) else { return false }
        if !node.observed.hasStarted { node.restartPolicies() }
        if !node.routes.isLoaded {
            // DNS now forwards the queries that it has held, and must know which ones not to.
            let snapshot: Snapshot = isCatchingUp ? node.store.snapshot : storedSnapshot
            let settings: JSON = snapshot[Key(ClusterSettings.key)]?.parse() ?? [:]
            node.services.setFixedNames(ClusterSettings(settings)[.dnsHosts])
        }
        return true
    }
}

extension NodeCore {
    mutating func wakeConnections(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = connections.deadline, deadline <= now else { return }
        let sweep: ConnectionSweep? = connections.wake(at: now) { [gossip] name in
            MachineName(name).flatMap { gossip.contact($0)?.lastHeard }
        }
        if let sweep { out.append(.sweepConnections(sweep)) }
    }

    /// Keeps the routes to the Pods of every other machine, what zones the machines are in, and
    /// the load balancer's pool.
    mutating func updateNetwork(
        _ objects: [(ObjectKey, JSON?)], at now: Instant, into out: inout Outbox<DaemonEffect>
    ) {
        for (key, json) in objects where key.resource == .services { notePinning(of: key, json) }
        guard routes.isLoaded else { return }
        for (key, json) in objects where key.resource == .nodes {
            connections.note(json.map(Node.init), named: key.name, at: now)
        }
        for (key, json) in objects {
            if key == ClusterSettings.key { reloadSettings(at: now) }
            guard key.resource == .nodes else { continue }
            if key.name == configuration.name.text {
                guard RouteTable.OwnNode(json) == routes.own else {
                    return reloadNetwork(at: now, into: &out)
                }
                reloadLoadBalancer()
            }
            services.setTopologyZone(Self.zone(ofNode: json), ofNode: key.name)
            if let member = MachineName(key.name).flatMap({ gossip[$0] }), member.isWorker {
                noteAnnouncer(member, at: now)
            }
            // Named without its argument, the method would be kept with a copy of this core.
            let route = json.flatMap { self.route($0) }
            routes.set(route, ofNode: key.name)
        }
        routes.publish(into: &out)
        publishRehearsal(into: &out)
    }

    /// Only from a Store that has been current: an older one may lack Nodes, or their WireGuard
    /// keys, and the kernel's routes of the previous run are better.
    mutating func reloadNetwork(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        self.routes.own = RouteTable.OwnNode(
            object(ObjectKey(.nodes, name: configuration.name.text)))
        var routes: [String: PodRoute] = [:]
        for (key, json) in objects(in: .resource(group: "", resource: "nodes")) {
            routes[key.name] = route(json)
            connections.note(Node(json), named: key.name, at: now)
            services.setTopologyZone(Self.zone(ofNode: json), ofNode: key.name)
        }
        self.routes.load(routes, into: &out)
        connections.noteDeletions(except: Set(routes.keys), at: now)
        // Gossip may have told of a worker's offer before the Store had its Node's labels.
        for member in gossip.sortedMembers where member.isWorker { noteAnnouncer(member, at: now) }
        reloadPinning()
        reloadSettings(at: now)
        publishRehearsal(into: &out)
    }

    private mutating func reloadSettings(at now: Instant) {
        let settings: ClusterSettings = ClusterSettings(object(ClusterSettings.key) ?? [:])
        routes.rehearsal.current = Rehearsal(settings)
        stepKubelet(.settings(settings), at: now)
        services.setFixedNames(settings[.dnsHosts])
        reloadLoadBalancer()
    }

    static func zone(ofNode json: JSON?) -> String? {
        json?["metadata"]?["labels"]?["topology.kubernetes.io/zone"]?.string
    }

    /// Addresses are read and written anew: a machine says its own, and the kernel's tools would
    /// take whatever stands in them for commands.
    private func route(_ json: JSON) -> PodRoute? {
        let node = Node(json)
        guard node.name != configuration.name.text,
            let podCIDR = node.podCIDR.flatMap({ IPv4Network($0) }),
            let gateway = node.internalAddress.flatMap({ IPv4Address($0) })
        else { return nil }
        let wireGuard: WireGuardEndpoint? = routes.own.isEncrypting ? node.wireGuard : nil
        let isNear: Bool = configuration.neighbours?.contains(gateway) ?? true
        let stage: TunnelPeers.Stage = max(
            routes.own.tunnelPeers[node.name], TunnelPeers(node)[configuration.name.text])
        var route: PodRoute = PodRoute(
            podCIDR: podCIDR.description, gateway: gateway.description, wireGuard: wireGuard)
        guard wireGuard == nil else { return route }
        route.isTunnelled = !isNear || stage == .inUse
        route.triesTunnel = isNear && stage == .trial
        return route
    }

    /// Nil until this node has a Pod CIDR, and its Store has been current.
    package var podPaths: PathMonitor.View? {
        guard let podCIDR = routes.own.podCIDR else { return nil }
        let peers: [String: PodRoute] = routes.routesByNode.filter { name, _ in
            MachineName(name).flatMap { gossip[$0] }?.status == .alive
        }
        return PathMonitor.View(podCIDR: podCIDR, peers: peers, tunnelPeers: routes.own.tunnelPeers)
    }
}
