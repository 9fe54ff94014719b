import Base
package import JSON
package import Objects

/// A view of a `v1.Service` that can be reached from outside the cluster.
package struct ExposedService: KubernetesObject {
    package static var resource: Resource { .services }
    package var json: JSON

    static let finalizer: String = "service.kubernetes.io/load-balancer-cleanup"
    /// Says whether the built-in load balancer serves the Service, and marks the status as its own.
    static let conditionType: String = "podmesh.io/LoadBalancerReady"

    package init(_ json: JSON) { self.json = json }

    private var spec: JSON { json["spec"] ?? [:] }

    var isExposed: Bool {
        spec["type"] == "LoadBalancer" || spec["type"] == "NodePort" || !externalIPs.isEmpty
            || metadata.finalizers.contains(Self.finalizer)
    }

    /// Whether it asks for the cluster's default load balancer.
    var wantsLoadBalancer: Bool {
        spec["type"] == "LoadBalancer" && spec["loadBalancerClass"] == nil
    }

    /// Whether a node with this address may serve it on its other addresses too.
    package func isUnpinned(on address: String) -> Bool {
        spec["type"] == "LoadBalancer" && requestedAddress != address
    }

    /// For messages.
    var title: String { "Service \(namespace)/\(name)" }
    var isManaged: Bool { condition(Self.conditionType) != nil }
    var keepsExternalTraffic: Bool { spec["externalTrafficPolicy"] == "Local" }
    var externalIPs: [String] { spec["externalIPs"].strings }

    var selector: [String: String] { spec["selector"].stringMap }

    var loadBalancerIP: String? {
        spec["loadBalancerIP"]?.string.flatMap { $0.isEmpty ? nil : $0 }
    }

    var ports: [TransportPort] { ports(in: "port") }
    var nodePorts: [TransportPort] { ports(in: "nodePort") }

    var ingress: [JSON] { json["status"]?["loadBalancer"]?["ingress"]?.array ?? [] }
    var addresses: [IPv4Address] {
        ingress.compactMap { $0["ip"]?.string.flatMap { IPv4Address($0) } }
    }

    private func ports(in field: String) -> [TransportPort] {
        (spec["ports"]?.array ?? []).compactMap { port in
            port[field]?.integer.flatMap { UInt16(exactly: $0) }
                .map { TransportPort($0, port["protocol"]?.string ?? "TCP") }
        }
    }
}

/// Where a LoadBalancer Service is served, and why not everywhere that it asks for.
struct LoadBalancerPlacement {
    var addresses: [IPv4Address] = []
    var problem: (reason: String, message: String)?
}
