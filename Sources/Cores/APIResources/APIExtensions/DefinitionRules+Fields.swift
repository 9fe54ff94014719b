import APISchema
import Base
import JSON

/// What a definition says of its own fields: their defaults, and which of them selectors may name.
/// A definition from before these rules stays good until its `spec` changes.
extension DefinitionRules {
    @Sendable static func validateNew(_ document: JSON, _ v: inout Validation) {
        validateSpec(of: document, replacing: [:], &v)
    }

    static func validateSpec(of document: JSON, replacing old: JSON, _ v: inout Validation) {
        guard v.errors.isEmpty else { return }
        v.append(RuleCompilation.errors(in: document, replacing: old))
        var oldSchemas: [String: JSON] = [:]
        for version in old["spec"]?.list("versions") ?? [] {
            oldSchemas[version.text("name")] = version["schema"]?["openAPIV3Schema"]
        }
        v.at("spec") { v in
            v.each("versions", of: document["spec"] ?? [:]) { v, version in
                let schema = version["schema"]?["openAPIV3Schema"] ?? [:]
                v.at(["schema", "openAPIV3Schema"]) { v in
                    validateMetadata(of: schema, &v)
                    let stored: JSON? = oldSchemas[version.text("name")]
                    validateDefaults(in: schema, replacing: stored, isDocument: true, &v)
                    // A stored schema may be older than the cost limits.
                    if schema != stored { RuleCosts.validate(schema, &v) }
                }
                validateSelectable(of: version, by: schema, &v)
            }
        }
    }

    /// Metadata is the same everywhere; only names may be narrowed.
    private static func validateMetadata(of schema: JSON, _ v: inout Validation) {
        guard let metadata = schema["properties"]?[CustomSchema.metadata] else { return }
        let known = ["default", "description", "properties", "title", "type"]
        let isKnown = metadata.members.allSatisfy { known.contains($0.name) || $0.value == false }
        let names = (metadata["properties"] ?? [:]).members.map(\.name)
        v.at("properties") { v in
            v.at(key: CustomSchema.metadata) { v in
                if metadata.text("type") != "object" {
                    v.at("type") { $0.invalid(metadata["type"] ?? "", "must be object") }
                }
                guard !isKnown || !Set(names).isSubset(of: ["generateName", "name"]) else { return }
                v.forbidden(
                    "must not specify anything other than name and generateName, but metadata is "
                        + "implicitly specified")
            }
        }
    }

    private static func validateDefaults(
        in schema: JSON, replacing old: JSON?, isDocument: Bool = false, _ v: inout Validation
    ) {
        // A stored default may be older than the check of its format.
        guard schema != old else { return }
        if let value = schema["default"], !value.isNull {
            v.at("default") { validateDefault(value, by: CustomSchema(schema), &$0) }
        }
        let isResource = isDocument || schema.flag("x-kubernetes-embedded-resource")
        v.at("properties") { v in
            for (name, property) in (schema["properties"] ?? [:]).members
            where !isResource || name != CustomSchema.metadata {
                let stored: JSON? = old?["properties"]?[name]
                v.at(key: name) { validateDefaults(in: property, replacing: stored, &$0) }
            }
        }
        for name in ["items", "additionalProperties"] {
            guard let inner = schema[name], inner.object != nil else { continue }
            v.at(name) { validateDefaults(in: inner, replacing: old?[name], &$0) }
        }
    }

    /// What a default leaves out may have defaults of its own.
    private static func validateDefault(
        _ value: JSON, by schema: CustomSchema, _ v: inout Validation
    ) {
        guard schema.undeclaredFields(in: value).isEmpty else {
            return v.invalid(value, "must not have unknown fields")
        }
        let place = v.field
        var completed: JSON = value
        guard schema.complete(&completed) else {
            return v.invalid(value, "is too large for an object, with the defaults inside it")
        }
        v.append(
            SchemaValidator.faults(ofDefault: completed, by: schema).map { fault in
                var fault = fault
                fault.field = fault.field == "<nil>" ? place : "\(place).\(fault.field)"
                return fault
            })
    }

    private static func validateSelectable(
        of version: JSON, by schema: JSON, _ v: inout Validation
    ) {
        var known: Set<String> = []
        v.each("selectableFields", of: version) { v, field in
            let path = field.text("jsonPath")
            v.at("jsonPath") { v in
                let (type, fault) = declaredType(at: path, in: schema)
                if let fault { return v.invalid(.string(path), "is an invalid path: \(fault)") }
                if path.hasBytePrefix(".metadata.") {
                    v.invalid(.string(path), "must not point to fields in metadata")
                }
                if !["boolean", "integer", "string"].contains(type) {
                    v.invalid(
                        .string(path),
                        "must point to a field of type string, boolean or integer. Enum string "
                            + "fields and strings with formats are allowed.")
                }
                if !known.insert(path).inserted { v.duplicate(.string(path)) }
            }
        }
        if known.count > 8 { v.at("selectableFields") { $0.tooMany(known.count, limit: 8) } }
    }

    /// The type that a schema declares at the end of a path of names, or why there is none.
    private static func declaredType(
        at path: String, in schema: JSON
    ) -> (type: String, fault: String?) {
        guard path.hasBytePrefix(".") else {
            return ("", "expected [ or . but got: \(path.prefix { !".[]".contains($0) })")
        }
        guard !path.containsBytes("[") else { return ("", "array notation is not allowed") }
        guard !path.hasByteSuffix(".") else { return ("", "unexpected end of JSON path") }
        var schema = schema
        for name in path.dropFirstBytes().splitBytes(
            separator: ".", omittingEmptySubsequences: false)
        {
            let inner = schema["properties"]?[String(name)] ?? schema["additionalProperties"]
            guard let inner else { return ("", "does not refer to a valid field") }
            schema = inner
        }
        return (schema.text("type"), nil)
    }
}
