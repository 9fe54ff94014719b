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
            guard !externalIPs(of: write.document).isSubset(of: externalIPs(of: write.old)),
                let settings = evaluation.stored(
                    key.resource, namespace: key.namespace, name: key.name),
                ClusterSettings(settings.json).isEnabled(.denyExternalIPs)
            else { return }
            throw StatusError.forbidden(
                .services, write.target.name ?? "",
                "Use of external IPs is denied by admission control "
                    + "(\(ClusterSettings.Field.denyExternalIPs.rawValue)); "
                    + "use a Service of type LoadBalancer")
        })

    private static func externalIPs(of service: JSON?) -> Set<String> {
        Set((service?["spec"]?["externalIPs"]).strings)
    }
}
