import APIResources
import APISchema
import JSON
import Objects

extension AdmissionPlugin {
    static let claimProtection = protecting(
        .persistentVolumeClaims, by: "kubernetes.io/pvc-protection")
    static let volumeProtection = protecting(.persistentVolumes, by: "kubernetes.io/pv-protection")

    /// StorageObjectInUseProtection: what a Pod or claim uses is not removed under it.
    private static func protecting(_ resource: Resource, by finalizer: JSON) -> AdmissionPlugin {
        AdmissionPlugin(
            resources: [resource],
            onCreate: { write, _ in
                let finalizers = write.document["metadata"]?.list("finalizers") ?? []
                guard !finalizers.contains(finalizer) else { return }
                write.document[path: ["metadata", "finalizers"]] = .array(finalizers + [finalizer])
            })
    }
}

extension AdmissionPlugin {
    static let volumePhase = AdmissionPlugin(
        resources: [.persistentVolumes],
        onUpdate: { write, evaluation in
            guard write.subresource == "status" else { return }
            let before = write.old?["status"] ?? [:]
            write.document.update("status") {
                StorageRules.datePhase(of: &$0, replacing: before, at: evaluation.now)
            }
        })
}
