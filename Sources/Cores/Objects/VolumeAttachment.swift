import Base
package import JSON

/// A view of `storage.k8s.io/v1.VolumeAttachment`: the request that a driver attach a volume to a
/// node. The driver's external-attacher reports the result in the status.
package struct VolumeAttachment: KubernetesObject {
    package static var resource: Resource { .volumeAttachments }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package init(driver: String, handle: String, persistentVolume: String, node: String) {
        json = [
            "apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment",
            "metadata": ["name": .string(Self.name(driver: driver, handle: handle, node: node))],
            "spec": [
                "attacher": .string(driver), "nodeName": .string(node),
                "source": ["persistentVolumeName": .string(persistentVolume)],
            ],
        ]
    }

    /// The name by which controller and kubelet find the attachment, the same as in Kubernetes.
    package static func name(driver: String, handle: String, node: String) -> String {
        let digest: [UInt8] = SHA2.digest256(Array((handle + driver + node).utf8))
        return "csi-" + digest.hexadecimal
    }

    /// The same of a volume as a Node lists it; nil for one that is no CSI volume.
    package static func name(ofVolume volume: String, node: String) -> String? {
        guard volume.hasBytePrefix(Node.volumePrefix) else { return nil }
        let parts: [Substring] = volume.dropFirstBytes(Node.volumePrefix.utf8.count)
            .splitBytes(separator: "^", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        return name(driver: String(parts[0]), handle: String(parts[1]), node: node)
    }

    /// Whether its name has that form. Others are their creators' to delete.
    package var hasDerivedName: Bool { name.hasBytePrefix("csi-") && name.utf8.count == 68 }

    package var driver: String { json["spec"]?["attacher"]?.string ?? "" }
    package var nodeName: String { json["spec"]?["nodeName"]?.string ?? "" }
    package var persistentVolumeName: String? {
        json["spec"]?["source"]?["persistentVolumeName"]?.string
    }
    package var isAttached: Bool { json["status"]?["attached"]?.bool ?? false }
    /// The publish context for `NodeStageVolume` and `NodePublishVolume`.
    package var attachmentMetadata: [String: String] {
        (json["status"]?["attachmentMetadata"]).stringMap
    }
    package var attachError: String? { json["status"]?["attachError"]?["message"]?.string }
    package var detachError: String? { json["status"]?["detachError"]?["message"]?.string }
}

extension Node {
    fileprivate static let volumePrefix: String = "kubernetes.io/csi/"

    /// How `status.volumesAttached` and `status.volumesInUse` name a CSI volume.
    package static func volumeName(driver: String, handle: String) -> String {
        "\(volumePrefix)\(driver)^\(handle)"
    }

    /// The volumes that the leader has had attached, and that the kubelet may mount.
    package var volumesAttached: [String] {
        (json["status"]?["volumesAttached"]?.array ?? []).compactMap { $0["name"]?.string }
    }

    /// The volumes that the kubelet has mounted or is about to mount.
    package var volumesInUse: [String] { (json["status"]?["volumesInUse"]).strings }
}
