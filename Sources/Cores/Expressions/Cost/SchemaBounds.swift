import APISchema
package import JSON

/// How large the values of a CRD schema can be. Where the schema sets no bound, the size of a
/// request does (`k8s.io/apiserver/pkg/cel/common/schemas.go`).
package final class SchemaBounds: Sendable {
    /// The distinctions between types that change the cost of an operation.
    enum Kind { case unknown, scalar, string, list, map, object }

    private static let requestBytesMax: Double = 3 * 1_024 * 1_024

    let kind: Kind
    /// The bytes of a string, or the elements of a list or map.
    let sizeMax: Double
    /// The length of the shortest value in JSON.
    private let bytesMin: Double
    package let properties: [String: SchemaBounds]
    /// The elements of a list, or the values of a map.
    package let element: SchemaBounds?

    /// How many such values fit in one request.
    package var countMax: Double { (Self.requestBytesMax / (bytesMin + 1)).rounded(.down) }

    package init(_ schema: JSON) {
        var properties: [String: SchemaBounds] = [:]
        for (name, property) in (schema["properties"] ?? [:]).members {
            properties[name] = SchemaBounds(property)
        }
        self.properties = properties
        let inner: JSONObject? = schema["items"]?.object ?? schema["additionalProperties"]?.object
        element = inner.map { SchemaBounds(.object($0)) }
        (kind, sizeMax, bytesMin) =
            switch (schema.text("type"), element) {
            case _ where schema.flag("x-kubernetes-int-or-string"):
                (.unknown, schema.bound("maxLength").map { $0 * 4 } ?? Self.count(bytesEach: 1), 1)
            case ("array", let item?):
                (.list, schema.bound("maxItems") ?? Self.count(bytesEach: item.bytesMin + 1), 2)
            case ("object", let value?):
                (
                    .map,
                    schema.bound("maxProperties") ?? Self.count(bytesEach: value.bytesMin + 6), 2
                )
            case ("object", nil): (.object, 0, Self.bytesMin(ofObject: schema, properties))
            case ("string", _): Self.bounds(ofString: schema)
            case ("boolean", _): (.scalar, 0, 4)
            case ("integer", _), ("number", _): (.scalar, 0, 1)
            default: (.unknown, 0, 1)
            }
    }

    /// How many parts fit between the brackets or quotes of a value that fills a request.
    private static func count(bytesEach: Double) -> Double {
        ((requestBytesMax - 2) / bytesEach).rounded(.down)
    }

    private static func bytesMin(ofObject schema: JSON, _ fields: [String: SchemaBounds]) -> Double
    {
        Set(schema.list("required").compactMap(\.string)).reduce(2) { sum, name in
            guard schema["properties"]?[name]?["default"]?.isNull ?? true else { return sum }
            // An embedded resource has `kind` and the like without declaring them.
            return sum + Double(name.utf8.count) + 4 + (fields[name]?.bytesMin ?? 2)
        }
    }

    private static func bounds(ofString schema: JSON) -> (Kind, sizeMax: Double, bytesMin: Double) {
        let length: Double? = schema.bound("maxLength")
        switch schema.text("format") {
        case "duration": return (.scalar, 1, 3)
        case "date": return (.scalar, 1, 12)
        case "date-time": return (.scalar, 1, 21)
        case "byte": return (.string, length ?? count(bytesEach: 1), 2)
        default:
            let longest: Double? = schema.list("enum").map { Double($0.string?.utf8.count ?? 0) }
                .max()
            // `maxLength` counts code points, of up to four bytes each.
            return (.string, length.map { $0 * 4 } ?? longest ?? count(bytesEach: 1), 2)
        }
    }
}

extension JSON {
    /// A schema's `maxItems`, `maxLength` or `maxProperties`.
    package func bound(_ name: String) -> Double? {
        self[name]?.integer.map { Double(Swift.max($0, 0)) }
    }
}
