package import JSON
import Objects
package import Store

extension Document {
    /// The stored text as a value.
    package func parse() -> JSON { JSON(stored: bytes) }

    /// The document as clients see it, with its `resourceVersion`; controllers and kubelets get it
    /// in this form too, so that what they send back is conditional on it.
    package func parseServed() -> JSON { parse().withResourceVersion(modRevision) }
}

extension ResourceDefinition {
    /// Read without the rest of the document.
    package func labels(of document: Document) -> JSON {
        renderer.labels(of: document).flatMap { try? JSON(parsing: $0, limits: .trusted) } ?? [:]
    }

    /// What a stored document holds in a field that selectors may name.
    package func selectableValue(
        _ field: String, _ key: Key, _ document: @autoclosure () -> JSON
    ) -> String {
        switch field {
        case "metadata.name": key.name
        case "metadata.namespace": key.namespace
        default: selectableValue(field, of: document()) ?? ""
        }
    }

    package func key(namespace: String, name: String) -> Key {
        Key(
            group: storage.group, resource: storage.plural,
            namespace: resource.isNamespaced ? namespace : "", name: name)
    }

    package func range(namespace: String) -> KeyRange {
        namespace.isEmpty
            ? .resource(group: storage.group, resource: storage.plural)
            : .namespace(
                group: storage.group, resource: storage.plural, namespace: namespace)
    }
}

extension ResourceDefinition {
    /// The document as the Store keeps it: without a version, names and labels early and managed
    /// fields last in the metadata, so that a look at labels is short.
    package func stored(_ document: JSON) -> JSON {
        var document = canonical(document)
        guard let metadata = document["metadata"]?.object else { return document }
        let first = [
            "name", "generateName", "namespace", "uid", "generation", "creationTimestamp",
            "deletionTimestamp", "deletionGracePeriodSeconds", "labels",
        ]
        var ordered = JSONObject()
        for name in first {
            if let value = metadata[name] { ordered[name] = value }
        }
        for (name, value) in metadata
        where name != "managedFields" && name != "resourceVersion" && name != "selfLink"
            && !first.contains(name)
        {
            ordered[name] = value
        }
        if let managed = metadata["managedFields"] { ordered["managedFields"] = managed }
        document["metadata"] = .object(ordered)
        return document
    }
}

extension JSON {
    /// A text of the Store as a value. It is well-formed, so null never comes out of it.
    package init(stored text: [UInt8]) {
        self = (try? JSON(parsing: text, limits: .trusted)) ?? .null
    }

    package func withResourceVersion(_ revision: Revision) -> JSON {
        var document = self
        document[path: ["metadata", "resourceVersion"]] = .string(revision.description)
        return document
    }
}
