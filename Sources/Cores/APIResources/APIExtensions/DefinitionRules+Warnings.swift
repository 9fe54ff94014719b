import APISchema
import Expressions
import JSON
import Objects

/// The parts of an accepted CRD that check nothing (`customresourcedefinition/strategy.go`).
extension DefinitionRules {
    @Sendable static func warnings(_ document: JSON, _ old: JSON?) -> [String] {
        let formats: Set<String> = unknownFormats(ofCRD: document)
            .subtracting(unknownFormats(ofCRD: old ?? [:]))
        return formats.sorted().prefix(10).map { "unrecognized format \(quotedText($0))" }
            + (old == nil ? [] : RuleCompilation.warnings(ofStored: document))
    }

    private static func unknownFormats(ofCRD document: JSON) -> Set<String> {
        var schemas: [JSON] = (document["spec"]?.list("versions") ?? [])
            .map { $0["schema"]?["openAPIV3Schema"] ?? [:] }
        var found: Set<String> = []
        while let schema = schemas.popLast() {
            let format: String = schema.text("format")
            if !format.isEmpty, !isKnown(format, for: schema.text("type")) {
                // A warning is a header, so a hostile name is cut.
                found.insert(String(decoding: format.utf8.prefix(253), as: UTF8.self))
            }
            for (_, property) in (schema["properties"] ?? [:]).members { schemas.append(property) }
            for name in ["allOf", "anyOf", "oneOf"] { schemas += schema.list(name) }
            for name in ["items", "additionalProperties", "not"] {
                if let inner = schema[name] { schemas.append(inner) }
            }
        }
        return found
    }

    private static func isKnown(_ format: String, for type: String) -> Bool {
        switch type {
        case "", "string": format == "password" || TextFormat(named: format) != nil
        case "integer": ["int32", "int64"].contains(format)
        case "number": ["float", "double"].contains(format)
        default: false
        }
    }
}
