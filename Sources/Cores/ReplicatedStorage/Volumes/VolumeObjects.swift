import APISchema
package import JSON
package import Objects

/// A view of `v1.PersistentVolumeClaim`.
package struct VolumeClaim: KubernetesObject {
    package static var resource: Resource { .persistentVolumeClaims }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    var spec: JSON { json["spec"] ?? [:] }
    package var className: String? { spec["storageClassName"]?.string }
    package var accessModes: [String] { spec["accessModes"].strings }
    package var volumeName: String { spec["volumeName"]?.string ?? "" }
    package var isBlock: Bool { spec["volumeMode"]?.string == "Block" }

    /// In whole MiB, and enough for ext4's journal.
    package var requestedBytes: Int64 {
        let text: String = spec["resources"]?["requests"]?["storage"]?.string ?? ""
        let bytes: Int64 = min(1 << 56, max(16 << 20, Quantity(text)?.value ?? 0))
        return ((bytes - 1) >> 20 + 1) << 20
    }

    /// Of the image that is provisioned for it.
    package var imageName: String { (isShared ? SharedVolumes.prefix : "pvc-") + uid }
    package var title: String { "\(namespace)/\(name)" }

    package var restoreHold: RestoreHold? { RestoreHold(of: json) }

    /// The size that an expansion has been promised.
    var allocatedBytes: Int64? {
        json["status"]?["allocatedResources"]?["storage"]?.string.flatMap { Quantity($0)?.value }
    }

    package var resizeStatus: String? {
        json["status"]?["allocatedResourceStatuses"]?["storage"]?.string
    }

    var lossProblem: String {
        "the data of PVC \(title) is lost; delete the PVC, or scale its workload to zero and run "
            + "\"podmesh storage import --namespace \(namespace) \(name) FILE\""
    }

    /// The PV controller has found no existing volume for it.
    var awaitsProvisioning: Bool {
        volumeName.isEmpty && !isBeingDeleted
            && metadata.annotations["volume.kubernetes.io/storage-provisioner"]
                == StorageCluster.driver
    }
}

/// A view of `v1.PersistentVolume`.
package struct PersistentVolume: KubernetesObject {
    package static var resource: Resource { .persistentVolumes }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    var spec: JSON { json["spec"] ?? [:] }
    package var bytes: Int64 { Quantity(spec["capacity"]?["storage"]?.string ?? "")?.value ?? 0 }
    package var claimUID: String? { spec["claimRef"]?["uid"]?.string }
    var isReleased: Bool { json["status"]?["phase"]?.string == "Released" }
    package var isReclaimed: Bool { spec["persistentVolumeReclaimPolicy"]?.string == "Delete" }
    package var localPath: String? { HostPathVolume(in: spec)?.path }

    package func isReachable(from node: Node) -> Bool {
        guard let required = spec["nodeAffinity"]?["required"] else { return true }
        return NodeSelector(required).matches(name: node.name, labels: node.metadata.labels)
    }

    /// The node that a local volume is on, as its provisioner has noted it.
    package var homeNode: String? {
        let term: JSON? = spec["nodeAffinity"]?["required"]?["nodeSelectorTerms"]?[0]
        return term?["matchExpressions"]?[0]?["values"].strings.first
    }

    /// Nil unless it is a replicated volume with a valid handle.
    package var image: String? {
        guard let source = spec["csi"].map(CSIVolumeSource.init),
            source.driver == StorageCluster.driver, Self.isImageName(source.handle)
        else { return nil }
        return source.handle
    }

    /// Such a name is safe in paths and command lines. Temporary images have a dot in theirs.
    package static func isImageName(_ name: String) -> Bool {
        (1...80).contains(name.utf8.count) && name.first != "-"
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }
}

/// A view of `storage.k8s.io/v1.StorageClass`.
package struct StorageClass: KubernetesObject {
    package static var resource: Resource { .storageClasses }
    package static let defaultAnnotation: String = "storageclass.kubernetes.io/is-default-class"
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var isReplicated: Bool { json["provisioner"]?.string == StorageCluster.driver }
    package var isLocal: Bool { json["provisioner"]?.string == LocalProvisioner.name }
    var parameters: [String: String] { json["parameters"].stringMap }
    var reclaimPolicy: JSON { json["reclaimPolicy"] ?? "Delete" }
    var mountOptions: JSON { json["mountOptions"] ?? [] }
}

extension Pod {
    package func uses(claim name: String) -> Bool {
        volumes.contains { $0["persistentVolumeClaim"]?["claimName"]?.string == name }
    }
}

extension VolumeAttachment {
    /// That of `podmesh storage import`, which keeps Pods away until the volume is filled.
    package static func importName(ofVolume name: String) -> String { "import-\(name)" }

    var isImport: Bool { name == Self.importName(ofVolume: persistentVolumeName ?? "") }
}

extension KubernetesObject {
    /// A merge patch that fails if the object has changed since this version.
    package func patch(_ changes: JSON, subresource: String? = nil) -> ObjectWrite {
        var patch: JSON = changes
        patch[path: ["metadata", "resourceVersion"]] = .string(metadata.resourceVersion)
        return .patch(key, patch, subresource: subresource)
    }

    var hasStorageFinalizer: Bool { metadata.finalizers.contains(StorageTask.finalizer) }

    func finalizers(withOurs isHeld: Bool) -> JSON {
        let others: [String] = metadata.finalizers.filter { $0 != StorageTask.finalizer }
        return .array((others + (isHeld ? [StorageTask.finalizer] : [])).map(JSON.string))
    }
}
