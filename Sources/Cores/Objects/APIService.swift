import Base
package import JSON

extension Resource {
    package static let apiServices = grouped(
        "apiregistration.k8s.io", "apiservices", "APIService", isNamespaced: false)
}

/// A group version that another server serves, as its APIService says
/// (`apiregistration.k8s.io/v1`).
package struct RemoteGroupVersion: Sendable, Equatable {
    package let group: String
    package let version: String
    /// The Service behind which the server is.
    package let service: ObjectKey
    package let port: Int
    /// Who signs the server's certificate, in PEM; empty for those whom the machine trusts.
    package let authorities: String
    /// Whether any certificate will do.
    package let isUnverified: Bool
    package let groupPriority: Int64
    package let versionPriority: Int64
    /// Whether the last check reached the server.
    package let isAvailable: Bool

    /// Nil for an APIService that this server answers for itself. What every server has stays its
    /// own, whatever Service is named: without it no mistake could be undone.
    package init?(apiService document: JSON) {
        guard let spec = document["spec"], let service = spec["service"],
            let name = service["name"]?.string, let namespace = service["namespace"]?.string,
            let group = spec["group"]?.string, let version = spec["version"]?.string,
            group != Resource.apiServices.group,
            !GroupVersionPriority.builtIn.contains(where: {
                $0.group == group && $0.version == version
            })
        else { return nil }
        self.group = group
        self.version = version
        self.service = ObjectKey(.services, namespace: namespace, name: name)
        port = Int(clamping: service["port"]?.integer ?? 443)
        let bundle = Base64.decode(spec["caBundle"]?.string ?? "") ?? []
        authorities = String(decoding: bundle, as: UTF8.self)
        isUnverified = spec["insecureSkipTLSVerify"]?.bool ?? false
        groupPriority = spec["groupPriorityMinimum"]?.integer ?? 0
        versionPriority = spec["versionPriority"]?.integer ?? 0
        isAvailable = (document["status"]?["conditions"]?.array ?? []).map(Condition.init)
            .contains { $0.type == "Available" && $0.isTrue }
    }

    package var apiVersion: String { "\(group)/\(version)" }

    /// Whether the same server is meant, whatever is known of it.
    package func hasSameServer(as other: RemoteGroupVersion) -> Bool {
        apiVersion == other.apiVersion && service == other.service && port == other.port
            && authorities == other.authorities && isUnverified == other.isUnverified
    }

    /// Whose certificate the server must show.
    package var serverName: String { "\(service.name).\(service.namespace).svc" }
}

/// How to reach a server that extends the API, over TLS.
package struct ExtensionServer: Sendable, Equatable {
    package struct Address: Sendable, Equatable {
        package var host: String
        package var port: Int

        package init(host: String, port: Int) {
            self.host = host
            self.port = port
        }
    }

    package var address: Address
    /// Whose certificate it must show.
    package var name: String
    /// Who signs that, in PEM; empty for those whom the machine trusts.
    package var authorities: String
    /// Whether any certificate will do.
    package var isUnverified: Bool

    package init(_ served: RemoteGroupVersion, at address: Address) {
        self.address = address
        name = served.serverName
        authorities = served.authorities
        isUnverified = served.isUnverified
    }
}

/// The group versions that every server has, with Kubernetes' priorities
/// (`pkg/controlplane/apiserver/aggregator.go`). Clients look for a kind that several groups have
/// in the order of these.
package struct GroupVersionPriority: Sendable {
    package let group: String
    package let version: String
    package let ofGroup: Int64
    package let ofVersion: Int64

    /// What a custom resource's has.
    package static let custom: (group: Int64, version: Int64) = (1_000, 100)

    private init(_ group: String, _ version: String, _ ofGroup: Int64, _ ofVersion: Int64) {
        self.group = group
        self.version = version
        self.ofGroup = ofGroup
        self.ofVersion = ofVersion
    }

    /// From the highest to the lowest. There is no APIService for the group of the APIServices.
    package static let builtIn = [
        GroupVersionPriority("", "v1", 18_000, 1),
        GroupVersionPriority("apps", "v1", 17_800, 15),
        GroupVersionPriority("events.k8s.io", "v1", 17_750, 15),
        GroupVersionPriority("authentication.k8s.io", "v1", 17_700, 15),
        GroupVersionPriority("authorization.k8s.io", "v1", 17_600, 15),
        GroupVersionPriority("autoscaling", "v2", 17_500, 30),
        GroupVersionPriority("autoscaling", "v1", 17_500, 15),
        GroupVersionPriority("batch", "v1", 17_400, 15),
        GroupVersionPriority("certificates.k8s.io", "v1", 17_300, 15),
        GroupVersionPriority("networking.k8s.io", "v1", 17_200, 15),
        GroupVersionPriority("policy", "v1", 17_100, 15),
        GroupVersionPriority("rbac.authorization.k8s.io", "v1", 17_000, 15),
        GroupVersionPriority("storage.k8s.io", "v1", 16_800, 15),
        GroupVersionPriority("admissionregistration.k8s.io", "v1", 16_700, 15),
        GroupVersionPriority("apiextensions.k8s.io", "v1", 16_700, 15),
        GroupVersionPriority("scheduling.k8s.io", "v1", 16_600, 15),
        GroupVersionPriority("coordination.k8s.io", "v1", 16_500, 15),
        GroupVersionPriority("node.k8s.io", "v1", 16_300, 15),
        GroupVersionPriority("resource.k8s.io", "v1", 16_200, 21),
        GroupVersionPriority("discovery.k8s.io", "v1", 16_200, 15),
        GroupVersionPriority("flowcontrol.apiserver.k8s.io", "v1", 16_100, 21),
        GroupVersionPriority("settings.k8s.io", "v1alpha1", 15_000, 1),
        GroupVersionPriority("metrics.k8s.io", "v1beta1", 100, 100),
    ]
}
