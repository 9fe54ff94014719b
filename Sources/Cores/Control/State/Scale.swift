import JSON
import Objects

/// What the subresource `scale` tells of an object.
struct Scale {
    /// How many are wanted.
    var replicas: Int
    /// Nil where the object has none.
    var selector: LabelSelector?

    /// - Parameter replicas: as a document says it; a Scale holds fewer digits.
    init(replicas: Int64, selector: LabelSelector?) {
        self.replicas = Int(Int32(clamping: max(0, replicas)))
        self.selector = selector
    }
}

extension ClusterState {
    private static let workloads: [Resource] = [
        .deployments, .replicaSets, .replicationControllers, .statefulSets,
    ]

    /// Nil for an object that cannot be scaled.
    func scale(of record: ObjectRecord) -> Scale? {
        let resource = record.key.resource
        if Self.workloads.contains(resource) {
            return Scale(
                replicas: record.parseSpec()["replicas"]?.integer ?? 1,
                selector: record.podSelector)
        }
        guard resource.isCustom, let definition = definition(resource.definition) else {
            return nil
        }
        let document = record.parse()
        guard let paths = definition.scale(of: document) else { return nil }
        let text = document[path: paths.labelSelector]?.string ?? ""
        return Scale(
            replicas: document[path: paths.specReplicas]?.integer ?? 0,
            selector: text.isEmpty ? nil : LabelSelector(text: text))
    }
}
