import Base
import Gossip
import JSON
import Objects
import Store

extension DaemonCore {
    mutating func wakeServices(at now: Instant) {
        guard services.wake(at: now) else { return }
        if !observed.hasStarted { restartPolicies() }
        // Where nobody speaks of Services, an old Store is better than none.
        if observed.hasStarted || !services.areServicesKnown { publishMissingAssignments(at: now) }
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
        for (key, json) in objects where key.resource == .nodes {
            // What a snapshot on the disk held was never told as a change.
            guard routes.isLoaded else { return reloadRoutes(into: &out) }
            noteNodeZone(key.name, json)
            // Named without its argument, the method would be kept with a copy of this core.
            let route = json.flatMap { self.route($0) }
            routes.set(route, ofNode: key.name)
        }
        routes.publish(into: &out)
    }

    mutating func reloadRoutes(into out: inout Outbox<DaemonEffect>) {
        var routes: [String: PodRoute] = [:]
        for (key, json) in objects(in: .resource(group: "", resource: "nodes")) {
            routes[key.name] = route(json)
            noteNodeZone(key.name, json)
        }
        self.routes.load(routes, into: &out)
    }

    private mutating func noteNodeZone(_ name: String, _ json: JSON?) {
        let zone = json?["metadata"]?["labels"]?["topology.kubernetes.io/zone"]?.string
        services.setTopologyZone(zone, ofNode: name)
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
}
