package import JSON

/// A view of `storage.k8s.io/v1.CSINode`: the drivers that are registered on the Node of its name.
package struct CSINode: KubernetesObject {
    /// A view of `CSINodeDriver`.
    package struct Driver: Sendable, Equatable {
        package var json: JSON

        package init(_ json: JSON) { self.json = json }

        package init(name: String, nodeID: String, topologyKeys: [String], volumesMax: Int64?) {
            json = ["name": .string(name), "nodeID": .string(nodeID)]
            if !topologyKeys.isEmpty {
                json["topologyKeys"] = .array(topologyKeys.map(JSON.string))
            }
            if let volumesMax { json["allocatable"] = ["count": .integer(volumesMax)] }
        }

        package var name: String { json["name"]?.string ?? "" }
        package var nodeID: String { json["nodeID"]?.string ?? "" }
        package var topologyKeys: [String] { json["topologyKeys"].strings }
        /// How many volumes the node can have attached; nil without a limit.
        package var volumesMax: Int64? { json["allocatable"]?["count"]?.integer }
    }

    package static var resource: Resource { .csiNodes }
    package var json: JSON

    package init(_ json: JSON) { self.json = json }

    package var drivers: [Driver] {
        get { (json["spec"]?["drivers"]?.array ?? []).map(Driver.init) }
        set { json["spec"] = ["drivers": .array(newValue.map(\.json))] }
    }
}
