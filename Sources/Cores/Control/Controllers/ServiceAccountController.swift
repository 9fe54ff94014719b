import JSON
package import Objects

/// Gives every namespace its ServiceAccount `default` and the ConfigMap with the certificate
/// of the cluster's authority, which Pods mount to trust the API. That of `kube-system` has a
/// second one, by which servers that extend the API know the cluster's users.
package enum ServiceAccountController: Controller {
    package static let configMapName = "kube-root-ca.crt"
    private static let certificateName = "ca.crt"
    private static let extensionName = "extension-apiserver-authentication"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .namespaces: [change.key]
        case .serviceAccounts where change.key.name == "default",
            .configMaps where [configMapName, extensionName].contains(change.key.name):
            [ObjectKey(.namespaces, name: change.key.namespace)]
        default: []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let namespace = state.record(key), !namespace.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let account = ObjectKey(.serviceAccounts, namespace: key.name, name: "default")
        if state.record(account) == nil {
            result.propose(
                .create(.serviceAccounts, manifest(account)),
                why: "every namespace has a default ServiceAccount")
        }
        let authority = context.configuration.authorityPEM
        let map = ObjectKey(.configMaps, namespace: key.name, name: configMapName)
        ensure(
            map, data: [certificateName: .string(authority)],
            description: "Contains a CA bundle that can be used to verify the kube-apiserver when "
                + "using internal endpoints such as the internal service IP or "
                + "kubernetes.default.svc. No other usage is guaranteed across distributions of "
                + "Kubernetes clusters.",
            in: state, &result)
        if key.name == "kube-system" {
            ensure(
                ObjectKey(.configMaps, namespace: key.name, name: extensionName),
                data: extensionData(authority), in: state, &result)
        }
        return result
    }

    /// Who passes requests on to such servers shows a certificate of that name, which nobody else
    /// gets, and tells them in these headers who asks.
    private static func extensionData(_ authority: String) -> JSON {
        [
            "client-ca-file": .string(authority),
            "requestheader-allowed-names": #"["front-proxy-client"]"#,
            "requestheader-client-ca-file": .string(authority),
            "requestheader-extra-headers-prefix": #"["X-Remote-Extra-"]"#,
            "requestheader-group-headers": #"["X-Remote-Group"]"#,
            "requestheader-uid-headers": #"["X-Remote-Uid"]"#,
            "requestheader-username-headers": #"["X-Remote-User"]"#,
        ]
    }

    /// Creates the ConfigMap or brings its data up to date.
    private static func ensure(
        _ key: ObjectKey, data: JSON, description: String? = nil, in state: ClusterState,
        _ result: inout Reconciliation
    ) {
        guard let existing = state.record(key) else {
            var map = manifest(key)
            if let description {
                map["metadata"]?["annotations"] = [
                    "kubernetes.io/description": .string(description)
                ]
            }
            map["data"] = data
            result.propose(
                .create(.configMaps, map), why: "Pods need the authority's certificate")
            return
        }
        guard !existing.isBeingDeleted, existing.parse()["data"] != data else { return }
        var map = existing.parse()
        map["data"] = data
        result.propose(.update(.configMaps, map), why: "the authority's certificate differs")
    }

    private static func manifest(_ key: ObjectKey) -> JSON {
        [
            "apiVersion": .string(key.resource.apiVersion), "kind": .string(key.resource.kind),
            "metadata": ["name": .string(key.name), "namespace": .string(key.namespace)],
        ]
    }
}
