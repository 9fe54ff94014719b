package import JSON

/// A view of `v1.CSIPersistentVolumeSource` (`spec.csi` of a PersistentVolume), or of the
/// `v1.CSIVolumeSource` of an inline volume, which has no handle.
package struct CSIVolumeSource: Sendable, Equatable {
    /// The calls of a node for which a volume may name a Secret.
    package enum SecretUse: String, Sendable, CaseIterable {
        case stage = "nodeStageSecretRef"
        case publish = "nodePublishSecretRef"
        case expand = "nodeExpandSecretRef"
    }

    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var driver: String { json["driver"]?.string ?? "" }
    package var handle: String { json["volumeHandle"]?.string ?? "" }
    package var fsType: String { json["fsType"]?.string ?? "" }
    package var isReadOnly: Bool { json["readOnly"]?.bool ?? false }
    package var attributes: [String: String] { json["volumeAttributes"].stringMap }

    /// - Parameter namespace: for a reference without one, as an inline volume has.
    package func secret(for use: SecretUse, namespace: String = "") -> ObjectKey? {
        guard let reference = json[use.rawValue], let name = reference["name"]?.string else {
            return nil
        }
        return ObjectKey(
            .secrets, namespace: reference["namespace"]?.string ?? namespace, name: name)
    }
}
