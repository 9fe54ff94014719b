package import JSON
package import Objects
package import Store

extension Key {
    package init(_ key: ObjectKey) {
        self.init(
            group: key.resource.group, resource: key.resource.plural, namespace: key.namespace,
            name: key.name)
    }
}

extension KeyRange {
    package init(_ resource: Resource) {
        self = .resource(group: resource.group, resource: resource.plural)
    }
}

extension Document {
    /// With its resourceVersion.
    package func parseObject() -> JSON? {
        StoredObject.read(bytes, resourceVersion: modRevision.number)
    }
}

extension Snapshot {
    package subscript(key: ObjectKey) -> Document? { self[Key(key)] }

    package func documents(_ resource: Resource) -> [Document] {
        list(KeyRange(resource)).map(\.document)
    }

    package func all<Object: KubernetesObject>() -> [Object] {
        documents(Object.resource).compactMap { $0.parseObject() }.map { Object($0) }
    }
}
