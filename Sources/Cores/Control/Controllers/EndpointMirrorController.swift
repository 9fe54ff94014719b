import Base
import JSON
package import Objects

/// Shows Endpoints that a user wrote as EndpointSlices, for readers that know only these
/// (`endpointslicemirroring-controller`).
package enum EndpointMirrorController: Controller {
    private static let manager = "endpointslicemirroring-controller.k8s.io"
    private static let skipLabel = "endpointslice.kubernetes.io/skip-mirror"
    private static let leaderAnnotation = "control-plane.alpha.kubernetes.io/leader"
    /// As many addresses of a subset as Kubernetes mirrors.
    private static let addressesMax = 1_000
    /// Each subset makes slices of its own, with all labels and annotations of the Endpoints.
    private static let subsetsMax = 100

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let namespace = change.key.namespace
        switch change.key.resource {
        case .endpoints: return [change.key]
        case .services:
            return [ObjectKey(.endpoints, namespace: namespace, name: change.key.name)]
        case .endpointSlices:
            return [change.old, change.new].compactMap { $0 }
                .filter { $0.labels[EndpointSlices.managedByLabel] == manager }
                .compactMap { $0.labels[EndpointSlices.serviceLabel] }
                .map { ObjectKey(.endpoints, namespace: namespace, name: $0) }
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        var result = Reconciliation()
        // Without their owner they are the garbage collector's.
        guard let endpoints = state.record(key), !endpoints.isBeingDeleted else { return result }
        var existing = EndpointSlices.all(of: endpoints, madeBy: manager, in: state)
        let all = isMirrored(endpoints, in: state) ? slices(of: endpoints, &result) : []
        // Writes commit in any order, so no write may drop an address that another one adds.
        let current = Set(all.flatMap(addresses(of:)))
        let listed: [ObjectKey: Set<String>] = Dictionary(
            uniqueKeysWithValues: existing.map {
                ($0.key, current.intersection(addresses(of: $0.parse())))
            })
        for wanted in all {
            let own = Set(addresses(of: wanted))
            let candidates = existing.indices.filter {
                let slice = existing[$0]
                return slice.parse()["addressType"] == wanted["addressType"]
                    && slice.parse()["ports"]?.array ?? [] == wanted["ports"]?.array ?? []
                    && own.isSuperset(of: listed[slice.key] ?? [])
            }
            guard
                let fitting = candidates.first(where: { listed[existing[$0].key] == own })
                    ?? candidates.first
            else {
                result.propose(
                    .create(.endpointSlices, wanted), why: "the Endpoints have no slice for it")
                continue
            }
            refresh(existing.remove(at: fitting), wanted, &result)
        }
        if !result.proposals.isEmpty { existing.removeAll { listed[$0.key] != [] } }
        for record in existing {
            result.propose(
                .delete(record.key, uid: record.uid), why: "the Endpoints have no such addresses")
        }
        return result
    }

    /// Also what a controller wrote before its Service lost the selector: from then on it is the
    /// user's.
    private static func isMirrored(_ endpoints: ObjectRecord, in state: ClusterState) -> Bool {
        guard endpoints.labels[skipLabel] != "true",
            endpoints.parseMetadata().annotations[leaderAnnotation] == nil
        else { return false }
        let service = ObjectKey(
            .services, namespace: endpoints.key.namespace, name: endpoints.key.name)
        return state.record(service)
            .map { $0.parseSpec()["selector"]?.object?.isEmpty ?? true } ?? false
    }

    private static func addresses(of slice: JSON) -> [String] {
        (slice["endpoints"]?.array ?? []).flatMap { $0["addresses"].strings }
    }

    private static func refresh(
        _ record: ObjectRecord, _ wanted: JSON, _ result: inout Reconciliation
    ) {
        var document = record.parse()
        document["endpoints"] = wanted["endpoints"]
        for name in ["labels", "annotations"] {
            document[path: ["metadata", name]] = wanted["metadata"]?[name]
        }
        guard document != record.parse() else { return }
        result.propose(.update(.endpointSlices, document), why: "the Endpoints changed")
    }

    private static func slices(
        of endpoints: ObjectRecord, _ result: inout Reconciliation
    ) -> [JSON] {
        var labels = endpoints.parse()["metadata"]?["labels"] ?? .object([:])
        labels[EndpointSlices.serviceLabel] = .string(endpoints.key.name)
        labels[EndpointSlices.managedByLabel] = .string(manager)
        var metadata: JSON = [
            "generateName": .string(endpoints.key.name + "-"),
            "namespace": .string(endpoints.key.namespace), "labels": labels,
            "ownerReferences": [endpoints.controllerReference],
        ]
        let dropped = [
            "kubectl.kubernetes.io/last-applied-configuration",
            "endpoints.kubernetes.io/last-change-trigger-time",
        ]
        var annotations: JSON = .object([:])
        for (name, value) in endpoints.parseMetadata().annotations.sorted(by: { $0.key < $1.key })
        where !dropped.contains(name) {
            annotations[name] = .string(value)
        }
        if annotations != .object([:]) { metadata["annotations"] = annotations }
        let subsets = joined(endpoints.parse()["subsets"]?.array ?? [])
        var isCut: Bool = subsets.count > subsetsMax
        defer { if isCut { result.events.append(truncation(of: endpoints)) } }
        return subsets.prefix(subsetsMax).flatMap { subset -> [JSON] in
            let ready = (subset["addresses"]?.array ?? []).map { endpoint($0, isReady: true) }
            let others = (subset["notReadyAddresses"]?.array ?? []).map {
                endpoint($0, isReady: false)
            }
            if ready.count + others.count > addressesMax { isCut = true }
            let all = (ready + others).prefix(addressesMax)
            return ["IPv4", "IPv6"].compactMap { family in
                let members = all.filter { isIPv6($0) == (family == "IPv6") }
                guard !members.isEmpty else { return nil }
                return [
                    "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
                    "metadata": metadata, "addressType": .string(family),
                    "endpoints": .array(Array(members)), "ports": .array(ports(of: subset)),
                ]
            }
        }
    }

    private static func truncation(of endpoints: ObjectRecord) -> EventDraft {
        EventDraft(
            about: endpoints.key, uid: endpoints.uid, isWarning: true,
            reason: "TooManyAddressesToMirror",
            message: "Only \(subsetsMax) subsets of \(addressesMax) addresses each get DNS records "
                + "and traffic; write EndpointSlices for more",
            component: "endpoint-slice-mirroring-controller")
    }

    /// Subsets that differ in their ports alone become one, in the place of the first
    /// (`RepackSubsets`).
    private static func joined(_ subsets: [JSON]) -> [JSON] {
        var joined: [(addresses: JSON, ports: [JSON])] = []
        var places: [[UInt8]: Int] = [:]
        var seen: Set<[UInt8]> = []
        for subset in subsets {
            var addresses = subset
            addresses["ports"] = nil
            let text = addresses.bytes
            let place = places[text] ?? joined.count
            if place == joined.count {
                places[text] = place
                joined.append((addresses, []))
            }
            let ports = subset["ports"]?.array ?? []
            for port in ports where seen.insert(String(place).utf8 + port.bytes).inserted {
                joined[place].ports.append(port)
            }
        }
        return joined.map { addresses, ports in
            var subset = addresses
            subset["ports"] = .array(ports)
            return subset
        }
    }

    private static func isIPv6(_ endpoint: JSON) -> Bool {
        endpoint["addresses"]?[0]?.string?.containsBytes(":") ?? false
    }

    private static func ports(of subset: JSON) -> [JSON] {
        (subset["ports"]?.array ?? []).map { port in
            var port = port
            if port["name"] == nil { port["name"] = "" }
            if port["protocol"] == nil { port["protocol"] = "TCP" }
            return port
        }
    }

    private static func endpoint(_ address: JSON, isReady: Bool) -> JSON {
        var json: JSON = [
            "addresses": [address["ip"] ?? ""], "conditions": ["ready": .bool(isReady)],
        ]
        for name in ["hostname", "targetRef", "nodeName"] {
            if let value = address[name] { json[name] = value }
        }
        return json
    }
}
