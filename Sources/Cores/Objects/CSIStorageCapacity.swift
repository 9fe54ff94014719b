package import APISchema
package import JSON

/// A view of `storage.k8s.io/v1.CSIStorageCapacity`.
package struct CSIStorageCapacity: KubernetesObject {
    package static var resource: Resource { .csiStorageCapacities }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var className: String { json["storageClassName"]?.string ?? "" }
    /// Nil when no node reaches the storage.
    package var nodeTopology: LabelSelector? { json["nodeTopology"].map(LabelSelector.init) }
    package var volumeSizeMax: Quantity? {
        ((json["maximumVolumeSize"] ?? json["capacity"])?.string).flatMap(Quantity.init)
    }
}

extension CSIDriver {
    /// Whether the scheduler is to consider the driver's CSIStorageCapacities.
    package var reportsCapacity: Bool { json["spec"]?["storageCapacity"]?.bool ?? false }
}
