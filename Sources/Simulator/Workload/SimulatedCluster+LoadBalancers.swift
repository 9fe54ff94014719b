import JSON
import Objects

extension SimulatedCluster {
    /// Sets a pool, and exposes the Deployment `web` under each traffic policy.
    func startLoadBalancers() {
        world.hasAddressPool = true
        let settings: JSON = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": .string(ClusterSettings.key.name)],
            "data": ["loadBalancer.addresses": "10.0.200.1-10.0.200.9"],
        ]
        let services: [(path: String, body: JSON)] = ["Cluster", "Local"].map { policy in
            var service: JSON = Requests.service("web", clusterIP: nil)
            service["metadata"] = ["name": .string("web-\(policy.lowercased())")]
            service["spec"]?["type"] = "LoadBalancer"
            service["spec"]?["externalTrafficPolicy"] = .string(policy)
            return (Requests.services, service)
        }
        create([("/api/v1/namespaces/kube-system/configmaps", settings)] + services)
    }
}
