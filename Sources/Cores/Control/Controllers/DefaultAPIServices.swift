import JSON
import Objects

/// The APIServices of what every server answers for itself.
enum DefaultAPIServices {
    /// Says who looks after an APIService.
    static let label = "kube-aggregator.kubernetes.io/automanaged"
    /// It is as it was made as long as something is served under it.
    static let whileServed = "true"
    /// It is made when it is missing, and otherwise left to its users.
    static let onStart = "onstart"

    /// It is served without an APIService, which would keep Helm from installing metrics-server.
    private static let metricsGroup: String = "metrics.k8s.io"

    static let all = GroupVersionPriority.builtIn.filter { $0.group != metricsGroup }.map {
        document(group: $0.group, version: $0.version, $0.ofGroup, $0.ofVersion, onStart)
    }

    static func document(
        group: String, version: String, _ groupPriority: Int64, _ versionPriority: Int64,
        _ management: String
    ) -> JSON {
        var spec: JSON = [:]
        if !group.isEmpty { spec["group"] = .string(group) }
        spec["groupPriorityMinimum"] = .integer(groupPriority)
        spec["version"] = .string(version)
        spec["versionPriority"] = .integer(versionPriority)
        return [
            "apiVersion": .string(Resource.apiServices.apiVersion), "kind": "APIService",
            "metadata": [
                "name": .string("\(version).\(group)"), "labels": [label: .string(management)],
            ],
            "spec": spec,
        ]
    }
}
