import Base
package import JSON

/// The built-in provisioner of volumes: folders on the disk of the machine that a Pod was placed
/// on. The leader makes the PersistentVolume, the machine's kubelet the folder.
package enum LocalProvisioner {
    package static let name = "podmesh.io/local"
    package static let provisionedBy = "pv.kubernetes.io/provisioned-by"
    /// Unless the node names another, every volume is a folder in here, named as the
    /// PersistentVolume.
    package static let root = "/var/lib/podmesh/volumes"
    /// On a Node: where it creates volumes.
    package static let directoryAnnotation: String = "podmesh.io/local-directory"
    /// On a PersistentVolume whose directory has existed. No kubelet creates that one again.
    package static let createdAnnotation: String = "podmesh.io/created"
    /// On a PersistentVolume for which the lack of ``createdAnnotation`` means that it is unused.
    package static let trackedAnnotation: String = "podmesh.io/tracked"
    /// What the names of the PersistentVolumes begin with.
    package static let volumePrefix: String = "pvc-"

    package static func directory(of node: Node) -> String {
        node.json["metadata"]?["annotations"]?[directoryAnnotation]?.string ?? root
    }

    /// The node on which this provisioner has created the PersistentVolume.
    package static func node(of volume: JSON) -> String? {
        guard volume["metadata"]?["annotations"]?[provisionedBy]?.string == name else { return nil }
        let terms: JSON? = volume["spec"]?["nodeAffinity"]?["required"]?["nodeSelectorTerms"]
        let expressions: [JSON] = (terms?.array ?? []).flatMap {
            $0["matchExpressions"]?.array ?? []
        }
        let names: [String]? = expressions.first { $0["key"] == "kubernetes.io/hostname" }?[
            "values"
        ]
            .strings
        return names?.count == 1 ? names?.first : nil
    }

    /// Whether its PVC is gone, and its data is to go too.
    package static func isToBeDeleted(_ volume: JSON) -> Bool {
        volume["status"]?["phase"]?.string == "Released"
            && volume["spec"]?["persistentVolumeReclaimPolicy"]?.string == "Delete"
    }

    /// Whether the PersistentVolume is this provisioner's, and its path where it belongs.
    package static func isOwn(_ volume: JSON, in directories: [String]) -> Bool {
        guard let name = volume["metadata"]?["name"]?.string, name.hasBytePrefix(volumePrefix),
            !name.containsBytes("/")
        else { return false }
        return volume["metadata"]?["annotations"]?[provisionedBy]?.string == Self.name
            && directories.contains { volume["spec"]?["local"]?["path"]?.string == "\($0)/\(name)" }
    }
}
