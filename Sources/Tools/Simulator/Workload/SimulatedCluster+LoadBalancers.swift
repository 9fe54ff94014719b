import JSON
package import Objects

extension SimulatedCluster {
    /// Sets a pool, and exposes the Deployment `web` under each traffic policy.
    func startLoadBalancers() {
        world.hasAddressPool = true
        let services: [(path: String, body: JSON)] = ["Cluster", "Local"].map { policy in
            var service: JSON = Requests.service("web", clusterIP: nil)
            service["metadata"] = ["name": .string("web-\(policy.lowercased())")]
            service["spec"]?["type"] = "LoadBalancer"
            service["spec"]?["externalTrafficPolicy"] = .string(policy)
            return (Requests.services, service)
        }
        create([settings(.pool, "10.0.200.1-10.0.200.9")] + services)
    }

    /// Creates the cluster settings with this one field.
    package func configure(_ field: ClusterSettings.Field, _ value: String) {
        create([settings(field, value)])
    }

    /// What a node's own DNS zone has for a name.
    package func addresses(of name: String, on number: Int) -> [String] {
        Convergence.addresses(of: name, world.machines[number])
    }

    private func settings(_ field: ClusterSettings.Field, _ value: String)
        -> (path: String, body: JSON)
    {
        let settings: JSON = [
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": ["name": .string(ClusterSettings.key.name)],
            "data": [field.rawValue: .string(value)],
        ]
        return ("/api/v1/namespaces/kube-system/configmaps", settings)
    }
}
