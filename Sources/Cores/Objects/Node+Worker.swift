import Base
package import JSON

extension Node {
    /// Servers keep it on the Node of a worker. The label `node-role.kubernetes.io/worker` would
    /// not do: administrators put that on any node.
    package static let workerLabel: String = "podmesh.io/worker"
    /// With this label at `true`, a worker serves LoadBalancer addresses.
    package static let loadBalancerLabel: String = "podmesh.io/load-balancer"

    package var isWorker: Bool { json["metadata"]?["labels"]?[Self.workerLabel] != nil }
}

/// What the cluster fixes of a worker when it joins.
package struct WorkerProfile: Sendable, Hashable {
    package var address: String
    /// The public key, in Base64.
    package var wireGuardKey: String
    package var labels: [String: String]
    /// As `v1.Taint`.
    package var taints: [JSON]

    package init(
        address: String = "", wireGuardKey: String = "", labels: [String: String] = [:],
        taints: [JSON] = []
    ) {
        self.address = address
        self.wireGuardKey = wireGuardKey
        self.labels = labels
        self.taints = taints
    }

    package init(_ json: JSON) {
        self.init(
            address: json["address"]?.string ?? "",
            wireGuardKey: json["wireGuardKey"]?.string ?? "", labels: json["labels"].stringMap,
            taints: json["taints"]?.array ?? [])
    }

    package var json: JSON {
        let pairs: [(String, JSON)] = labels.sorted(by: <).map { ($0.key, .string($0.value)) }
        return [
            "address": .string(address), "wireGuardKey": .string(wireGuardKey),
            "labels": .object(JSONObject(pairs)), "taints": .array(taints),
        ]
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(address) }
}

extension StatusError {
    package static let needsServer: StatusError = StatusError(
        .forbidden, "this node is a worker; run the command on a server")
}
