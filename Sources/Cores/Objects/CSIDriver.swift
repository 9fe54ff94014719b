package import JSON

/// A view of `storage.k8s.io/v1.CSIDriver`. A driver need not have one: `CSIDriver([:])` has the
/// defaults that apply then.
package struct CSIDriver: KubernetesObject {
    package static var resource: Resource { .csiDrivers }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    /// The driver of the StorageClass `replicated`.
    package static let builtIn: String = "rbd.podmesh.io"
    /// An administrator's statement that a detach ends a node's access without that node's help.
    package static let revokesAccessAnnotation: String = "podmesh.io/revokes-access"

    package var revokesAccess: Bool {
        json["metadata"]?["annotations"]?[Self.revokesAccessAnnotation] == "true"
    }

    package var isAttachRequired: Bool { json["spec"]?["attachRequired"]?.bool ?? true }
    package var wantsPodInfo: Bool { json["spec"]?["podInfoOnMount"]?.bool ?? false }
    package var requiresRepublish: Bool { json["spec"]?["requiresRepublish"]?.bool ?? false }
    package var wantsTokensInSecrets: Bool {
        json["spec"]?["serviceAccountTokenInSecrets"]?.bool ?? false
    }
    package var fsGroupPolicy: String {
        json["spec"]?["fsGroupPolicy"]?.string ?? "ReadWriteOnceWithFSType"
    }
    package var volumeLifecycleModes: [String] {
        (json["spec"]?["volumeLifecycleModes"] ?? ["Persistent"]).array?.compactMap(\.string) ?? []
    }
    package var tokenRequests: [(audience: String, expirationSeconds: Int64)] {
        (json["spec"]?["tokenRequests"]?.array ?? []).map {
            ($0["audience"]?.string ?? "", $0["expirationSeconds"]?.integer ?? 3_600)
        }
    }
}
