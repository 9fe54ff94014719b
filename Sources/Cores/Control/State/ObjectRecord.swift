import Base
package import JSON
package import Objects

/// What the cache keeps of one object.
package final class ObjectRecord: Sendable {
    package let key: ObjectKey
    package let uid: String
    package let resourceVersion: UInt64
    package let isBeingDeleted: Bool
    package let owners: [OwnerReference]
    package let finalizers: [String]
    package let labels: [String: String]
    let generation: Int64
    let createdAt: WallTime
    /// The label selectors by which it finds other objects, except for a Pod's.
    let selectors: [LabelSelector]
    /// The objects whose changes must find this one.
    let references: [ObjectKey]
    private let body: Body

    private enum Body: Sendable {
        case value(JSON)
        /// The text that the Store holds, too.
        case text([UInt8])
    }

    /// Types of which there are few, and whose documents controllers look at often.
    private static let keptAsValues: [Resource] = [
        .namespaces, .nodes, .services, .endpoints, .endpointSlices, .deployments, .replicaSets,
        .clusterRoles, .resourceQuotas, .persistentVolumes, .persistentVolumeClaims,
        .storageClasses, .podDisruptionBudgets, .horizontalPodAutoscalers, .statefulSets,
        .daemonSets, .controllerRevisions, .flowSchemas, .csiDrivers, .csiNodes,
        .csiStorageCapacities, .volumeAttachments,
    ]

    /// - Parameter sibling: finds another object of the first owner. What is equal in both is
    ///   stored once, as most Pods differ from their like in little but their names.
    package init(
        _ key: ObjectKey, _ object: StoredObject,
        sibling: (OwnerReference?) -> ObjectRecord?
    ) {
        self.key = key
        let metadata = ObjectMeta(object.json["metadata"] ?? [:])
        uid = metadata.uid
        resourceVersion = object.resourceVersion
        isBeingDeleted = metadata.json["deletionTimestamp"]?.string != nil
        let owners = metadata.ownerReferences
        let sibling = sibling(owners.first)
        self.owners = Self.shared(owners, with: sibling?.owners)
        finalizers = metadata.finalizers
        labels = Self.shared(metadata.labels, with: sibling?.labels)
        generation = metadata.json["generation"]?.integer ?? 0
        createdAt = metadata.creationTimestamp ?? WallTime(seconds: 0)
        selectors = Self.selectors(in: object.json, key.resource)
        references = Self.references(in: object.json, of: key)
        body =
            Self.keptAsValues.contains(key.resource)
            ? .value(Self.withoutManagers(object.json)) : .text(object.text)
    }

    /// The same with its document kept, for who looks at it more than once.
    func parsed() -> ObjectRecord {
        if case .text = body { ObjectRecord(self, parse()) } else { self }
    }

    private init(_ other: ObjectRecord, _ document: JSON) {
        (key, uid, resourceVersion) = (other.key, other.uid, other.resourceVersion)
        (owners, finalizers, labels) = (other.owners, other.finalizers, other.labels)
        (generation, createdAt) = (other.generation, other.createdAt)
        (selectors, references) = (other.selectors, other.references)
        isBeingDeleted = other.isBeingDeleted
        body = .value(document)
    }

    private static func shared<Value: Equatable>(_ value: Value, with other: Value?) -> Value {
        if let other, other == value { other } else { value }
    }

    /// The document without `metadata.managedFields`. Each call parses it, unless its type is kept
    /// as a value or the record comes from ``parsed()``.
    package func parse() -> JSON {
        switch body {
        case .value(let json): json
        case .text(let text):
            Self.withoutManagers(
                StoredObject.read(text, resourceVersion: resourceVersion) ?? [:])
        }
    }

    private static func withoutManagers(_ json: JSON) -> JSON {
        var json = json
        json[path: ["metadata", "managedFields"]] = nil
        return json
    }

    func parseMetadata() -> ObjectMeta { ObjectMeta(parse()["metadata"] ?? [:]) }

    func parseSpec() -> JSON { parse()["spec"] ?? [:] }

    func parseStatus() -> JSON { parse()["status"] ?? [:] }


    package var controller: OwnerReference? { owners.first(where: \.isController) }
}
