import Base
import Gossip
import JSON
import Objects
import Services
import Store

extension DaemonCore {
    mutating func wakeServices(at now: Instant) {
        if services.wake(at: now) {
            if !observed.hasStarted { restartPolicies() }
            // Where nobody speaks of Services, an old Store is better than none.
            if worker == nil, observed.hasStarted || !services.areServicesKnown {
                services.recovery = AssignmentRecovery(store.snapshot, rowBytesMax: rowBytesMax)
            }
        }
        publishMissingAssignments(at: now)
    }

    mutating func wakeConnections(at now: Instant, into out: inout Outbox<DaemonEffect>) {
        guard let deadline = connections.deadline, deadline <= now else { return }
        let sweep: ConnectionSweep? = connections.wake(at: now) { [gossip] name in
            MachineName(name).flatMap { gossip.contact($0)?.lastHeard }
        }
        if let sweep { out.append(.sweepConnections(sweep)) }
    }

    /// Adds the rows that the Store has and the table lacks: those who know them may be away, and
    /// after a restart of all machines there may be more than rumors carry in time.
    private mutating func publishMissingAssignments(at now: Instant) {
        guard var recovery = services.recovery.take(), !leadership.isControlling else { return }
        let limit: Int = configuration.limits.controlLoadMax
        for row in recovery.nextRows(missingFrom: gossip.table, limit: limit) {
            stepGossip(.publish(row), at: now)
        }
        if !recovery.isDone { services.recovery = recovery }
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
            if key == ClusterSettings.key { reloadSettings() }
            guard key.resource == .nodes else { continue }
            if key.name == configuration.name.text {
                guard RouteTable.OwnNode(json) == routes.own else {
                    return reloadNetwork(at: now, into: &out)
                }
                reloadLoadBalancer()
            }
            noteNodeZone(key.name, json)
            if let member = MachineName(key.name).flatMap({ gossip[$0] }), member.isWorker {
                noteAnnouncer(member, at: now)
            }
            // Named without its argument, the method would be kept with a copy of this core.
            let route = json.flatMap { self.route($0) }
            routes.set(route, ofNode: key.name)
        }
        routes.publish(into: &out)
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
            noteNodeZone(key.name, json)
        }
        self.routes.load(routes, into: &out)
        connections.noteDeletions(except: Set(routes.keys), at: now)
        reloadPinning()
        reloadSettings()
    }

    private mutating func reloadSettings() {
        let settings: ClusterSettings = ClusterSettings(object(ClusterSettings.key) ?? [:])
        connections.setEnabled(settings.resetsConnections)
        reloadLoadBalancer()
    }

    private mutating func noteNodeZone(_ name: String, _ json: JSON?) {
        let zone = json?["metadata"]?["labels"]?["topology.kubernetes.io/zone"]?.string
        services.setTopologyZone(zone, ofNode: name)
        if let node = MachineName(name) { membership.noteZone(zone, of: node) }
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
        route.isProbed = TunnelPeers.isUnderstood(by: node)
        guard wireGuard == nil else { return route }
        route.isTunnelled = !isNear || (route.isProbed && stage == .inUse)
        route.triesTunnel = isNear && route.isProbed && stage == .trial
        return route
    }

    /// Nil until this node has a Pod CIDR, and its Store has been current.
    package var podPaths: PathMonitor.View? {
        guard let podCIDR = routes.own.podCIDR else { return nil }
        let peers: [String: PodRoute] = routes.routesByNode.filter { name, route in
            route.isProbed && MachineName(name).flatMap { gossip[$0] }?.status == .alive
        }
        return PathMonitor.View(podCIDR: podCIDR, peers: peers, tunnelPeers: routes.own.tunnelPeers)
    }
}
