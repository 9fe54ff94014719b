import JSON
import Objects

extension SimulatedCluster {
    /// Three Secrets: one for a Pod that may run anywhere, one for a Pod on a server, and one
    /// for none.
    package func startSecretLoad() {
        let path: String = "/api/v1/namespaces/\(Requests.namespace)/secrets"
        var objects: [(path: String, body: JSON)] = [namespaceObject]
        for name in ["roaming", "settled", "unused"] {
            let secret: String = "\(name)-secret"
            objects.append(
                (path, ["metadata": ["name": .string(secret)], "stringData": ["a": "b"]]))
            guard name != "unused" else { continue }
            var deployment: JSON = Requests.deployment(name, replicas: 1, image: "busybox")
            let spec: [String] = ["spec", "template", "spec"]
            deployment[path: spec + ["imagePullSecrets"]] = [["name": .string(secret)]]
            if name == "settled" {
                let server: JSON = ["key": .string(Node.workerLabel), "operator": "DoesNotExist"]
                let affinity: [String] = [
                    "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution",
                ]
                deployment[path: spec + affinity] = [
                    "nodeSelectorTerms": [["matchExpressions": [server]]]
                ]
            }
            objects.append((Requests.deployments, deployment))
        }
        create(objects)
    }
}
