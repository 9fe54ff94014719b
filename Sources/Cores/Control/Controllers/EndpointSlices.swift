import JSON
import Objects

/// The `discovery.k8s.io/v1.EndpointSlice`s of a Service. A Pod stays in the slice it is in, so
/// that one change touches one slice.
///
/// Writes commit in any order. A Pod whose ports changed is therefore added to another slice first,
/// and the slice that lists it is left alone until then.
enum EndpointSlices {
    static let serviceLabel = "kubernetes.io/service-name"
    static let managedByLabel = "endpointslice.kubernetes.io/managed-by"
    static let manager = "endpointslice-controller.k8s.io"
    /// Kubernetes' `--max-endpoints-per-slice`.
    private static let endpointsMax = 100

    private struct Slice {
        var existing: ObjectRecord?
        var ports: [JSON]
        var endpoints: [JSON] = []
    }

    /// The Pods that have the same ports.
    private struct Group {
        let ports: [JSON]
        /// The slices that list some of them with these ports already.
        var slices: [Slice]
        /// The endpoints of the others.
        let rest: [JSON]
    }

    /// The slices of a Service or of Endpoints that one controller keeps.
    static func all(
        of owner: ObjectRecord, madeBy manager: String, in state: ClusterState
    ) -> [ObjectRecord] {
        state.dependents(ofUID: owner.uid).compactMap { state.record($0) }.filter {
            $0.key.resource == .endpointSlices && !$0.isBeingDeleted
                && $0.labels[managedByLabel] == manager
        }
    }

    static func update(
        _ service: ObjectRecord, _ members: [ServiceMember], existing: [ObjectRecord],
        _ result: inout Reconciliation
    ) {
        let hints = TrafficHints(service)
        var groups = ServiceMember.groups(members).map {
            keep($0.members, $0.ports, hints, in: existing)
        }
        // A Service that is being deleted gets no new slice that a Pod could wait for.
        let unplaced = Set(service.isBeingDeleted ? [] : groups.flatMap(\.rest).map(uid(of:)))
        let held = Set(
            existing.lazy.filter { slice in
                !unplaced.isEmpty
                    && endpoints(of: slice).contains { unplaced.contains(uid(of: $0)) }
            }.map(\.key))
        let used = held.union(groups.flatMap(\.slices).compactMap { $0.existing?.key })
        var pool = existing.filter { !used.contains($0.key) }
        var slices: [Slice] = []
        for index in groups.indices {
            groups[index].slices.removeAll { $0.existing.map { held.contains($0.key) } ?? false }
            slices += place(groups[index], &pool)
        }
        if members.isEmpty {
            // A Service without Pods keeps one empty slice, so that readers know it was looked at.
            let placeholder = pool.isEmpty ? nil : pool.removeFirst()
            slices = [Slice(existing: placeholder, ports: [])]
        }
        for slice in slices { propose(slice, service, &result) }
        for record in pool {
            result.propose(
                .delete(record.key, uid: record.uid), why: "no Pod is left in this slice")
        }
    }

    private static func endpoints(of slice: ObjectRecord) -> [JSON] {
        slice.parse()["endpoints"]?.array ?? []
    }

    private static func uid(of endpoint: JSON) -> String? { endpoint["targetRef"]?["uid"]?.string }

    private static func keep(
        _ members: [ServiceMember], _ ports: [JSON], _ hints: TrafficHints,
        in existing: [ObjectRecord]
    ) -> Group {
        var waiting: [String: JSON] = [:]
        for member in members { waiting[member.uid] = endpoint(member, hints) }
        var slices: [Slice] = []
        for record in existing where record.parse()["ports"]?.array ?? [] == ports {
            let kept = endpoints(of: record).compactMap { old in
                uid(of: old).flatMap { waiting.removeValue(forKey: $0) }
            }
            if !kept.isEmpty {
                slices.append(Slice(existing: record, ports: ports, endpoints: kept))
            }
        }
        return Group(ports: ports, slices: slices, rest: members.compactMap { waiting[$0.uid] })
    }

    /// Fills the group's slices, then those of the pool, then new ones.
    private static func place(_ group: Group, _ pool: inout [ObjectRecord]) -> [Slice] {
        var (slices, rest) = (group.slices, group.rest[...])
        for index in slices.indices {
            let room = max(0, endpointsMax - slices[index].endpoints.count)
            slices[index].endpoints += rest.prefix(room)
            rest = rest.dropFirst(room)
        }
        while !rest.isEmpty {
            let reused = pool.isEmpty ? nil : pool.removeFirst()
            let endpoints = Array(rest.prefix(endpointsMax))
            slices.append(Slice(existing: reused, ports: group.ports, endpoints: endpoints))
            rest = rest.dropFirst(endpointsMax)
        }
        return slices
    }

    private static func endpoint(_ member: ServiceMember, _ hints: TrafficHints) -> JSON {
        var json: JSON = [
            "addresses": [.string(member.address)],
            "conditions": [
                "ready": .bool(member.isReady), "serving": .bool(member.isServing),
                "terminating": .bool(member.isTerminating),
            ],
        ]
        if let hostname = member.hostname, !hostname.isEmpty {
            json["hostname"] = .string(hostname)
        }
        json["targetRef"] = member.reference
        if let node = member.nodeName { json["nodeName"] = .string(node) }
        if let zone = member.zone { json["zone"] = .string(zone) }
        json["hints"] = hints.json(for: member)
        return json
    }

    private static func propose(
        _ slice: Slice, _ service: ObjectRecord, _ result: inout Reconciliation
    ) {
        var labels = service.parse()["metadata"]?["labels"] ?? .object([:])
        labels[serviceLabel] = .string(service.key.name)
        labels[managedByLabel] = .string(manager)
        labels[EndpointsObject.headlessLabel] =
            EndpointsObject.isHeadless(service) ? "" : JSON?.none
        var document: JSON =
            slice.existing?.parse() ?? [
                "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
                "metadata": [
                    "generateName": .string(service.key.name + "-"),
                    "namespace": .string(service.key.namespace),
                    "ownerReferences": [service.controllerReference],
                ],
                "addressType": "IPv4",
            ]
        document[path: ["metadata", "labels"]] = labels
        document["endpoints"] = .array(slice.endpoints)
        document["ports"] = .array(slice.ports)
        if let existing = slice.existing {
            // A list without elements may be stored as none at all.
            func differs(_ name: String) -> Bool {
                existing.parse()[name]?.array ?? [] != document[name]?.array ?? []
            }
            let isSame = labels == existing.parse()["metadata"]?["labels"] ?? .object([:])
            guard !isSame || differs("endpoints") || differs("ports") else { return }
            result.propose(
                .update(.endpointSlices, document), why: "the Pods behind the Service changed")
        } else if !service.isBeingDeleted {
            // Otherwise they would come back while they are collected.
            result.propose(
                .create(.endpointSlices, document), why: "the Service's Pods need a slice")
        }
    }
}

/// Who should call a Pod behind a Service.
private struct TrafficHints {
    private let distribution: TrafficDistribution

    init(_ service: ObjectRecord) { distribution = TrafficDistribution(ofService: service.parse()) }

    /// Nil for a Pod that is not ready, and when nothing is known of its place.
    func json(for member: ServiceMember) -> JSON? {
        guard distribution != .even, member.isReady else { return nil }
        var hints: JSON = .object([:])
        if let zone = member.zone { hints["forZones"] = [["name": .string(zone)]] }
        if distribution == .sameNode, let node = member.nodeName {
            hints["forNodes"] = [["name": .string(node)]]
        }
        return hints == .object([:]) ? nil : hints
    }
}
