import Base
import Gossip
import JSON
import Objects
import Services
import Store

extension DaemonCore {
    /// Tells the shell what changed for DNS and the proxy in this step, once.
    mutating func publishServices(into out: inout Outbox<DaemonEffect>) {
        if isZoneStale {
            isZoneStale = false
            out.append(.zoneChanged)
        }
        if isProxyStale {
            isProxyStale = false
            var rules = proxy.rules
            rules.isProvisional = !areServicesKnown
            if rules != proxyRules {
                proxyRules = rules
                out.append(.setProxyRules(rules))
            }
        }
    }

    /// A machine that starts again hears of the Services one after the other.
    mutating func noteService(at now: Instant) {
        guard !areServicesKnown else { return }
        let known = now + configuration.limits.servicesPause
        servicesKnownFrom = min(servicesKnownFrom ?? known, known)
    }

    mutating func wakeServices(at now: Instant) {
        guard !areServicesKnown, let deadline = servicesKnownFrom, deadline <= now else { return }
        servicesKnownFrom = nil
        areServicesKnown = zone.hasServices
        isProxyStale = true
        zone.isComplete = true
        isZoneStale = true
        if !observed.hasStarted { restartPolicies() }
        // Where nobody speaks of Services, an old Store is better than none.
        if observed.hasStarted || !areServicesKnown { publishMissingAssignments(at: now) }
    }

    /// Adds the rows that the Store has and the table lacks: those who know them may be away, and
    /// after a restart of all machines there may be more than rumors carry in time.
    private mutating func publishMissingAssignments(at now: Instant) {
        guard !leadership.isControlling else { return }
        let revision = store.revision.number
        var publisher = AssignmentPublisher()
        for (group, plural) in [
            ("", "services"), ("discovery.k8s.io", "endpointslices"), ("", "pods"),
        ] {
            let range = KeyRange.resource(group: group, resource: plural)
            for (key, document) in store.snapshot.list(range, after: nil, limit: .max)
            where plural != "pods" || gossip.table[.pod(key.namespace, key.name)] == nil {
                guard let key = objectKey(key), let json = Self.object(document) else { continue }
                _ = publisher.update(key, json, revision: revision)
            }
        }
        var rows: [AssignmentKey: AssignmentEntry] = [:]
        for row in publisher.entries(revision: revision) where gossip.table[row.key] == nil {
            rows[row.key] = row
        }
        publish(rows, at: now)
    }

    /// Keeps the routes to the Pods of every other machine, and what zones the machines are in.
    mutating func updateRoutes(
        _ objects: [(ObjectKey, JSON?)], into out: inout Outbox<DaemonEffect>
    ) {
        var isNews = false
        for (key, json) in objects where key.resource == .nodes {
            // What a snapshot on the disk held was never told as a change.
            guard routesByNode != nil else { return reloadRoutes(into: &out) }
            noteNodeZone(key.name, json)
            // Named without its argument, the method would be kept with a copy of this core.
            let route = json.flatMap { self.route($0) }
            guard routesByNode?[key.name] != route else { continue }
            routesByNode?[key.name] = route
            isNews = true
        }
        if isNews { publishRoutes(into: &out) }
    }

    mutating func reloadRoutes(into out: inout Outbox<DaemonEffect>) {
        var routes: [String: PodRoute] = [:]
        for (key, json) in objects(in: .resource(group: "", resource: "nodes")) {
            routes[key.name] = route(json)
            noteNodeZone(key.name, json)
        }
        routesByNode = routes
        publishRoutes(into: &out)
    }

    private mutating func noteNodeZone(_ name: String, _ json: JSON?) {
        let zone = json?["metadata"]?["labels"]?["topology.kubernetes.io/zone"]?.string
        if proxy.setZone(zone, ofNode: name) { isProxyStale = true }
    }

    /// Addresses are read and written anew: a machine says its own, and the kernel's tools would
    /// take whatever stands in them for commands.
    private func route(_ json: JSON) -> PodRoute? {
        let node = Node(json)
        guard node.name != configuration.name.text,
            let podCIDR = node.podCIDR.flatMap({ IPv4Network($0) }),
            let gateway = node.internalAddress.flatMap({ IPv4Address($0) })
        else { return nil }
        return PodRoute(
            podCIDR: podCIDR.description, gateway: gateway.description,
            isTunnelled: !(configuration.neighbours?.contains(gateway) ?? true))
    }

    private mutating func publishRoutes(into out: inout Outbox<DaemonEffect>) {
        let known = routesByNode ?? [:]
        let fresh = known.keys.sorted().compactMap { known[$0] }
        guard fresh != routes else { return }
        routes = fresh
        out.append(.setRoutes(fresh))
    }
}
