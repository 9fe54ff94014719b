import APISchema
import APITypes
package import JSON

/// A structural schema, as the version of a CustomResourceDefinition has one in `openAPIV3Schema`,
/// read once for all documents that it judges.
package final class CustomSchema: Sendable {
    package enum ValueType: String {
        case array, boolean, integer, number, object, string
    }

    /// Nil where any type is good.
    package let type: ValueType?
    let isIntOrString: Bool
    package let isNullable: Bool
    /// `x-kubernetes-preserve-unknown-fields`
    package let keepsUnknown: Bool
    /// Whether a value is an object of its own, with `apiVersion`, `kind` and `metadata`. So is
    /// every whole document, and `x-kubernetes-embedded-resource` says it of others.
    let isResource: Bool
    /// Whether it is such an object inside a document.
    let isEmbedded: Bool
    package let properties: [String: CustomSchema]
    /// The properties that have a default, in their order.
    let defaults: [(name: String, value: JSON)]
    private let `default`: JSON?
    /// What the members look like that are no ``properties``; nil where there may be none.
    package let additional: CustomSchema?
    package let items: CustomSchema?
    package let listType: ListType
    package let isAtomicMap: Bool
    package let rules: ValueRules

    /// What nothing is said of (`additionalProperties: true`).
    private static let unknown = CustomSchema(["x-kubernetes-preserve-unknown-fields": true])

    /// - Parameter isDocument: whether the schema is that of whole documents.
    package init(_ json: JSON, isDocument: Bool = false) {
        type = ValueType(rawValue: json.text("type"))
        isIntOrString = json.flag("x-kubernetes-int-or-string")
        isNullable = json.flag("nullable")
        keepsUnknown = json.flag("x-kubernetes-preserve-unknown-fields")
        isResource = isDocument || json.flag("x-kubernetes-embedded-resource")
        isEmbedded = isResource && !isDocument
        var properties: [String: CustomSchema] = [:]
        var defaults: [(name: String, value: JSON)] = []
        for (name, property) in (json["properties"] ?? [:]).members {
            let schema = CustomSchema(property)
            properties[name] = schema
            guard let value = schema.default else { continue }
            defaults.append((name, value))
        }
        self.properties = properties
        self.defaults = defaults
        let value = json["default"]
        self.default = value?.isNull ?? true ? nil : value
        additional =
            switch json["additionalProperties"] {
            case .object(let members)?: CustomSchema(.object(members))
            case .bool(true)?: Self.unknown
            default: nil
            }
        items = (json["items"]?.object).map { CustomSchema(.object($0)) }
        listType =
            switch json.text("x-kubernetes-list-type") {
            case "set": .set
            case "map":
                .map(keys: json.list("x-kubernetes-list-map-keys").compactMap(\.string))
            default: .atomic
            }
        isAtomicMap = json.text("x-kubernetes-map-type") == "atomic"
        rules = ValueRules(json, isIntOrString: isIntOrString)
    }

    package static let metadata = "metadata"

    /// Whether a member belongs to every object, whatever the schema says of it.
    package func isHeader(_ name: String) -> Bool {
        isResource && (name == Self.metadata || name == "apiVersion" || name == "kind")
    }

    /// What is declared of a member; nil when nothing is.
    func schema(of name: String) -> CustomSchema? { properties[name] ?? additional }
}

extension CustomSchema: MergeSchema {
    package func member(_ name: String) -> (any MergeSchema)? {
        if isResource, name == Self.metadata { return Schema.object(MetaV1.objectMeta) }
        return schema(of: name)
    }

    package var element: (any MergeSchema)? { items }

    package var patchStrategy: PatchStrategy { type == .array ? .replace : .merge }

    /// Managed fields repeat the key of each item, so a long default does not count as one.
    package func keyDefault(_ name: String) -> JSON? {
        items?.properties[name]?.default.flatMap { $0.exceeds(bytes: 1_024) ? .none : .some($0) }
    }
}
