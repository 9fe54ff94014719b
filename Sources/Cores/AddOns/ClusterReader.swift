import APIResources
import Base
import JSON
import Objects
import Store

/// What add-ons need to know of a stored object.
struct LiveObject: Sendable {
    let revision: UInt64
    /// The add-on that applied it last.
    let owner: String?
    let isBeingDeleted: Bool
    /// A hash that does not change with the status.
    let content: Int
    let record: AddOnRecord?

    init(_ key: Key, _ document: Document) {
        var json: JSON = document.parse()
        let metadata: ObjectMeta = ObjectMeta(json["metadata"] ?? [:])
        revision = document.modRevision.number
        owner = metadata.annotations[AddOn.annotation]
        isBeingDeleted = metadata.deletionTimestamp != nil
        record = key.name.hasBytePrefix(AddOnRecord.prefix) ? AddOnRecord(json) : nil
        json["status"] = JSON?.none
        json[path: ["metadata", "managedFields"]] = JSON?.none
        content = json.bytes.hashValue
    }
}

/// Reads one snapshot of the Store, and parses only what changed since the one before.
struct ClusterReader: Sendable {
    let snapshot: Snapshot
    private let registry: ResourceRegistry
    private let earlier: [Key: LiveObject]
    private(set) var parsed: [Key: LiveObject] = [:]
    private var definitions: [[String]: ResourceDefinition] = [:]

    init(_ snapshot: Snapshot, _ registry: ResourceRegistry, parsed: [Key: LiveObject]) {
        self.snapshot = snapshot
        self.registry = registry
        earlier = parsed
    }

    mutating func object(_ key: Key) -> LiveObject? {
        guard let document = snapshot[key] else { return nil }
        let known: LiveObject? = parsed[key] ?? earlier[key]
        let isCurrent: Bool = known?.revision == document.modRevision.number
        parsed[key] = isCurrent ? known : LiveObject(key, document)
        return parsed[key]
    }

    /// By the names of their add-ons.
    mutating func records() -> [String: AddOnRecord] {
        let first: Key = ObjectKey(
            .configMaps, namespace: AddOnRecord.namespace, name: AddOnRecord.prefix
        ).stored
        let range: KeyRange = .namespace(
            group: first.group, resource: first.resource, namespace: first.namespace)
        var keys: [Key] = []
        snapshot.forEach(in: range, after: first) { key, _ in
            guard key.name.hasBytePrefix(AddOnRecord.prefix) else { return false }
            keys.append(key)
            return true
        }
        return keys.reduce(into: [:]) { records, key in
            if let record = object(key)?.record { records[record.name] = record }
        }
    }

    /// Where the API serves a manifest's object, and where the Store keeps it; nil for a kind that
    /// the cluster does not have.
    mutating func locate(_ object: AddOn.Object) -> (served: ObjectKey, stored: Key)? {
        let type: [String] = [object.apiVersion, object.kind]
        definitions[type] =
            definitions[type]
            ?? registry.definitions.first {
                $0.resource.kind == object.kind && $0.resource.apiVersion == object.apiVersion
            }
        guard let definition = definitions[type] else { return nil }
        let named: String = object.namespace.isEmpty ? "default" : object.namespace
        let namespace: String = definition.resource.isNamespaced ? named : ""
        return (
            ObjectKey(definition.resource, namespace: namespace, name: object.name),
            definition.key(namespace: namespace, name: object.name)
        )
    }

    func served(_ key: Key) -> ObjectKey? {
        registry.definitions
            .first { $0.storage.group == key.group && $0.storage.plural == key.resource }
            .map { ObjectKey($0.resource, namespace: key.namespace, name: key.name) }
    }
}

extension KeyRange {
    static func every(_ resource: Resource) -> KeyRange {
        .resource(group: resource.group, resource: resource.plural)
    }
}

extension ObjectKey {
    /// For resources that the Store keeps under their own name.
    var stored: Key {
        Key(group: resource.group, resource: resource.plural, namespace: namespace, name: name)
    }
}
