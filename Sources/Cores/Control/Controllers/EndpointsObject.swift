import Base
import JSON
import Objects

/// The `v1.Endpoints` of a Service.
enum EndpointsObject {
    static let managedByLabel = "endpoints.kubernetes.io/managed-by"
    static let headlessLabel = "service.kubernetes.io/headless"
    private static let manager = "endpoint-controller"
    /// As many addresses as Kubernetes puts into one object.
    private static let addressesMax = 1_000
    private static let overCapacity = "endpoints.kubernetes.io/over-capacity"

    static func update(
        _ service: ObjectRecord, _ members: [ServiceMember], existing: ObjectRecord?,
        _ result: inout Reconciliation
    ) {
        guard existing?.isBeingDeleted != true else { return }
        let publishes = service.parseSpec()["publishNotReadyAddresses"]?.bool ?? false
        let hasPorts = !(service.parseSpec()["ports"]?.array ?? []).isEmpty
        let all = members.filter { member in
            (!member.isTerminating || publishes) && (!hasPorts || !member.ports.isEmpty)
        }.map { (rank: (sortKey($0.address), $0.uid), member: $0) }
            .sorted { $0.rank < $1.rank }.map(\.member)
        let subsets = subsets(truncated(all))
        var document: JSON =
            existing?.parse() ?? [
                "apiVersion": "v1", "kind": "Endpoints",
                "metadata": [
                    "name": .string(service.key.name), "namespace": .string(service.key.namespace),
                ],
            ]
        document[path: ["metadata", "labels"]] = labels(of: service)
        if all.count > addressesMax {
            document[path: ["metadata", "annotations", overCapacity]] = "truncated"
        } else if existing?.parseMetadata().annotations[overCapacity] != nil {
            document[path: ["metadata", "annotations", overCapacity]] = JSON?.none
        }
        document["subsets"] = subsets.isEmpty ? JSON?.none : .array(subsets)
        guard document != existing?.parse() else { return }
        result.propose(
            existing == nil ? .create(.endpoints, document) : .update(.endpoints, document),
            why: "the Pods behind the Service changed")
    }

    /// As many as there may be, those first that are ready.
    private static func truncated(_ members: [ServiceMember]) -> [ServiceMember] {
        guard members.count > addressesMax else { return members }
        let sorted = members.filter(\.isReady) + members.filter { !$0.isReady }
        return Array(sorted.prefix(addressesMax))
    }

    /// Orders addresses as numbers.
    private static func sortKey(_ address: String) -> UInt32 { IPv4Address(address)?.number ?? 0 }

    static func labels(of service: ObjectRecord) -> JSON {
        var labels = service.parse()["metadata"]?["labels"] ?? .object([:])
        labels[managedByLabel] = .string(manager)
        labels[headlessLabel] = isHeadless(service) ? "" : JSON?.none
        return labels
    }

    static func isHeadless(_ service: ObjectRecord) -> Bool {
        service.parseSpec()["clusterIP"]?.string == "None"
    }

    private static func subsets(_ members: [ServiceMember]) -> [JSON] {
        ServiceMember.groups(members).map { group in
            var subset: JSON = .object([:])
            let ready = group.members.filter { $0.isReady }.map(address)
            let notReady = group.members.filter { !$0.isReady }.map(address)
            if !ready.isEmpty { subset["addresses"] = .array(ready) }
            if !notReady.isEmpty { subset["notReadyAddresses"] = .array(notReady) }
            if !group.ports.isEmpty {
                subset["ports"] = .array(
                    group.ports.map { port in
                        var port = port
                        if port["name"]?.string == "" { port["name"] = JSON?.none }
                        return port
                    })
            }
            return subset
        }
    }

    private static func address(_ member: ServiceMember) -> JSON {
        var json: JSON = ["ip": .string(member.address)]
        if let hostname = member.hostname, !hostname.isEmpty {
            json["hostname"] = .string(hostname)
        }
        if let node = member.nodeName { json["nodeName"] = .string(node) }
        json["targetRef"] = member.reference
        return json
    }
}
