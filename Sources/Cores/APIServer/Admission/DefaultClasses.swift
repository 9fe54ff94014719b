import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

extension AdmissionPlugin {
    static let defaultStorageClass = AdmissionPlugin(
        resources: [.persistentVolumeClaims], onCreate: { $1.admitStorageClass(&$0.document) })

    static let defaultIngressClass = AdmissionPlugin(
        resources: [.ingresses], onCreate: { $1.admitIngressClass(&$0.document) })

    static let claimExpansion = AdmissionPlugin(
        resources: [.persistentVolumeClaims],
        validate: { write, evaluation throws(StatusError) in
            try evaluation.checkExpansion(of: write.document, replacing: write.old, write.target)
        })
}

/// DefaultStorageClass and DefaultIngressClass, and what a storage class lets its claims do.
extension Evaluation {
    /// PersistentVolumeClaimResize: a claim may grow when its class says that volumes may.
    func checkExpansion(
        of claim: JSON, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        guard let old,
            StorageRules.request(of: old["spec"] ?? [:])
                < StorageRules.request(of: claim["spec"] ?? [:])
        else { return }
        let storageClass = stored(.storageClasses, name: StorageRules.className(of: claim))?.parse()
        guard storageClass?.flag("allowVolumeExpansion") ?? false else {
            throw StatusError.forbidden(
                target.resource, target.name ?? "",
                "only dynamically provisioned pvc can be resized and the storageclass that "
                    + "provisions the pvc must support resize")
        }
    }

    func admitStorageClass(_ claim: inout JSON) {
        let isNamed =
            claim["spec"]?["storageClassName"] != nil
            || claim["metadata"]?["annotations"]?[StorageRules.classAnnotation] != nil
        guard !isNamed, let name = defaultClass(.storageClasses, DefaultClass.ofStorage) else {
            return
        }
        claim[path: ["spec", "storageClassName"]] = name
    }

    func admitIngressClass(_ ingress: inout JSON) {
        let isNamed =
            ingress["spec"]?["ingressClassName"] != nil
            || ingress["metadata"]?["annotations"]?[IngressRules.classAnnotation] != nil
        guard !isNamed, let name = defaultClass(.ingressClasses, DefaultClass.ofIngress) else {
            return
        }
        ingress[path: ["spec", "ingressClassName"]] = name
    }

    /// The newest of the classes that are marked; of equally old ones the first by name.
    private func defaultClass(_ classes: Resource, _ annotations: [String]) -> JSON? {
        snapshot.list(.all(of: classes))
            .filter { DefaultClass.mark.isFound(in: $0.document.bytes) }
            .map { $0.document.parse() }.filter { $0.isDefaultClass(by: annotations) }
            .compactMap { $0["metadata"] }
            .max {
                ($0.text("creationTimestamp"), $1.text("name"))
                    < ($1.text("creationTimestamp"), $0.text("name"))
            }?["name"]
    }
}
