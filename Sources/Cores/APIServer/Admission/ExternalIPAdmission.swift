import APIResources
import APISchema
import JSON
import Objects
import Store

extension AdmissionPlugin {
    /// DenyServiceExternalIPs: a Service may keep or drop its `externalIPs`, but gain none.
    static let denyExternalIPs: AdmissionPlugin = AdmissionPlugin(
        resources: [.services],
        validate: { write, evaluation throws(StatusError) in
            let key: ObjectKey = ClusterSettings.key
            let before: Set<String> = write.old.map { AddressedService($0).externalIPs } ?? []
            guard !AddressedService(write.document).externalIPs.isSubset(of: before),
                let settings = evaluation.stored(
                    key.resource, namespace: key.namespace, name: key.name),
                ClusterSettings(settings.parse()).isEnabled(.denyExternalIPs)
            else { return }
            throw StatusError.forbidden(
                .services, write.target.name ?? "",
                "Use of external IPs is denied by admission control "
                    + "(\(ClusterSettings.Field.denyExternalIPs.rawValue)); "
                    + "use a Service of type LoadBalancer")
        })
}

/// A view of the addresses that a `v1.Service` names itself.
private struct AddressedService: KubernetesObject {
    static var resource: Resource { .services }
    var json: JSON

    init(_ json: JSON) { self.json = json }

    var externalIPs: Set<String> { Set((json["spec"]?["externalIPs"]).strings) }
}
