import Base
package import JSON

/// The names that a CustomResourceDefinition gives to the resource that it defines
/// (`apiextensions.k8s.io/v1`): all that parts need that know objects by key. How its documents
/// look and behave is the API's to read.
package struct CustomResource: Sendable, Equatable {
    /// Keeps a definition that is being deleted until no object of its resource is left.
    package static let cleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io"
    /// The field manager of the CRDs that podmesh installs, which give way to a user's.
    package static let defaultManager: String = "podmesh-default-crds"

    /// The version of ``stored``. No version of an API can be called so.
    fileprivate static let storedVersion = "*"

    /// The daemon keeps its own records in the Store under this group, so no new CRD may use it.
    package static let reservedGroup = "podmesh.io"
    /// A CRD of an earlier version with such a name neither serves nor deletes those records.
    private static let reservedPlurals = [
        "authorities", "clusterips", "keyrings", "machines", "nodeports", "remotediscoveries",
    ]

    package let group: String
    package let plural: String
    package let kind: String
    package let isNamespaced: Bool
    /// Every version that clients may use, in the order of the definition.
    package let servedVersions: [String]

    /// Nil for a definition whose names were not accepted: it serves nothing.
    package init?(definition: JSON) {
        let conditions = definition["status"]?["conditions"]?.array ?? []
        let isEstablished = conditions.contains {
            $0["type"]?.string == "Established" && $0["status"]?.string == "True"
        }
        guard isEstablished, let spec = definition["spec"], let group = spec["group"]?.string,
            let names = definition["status"]?["acceptedNames"],
            let plural = names["plural"]?.string, let kind = names["kind"]?.string,
            group != Self.reservedGroup || !Self.reservedPlurals.contains(plural)
        else { return nil }
        self.group = group
        self.plural = plural
        self.kind = kind
        isNamespaced = spec["scope"]?.string == "Namespaced"
        servedVersions = (spec["versions"]?.array ?? []).compactMap {
            $0["served"]?.bool == true ? $0["name"]?.string : nil
        }
    }

    /// The resource under whose name the Store keeps the objects of every version, so that they
    /// stay where they are when the definition's storage version changes.
    package var stored: Resource { resource(version: Self.storedVersion) }

    package func resource(version: String) -> Resource {
        Resource(
            group: group, version: version, plural: plural, kind: kind, isNamespaced: isNamespaced)
    }

    /// The plural and the group that the name of a definition is made of.
    package static func names(ofDefinition name: String) -> (plural: String, group: String) {
        let parts = name.splitBytes(separator: ".", maxSplits: 1).map(String.init)
        return (parts.first ?? "", parts.count > 1 ? parts[1] : "")
    }
}

extension CustomResource {
    /// Says where somebody agreed to a resource in a protected group.
    package static let approvalAnnotation = "api-approved.kubernetes.io"

    /// Whether a group belongs to the community of Kubernetes, which must agree to resources in it.
    package static func isProtected(group: String) -> Bool {
        ["k8s.io", "kubernetes.io"].contains { group == $0 || group.hasByteSuffix("." + $0) }
    }

    /// Where the objects of a resource hold what their Scale tells.
    package struct ScalePaths: Sendable {
        /// The number of replicas that are wanted.
        package let specReplicas: [String]
        /// The number that there are.
        package let statusReplicas: [String]
        /// The selector as text; empty where the objects have none.
        package let labelSelector: [String]

        /// Those of every workload that is built in; their selectors are no texts.
        package static let builtIn = ScalePaths([
            "specReplicasPath": "spec.replicas", "statusReplicasPath": "status.replicas",
        ])

        private init(_ subresource: JSON) {
            func path(_ name: String) -> [String] {
                (subresource[name]?.string ?? "").splitBytes(separator: ".").map(String.init)
            }
            specReplicas = path("specReplicasPath")
            statusReplicas = path("statusReplicasPath")
            labelSelector = path("labelSelectorPath")
        }

        /// Nil where the objects have no Scale.
        ///
        /// - Parameter version: an element of `spec.versions` of a CustomResourceDefinition.
        package init?(version: JSON) {
            guard let scale = version["subresources"]?["scale"], scale.object != nil else {
                return nil
            }
            self.init(scale)
        }
    }
}

extension Resource {
    package static let customResourceDefinitions = grouped(
        "apiextensions.k8s.io", "customresourcedefinitions", "CustomResourceDefinition",
        isNamespaced: false)

    /// Whether it is one under whose name the Store keeps the objects of a definition.
    package var isCustom: Bool { version == CustomResource.storedVersion }

    /// The definition of a custom resource.
    package var definition: ObjectKey {
        ObjectKey(.customResourceDefinitions, name: description)
    }
}
