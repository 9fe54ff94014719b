import APIResources
import Base
import JSON
package import Objects
package import Store

/// Which documents of a collection a client wants. Names and labels are judged without parsing the
/// document; other fields need a parse of those documents that mention the wanted values.
struct ObjectFilter: Sendable {
    let definition: ResourceDefinition
    var namespace: String
    /// The one name asked for, by path or by field selector.
    var name: String?
    var labels: LabelExpression
    var fields: FieldExpression
    /// Nil for a filter that looks at each document.
    let indexes: SelectorIndexes?
    let indexedObjectsMin: Int
    private let needsDocument: Bool
    /// For a text that every document which matches has somewhere.
    private let mention: ByteSearch?

    init(
        _ target: ResourceTarget, _ query: QueryParameters, limits: APILimits,
        indexes: SelectorIndexes? = nil
    ) throws(StatusError) {
        self.indexes = indexes
        indexedObjectsMin = limits.scanObjectsMin
        definition = target.definition
        namespace = target.namespace
        name = target.name
        let labelText = query.first("labelSelector") ?? ""
        let fieldText = query.first("fieldSelector") ?? ""
        guard labelText.utf8.count <= limits.selectorBytesMax,
            fieldText.utf8.count <= limits.selectorBytesMax
        else {
            throw StatusError(
                .badRequest, "a selector may not exceed \(limits.selectorBytesMax) bytes")
        }
        labels = try LabelExpression(parsing: labelText)
        fields = try FieldExpression(parsing: fieldText, for: definition)
        guard max(labels.requirements.count, fields.requirements.count) <= limits.selectorTermsMax
        else {
            throw StatusError(
                .badRequest, "a selector may not have more than \(limits.selectorTermsMax) terms")
        }
        if name == nil { name = fields.required("metadata.name") }
        needsDocument = fields.requirements.contains {
            $0.field != "metadata.name" && $0.field != "metadata.namespace"
        }
        mention = needsDocument ? Self.mention(fields, definition) : nil
    }

    /// A value that a field must have stands in the document's text, unless it is what an absent
    /// field counts for, or is written there with escapes. The longest one is the rarest.
    private static func mention(
        _ fields: FieldExpression, _ definition: ResourceDefinition
    ) -> ByteSearch? {
        let values = fields.requirements.filter { requirement in
            requirement.isEqual && !requirement.field.hasBytePrefix("metadata.")
                && requirement.value != definition.selectableValue(requirement.field, of: [:])
                && requirement.value.utf8.allSatisfy { $0.isOfName }
        }.map { Array($0.value.utf8) }
        return values.max { $0.count < $1.count }.map(ByteSearch.init)
    }

    /// Whether more than its key decides about a document.
    var readsDocuments: Bool { !labels.isEmpty || needsDocument }

    /// Whether the key of a document speaks against none.
    func mayMatch(_ key: Key) -> Bool {
        (name.map { $0 == key.name } ?? true) && (namespace.isEmpty || namespace == key.namespace)
    }

    var isEmpty: Bool { labels.isEmpty && fields.isEmpty && name == nil }

    /// The documents that may match.
    var range: KeyRange { definition.range(namespace: namespace) }

    /// The only key that can match; nil when more can.
    var onlyKey: Key? {
        guard let name else { return nil }
        var namespace = namespace
        if namespace.isEmpty, definition.resource.isNamespaced {
            guard let required = fields.required("metadata.namespace") else { return nil }
            namespace = required
        }
        return definition.key(namespace: namespace, name: name)
    }

    /// The same of a document as it is stored, which is converted only if a selector reads it.
    ///
    /// - Parameter converted: what a webhook has made of it.
    func matches(_ key: Key, stored: Document, converted: Document?) -> Bool {
        matches(key, converted ?? (readsDocuments ? definition.served(stored) : stored))
    }

    /// About how many bytes are parsed to judge a stored document.
    func cost(of document: Document) -> Int {
        guard readsDocuments else { return 0 }
        return needsDocument || definition.conversion != nil ? document.bytes.count : 256
    }

    func matches(_ key: Key, _ document: Document) -> Bool {
        matches(key, document) { document.parse() }
    }

    func matches(_ key: Key, _ document: Document, parsed: () -> JSON) -> Bool {
        guard mayMatch(key) else { return false }
        if mention?.isFound(in: document.bytes) == false { return false }
        if !labels.isEmpty {
            let found = definition.labels(of: document)
            guard labels.matches({ found[$0]?.string }) else { return false }
        }
        guard !fields.isEmpty else { return true }
        let json: JSON = needsDocument ? parsed() : .null
        return fields.requirements.allSatisfy {
            definition.selectableValue($0.field, key, json).isExactly($0.value) == $0.isEqual
        }
    }
}

extension Evaluation {
    func filter(
        _ target: ResourceTarget, _ query: QueryParameters
    ) throws(StatusError) -> ObjectFilter {
        try ObjectFilter(target, query, limits: configuration.limits, indexes: indexes)
    }
}

extension UInt8 {
    /// A letter, a digit, `-` or `.`.
    fileprivate var isOfName: Bool {
        (0x61...0x7A).contains(self | 0x20) || (0x30...0x39).contains(self) || self == 0x2D
            || self == 0x2E
    }
}

extension ObjectKey {
    package var storeKey: Key {
        Key(
            group: resource.group, resource: resource.plural,
            namespace: resource.isNamespaced ? namespace : "", name: name)
    }
}
