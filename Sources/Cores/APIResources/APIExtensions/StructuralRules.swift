import APISchema
import JSON
import Patterns

/// What a schema must look like so that the server knows of each field what it is
/// (`apiextensions-apiserver/pkg/apiserver/schema`).
enum StructuralRules {
    enum Level {
        case root, item, field

        fileprivate var missingType: String {
            switch self {
            case .root: "must not be empty at the root"
            case .item: "must not be empty for specified array items"
            case .field: "must not be empty for specified object fields"
            }
        }
    }

    private static let unsupported = [
        "id", "additionalItems", "patternProperties", "definitions", "dependencies", "$ref",
    ]

    private static let junctors = ["allOf", "anyOf", "oneOf"]
    private static let preserves = "x-kubernetes-preserve-unknown-fields"
    private static let isIntOrString = "x-kubernetes-int-or-string"
    private static let isEmbedded = "x-kubernetes-embedded-resource"

    static func validate(_ schema: JSON, _ level: Level, _ v: inout Validation) {
        validateType(of: schema, level, &v)
        validateFeatures(of: schema, &v)
        validateMerging(of: schema, &v)
        if level == .root { validateRoot(schema, &v) }
        validateExpressions(of: schema, &v)
        if schema.text("type") == "array", schema["items"] == nil {
            v.at("items") { $0.required("must be specified") }
        }
        if let items = schema["items"]?.object {
            v.at("items") { validate(.object(items), .item, &$0) }
        }
        if let additional = schema["additionalProperties"] {
            validateAdditional(additional, of: schema, level, &v)
        }
        v.at("properties") { v in
            for (name, property) in (schema["properties"] ?? [:]).members {
                // What is known of metadata may be said in any way.
                guard name != "metadata" || (level != .root && !schema.flag(isEmbedded)) else {
                    continue
                }
                v.at(key: name) { validate(property, .field, &$0) }
            }
        }
        validateJunctors(of: schema, &v)
    }

    private static func validateType(of schema: JSON, _ level: Level, _ v: inout Validation) {
        let type = schema.text("type")
        v.at("type") { v in
            if schema.flag(isEmbedded), type != "object" {
                let fault = "must be object if x-kubernetes-embedded-resource is true"
                if type.isEmpty { v.required(fault) } else { v.invalid(.string(type), fault) }
            } else if type.isEmpty, !schema.flag(isIntOrString), !schema.flag(preserves) {
                v.required(level.missingType)
            } else if level == .root, !type.isEmpty, type != "object" {
                v.invalid(.string(type), "must be object at the root")
            } else if type == "null" {
                v.forbidden("type cannot be set to null, use nullable as an alternative")
            } else if !type.isEmpty, CustomSchema.ValueType(rawValue: type) == nil {
                v.notSupported(
                    .string(type), ["array", "boolean", "integer", "number", "object", "string"])
            }
        }
        if schema.flag(isEmbedded), !schema.flag(preserves), schema["properties"] == nil {
            v.at("properties") {
                $0.required("must not be empty if \(isEmbedded) is true without \(preserves)")
            }
        }
        guard schema.flag(isIntOrString) else { return }
        for name in [preserves, isEmbedded] where schema.flag(name) {
            v.at(name) {
                $0.invalid(true, "must be false if x-kubernetes-int-or-string is true")
            }
        }
    }

    private static func validateFeatures(of schema: JSON, _ v: inout Validation) {
        for name in schema.present(of: unsupported) {
            v.at(name) { $0.forbidden("\(name) is not supported") }
        }
        if schema["$schema"] != nil { v.invalid("", "OpenAPIV3Schema 'schema' is not supported") }
        if schema[preserves] == false {
            v.at(preserves) { $0.invalid(false, "must be true or undefined") }
        }
        if schema.flag("uniqueItems") {
            v.at("uniqueItems") {
                $0.forbidden(
                    "uniqueItems cannot be set to true since the runtime complexity becomes "
                        + "quadratic")
            }
        }
        if schema["items"]?.array != nil {
            v.at("items") { $0.forbidden("items must be a schema object and not an array") }
        }
        validatePattern(schema.text("pattern"), &v)
    }

    private static func validatePattern(_ text: String, _ v: inout Validation) {
        guard !text.isEmpty else { return }
        do throws(PatternFault) {
            _ = try Pattern(text)
        } catch {
            // Kubernetes allows more costly ones; they are kept, and say nothing.
            guard error.reason != .tooLarge, error.reason != .tooDeep else { return }
            v.at("pattern") {
                $0.invalid(
                    .string(text), "must be a valid regular expression, but isn't: \(error)")
            }
        }
    }

    private static func validateAdditional(
        _ additional: JSON, of schema: JSON, _ level: Level, _ v: inout Validation
    ) {
        v.at("additionalProperties") { v in
            if !(schema["properties"] ?? [:]).members.isEmpty, additional != true {
                v.forbidden("additionalProperties and properties are mutual exclusive")
            }
            if level == .root { v.forbidden("must not be used at the root") }
            if additional.object != nil { validate(additional, .field, &v) }
        }
    }

    private static func validateRoot(_ schema: JSON, _ v: inout Validation) {
        if schema.flag("nullable") {
            v.at("nullable") { $0.forbidden("nullable cannot be true at the root") }
        }
        validateJudged(by: schema, at: v.field, areDeclaredIn: schema, &v)
    }

    /// What `anyOf` and its like judge must be declared beside them, or it is pruned before.
    /// Kubernetes looks at those of the root alone. The walk stands at the declaration.
    private static func validateJudged(
        by judge: JSON, at place: String, areDeclaredIn schema: JSON, _ v: inout Validation
    ) {
        var nested = judge["not"].map { [($0, "\(place).not")] } ?? []
        for name in junctors {
            nested += judge.list(name).enumerated().map { ($1, "\(place).\(name)[\($0)]") }
        }
        for (judge, place) in nested { validate(judge, at: place, beside: schema, &v) }
    }

    private static func validate(
        _ judge: JSON, at place: String, beside schema: JSON?, _ v: inout Validation
    ) {
        guard let schema else { return v.required("because it is defined in \(place)") }
        validateJudged(by: judge, at: place, areDeclaredIn: schema, &v)
        if let items = judge["items"] {
            v.at("items") { validate(items, at: "\(place).items", beside: schema["items"], &$0) }
        }
        v.at("properties") { v in
            for (name, property) in (judge["properties"] ?? [:]).members {
                let declared = schema["properties"]?[name] ?? schema["additionalProperties"]
                v.at(key: name) {
                    validate(property, at: "\(place).properties[\(name)]", beside: declared, &$0)
                }
            }
        }
    }

    /// What stands in `anyOf` and its like may judge values, but not say what they are. The one
    /// exception is how a number or a string was written before there was a word for it.
    private static func validateJunctors(of schema: JSON, _ v: inout Validation) {
        for name in junctors {
            v.each(name, of: schema) { v, nested in
                validateNested(nested, mayHaveType: schema.flag(isIntOrString), &v)
            }
        }
        if let nested = schema["not"], nested.object != nil {
            v.at("not") { validateNested(nested, mayHaveType: false, &$0) }
        }
    }

    private static func validateNested(
        _ schema: JSON, mayHaveType: Bool, _ v: inout Validation
    ) {
        validateFeatures(of: schema, &v)
        let words = ["type", "title", "description", listKeys, "x-kubernetes-validations"]
        for name in schema.present(of: words) where name != "type" || !mayHaveType {
            v.at(name) { $0.forbidden("must be empty to be structural") }
        }
        for name in schema.present(of: ["additionalProperties", "default", listType, mapType]) {
            v.at(name) { $0.forbidden("must be undefined to be structural") }
        }
        for name in ["nullable", preserves, isEmbedded, isIntOrString] where schema.flag(name) {
            v.at(name) { $0.forbidden("must be false to be structural") }
        }
        if let items = schema["items"], items.object != nil {
            v.at("items") { validateNested(items, mayHaveType: false, &$0) }
        }
        v.at("properties") { v in
            for (name, property) in (schema["properties"] ?? [:]).members {
                v.at(key: name) { validateNested(property, mayHaveType: false, &$0) }
            }
        }
        for name in junctors {
            v.each(name, of: schema) { validateNested($1, mayHaveType: mayHaveType, &$0) }
        }
        if let nested = schema["not"], nested.object != nil {
            v.at("not") { validateNested(nested, mayHaveType: false, &$0) }
        }
    }
}
