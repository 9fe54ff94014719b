import APISchema
import Expressions
import JSON

/// The CEL types of the values of a CRD schema (`apiserver/pkg/cel/common/schemas.go`).
struct RuleTypes: ExpressionFields {
    private let properties: JSON
    private let name: String
    /// Whether ``header`` takes the place of the properties of the same names.
    private let hasHeader: Bool

    private static let text: JSON = ["type": "string"]
    private static let header: JSON = [
        "apiVersion": text, "kind": text,
        "metadata": ["type": "object", "properties": ["name": text, "generateName": text]],
    ]

    /// Nil for a schema without a type, whose values rules cannot see.
    ///
    /// - Parameter name: the path from `self`. Objects at different paths have different types.
    static func type(of schema: JSON, named name: String = "selfType", isRoot: Bool = false)
        -> ExpressionType?
    {
        guard !schema.flag("x-kubernetes-int-or-string") else { return .any }
        switch (schema.text("type"), schema.text("format")) {
        case ("boolean", _): return .bool
        case ("integer", _): return .int
        case ("number", _): return .double
        case ("string", "byte"): return .bytes
        case ("string", "duration"): return .duration
        case ("string", "date"), ("string", "date-time"): return .timestamp
        case ("string", _): return .string
        case ("array", _):
            return type(of: schema["items"] ?? [:], named: name + ".@idx").map { .list($0) }
        case ("object", _):
            if let values = schema["additionalProperties"], values.object != nil {
                return type(of: values, named: name + ".@elem").map { .map($0) }
            }
            let properties: JSON = schema["properties"] ?? [:]
            let isResource: Bool = isRoot || schema.flag("x-kubernetes-embedded-resource")
            let fields: RuleTypes = RuleTypes(
                properties: properties, name: name,
                hasHeader: isResource && !declaresHeader(properties))
            return .object(fields, named: name)
        default: return nil
        }
    }

    /// Rules see only the names in a resource's metadata, unless its whole header is declared.
    private static func declaresHeader(_ properties: JSON) -> Bool {
        let metadata: JSON? = properties["metadata"]?["properties"]
        let header: [JSON?] = [
            properties["apiVersion"], properties["kind"], metadata?["name"],
            metadata?["generateName"],
        ]
        return header.allSatisfy { $0?.text("type") == "string" }
    }

    func type(of field: String) -> ExpressionType? {
        let owner: JSON = hasHeader && Self.header[field] != nil ? Self.header : properties
        return owner[field].flatMap { Self.type(of: $0, named: "\(name).\(field)") }
    }
}
