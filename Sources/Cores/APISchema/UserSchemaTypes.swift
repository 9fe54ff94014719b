import JSON

/// Where a schema stands in a CustomResourceDefinition: alone, or in place of something else. The
/// raw values are the names of Kubernetes' types.
package enum UserSchemaForm: String, Sendable {
    case alone = "JSONSchemaProps"
    case orSchemas = "JSONSchemaPropsOrArray"
    case orFlag = "JSONSchemaPropsOrBool"
    case orNames = "JSONSchemaPropsOrStringArray"

    /// The shape that a value of this form is meant to have.
    func shape(of value: JSON) -> Schema {
        switch (self, value) {
        case (.orSchemas, .array): .list(of: .userSchema(.alone), .atomic)
        case (.orFlag, .bool): .boolean
        case (.orNames, .array): .strings
        default: .object(ApiextensionsV1.userSchema)
        }
    }
}

extension ApiextensionsV1 {
    private static let schemas = Schema.list(of: .userSchema(.alone), .atomic)
    private static let namedSchemas = Schema.map(of: .userSchema(.alone), keys: .plain)

    package static let userSchema = ObjectSchema(
        .apiextensions, "JSONSchemaProps", "What a value must look like (JSON Schema, draft 4)."
    ) {
        kindsOfValues
        boundsOfValues
        extensions
        Field("description", .string, "What the value means.")
        Field("example", .any(.value), "A value that is good.")
        Field("externalDocs", externalDocumentation, "Where more is said.")
        Field("title", .string, "A short name for people.")
        Field("$ref", .string, "Not supported.")
        Field("$schema", .string, "Not supported.")
        Field("additionalItems", .userSchema(.orFlag), "Not supported.")
        Field("definitions", namedSchemas, "Not supported.")
        Field("dependencies", .map(of: .userSchema(.orNames), keys: .plain), "Not supported.")
        Field("id", .string, "Not supported.")
        Field("patternProperties", namedSchemas, "Not supported.")
        Field("uniqueItems", .boolean, "Not supported; a list of the type set does the same.")
    }

    @FieldListBuilder private static var kindsOfValues: [Field] {
        Field("additionalProperties", .userSchema(.orFlag), "The members of a map.")
        Field("default", .any(.value), "What is filled in where the value is left out.")
        Field("items", .userSchema(.orSchemas), "The elements of a list.")
        Field("nullable", .boolean, "Whether null is a value, and not the same as none.")
        Field("properties", namedSchemas, "The fields of an object; others are pruned.")
        Field("type", .string, "array, boolean, integer, number, object or string.")
    }

    @FieldListBuilder private static var boundsOfValues: [Field] {
        Field("allOf", schemas, "The value must fit each of these.")
        Field("anyOf", schemas, "The value must fit at least one of these.")
        Field("enum", .list(of: .any(.value), .atomic), "The value must be one of these.")
        Field("exclusiveMaximum", .boolean, "Whether the maximum itself is too large.")
        Field("exclusiveMinimum", .boolean, "Whether the minimum itself is too small.")
        Field("format", .string, "The form of a text or number, such as date-time or int32.")
        Field("maxItems", .int64, "The most elements of a list.")
        Field("maxLength", .int64, "The most characters of a text.")
        Field("maxProperties", .int64, "The most members of an object.")
        Field("maximum", .number, "The largest number.")
        Field("minItems", .int64, "The fewest elements of a list.")
        Field("minLength", .int64, "The fewest characters of a text.")
        Field("minProperties", .int64, "The fewest members of an object.")
        Field("minimum", .number, "The smallest number.")
        Field("multipleOf", .number, "What a number must be a multiple of.")
        Field("not", .userSchema(.alone), "The value must not fit this.")
        Field("oneOf", schemas, "The value must fit exactly one of these.")
        Field("pattern", .string, "A regular expression (RE2) that is found in a text.")
        Field("required", .strings, "The fields that an object must have.")
    }

    @FieldListBuilder private static var extensions: [Field] {
        Field(
            "x-kubernetes-embedded-resource", .boolean,
            "Whether the object has apiVersion, kind and metadata of its own.")
        Field("x-kubernetes-int-or-string", .boolean, "Whether the value is an integer or a text.")
        Field("x-kubernetes-list-map-keys", .strings, "The fields that tell elements apart.")
        Field("x-kubernetes-list-type", .string, "How a list merges: atomic, map or set.")
        Field("x-kubernetes-map-type", .string, "How an object merges: atomic or granular.")
        Field(
            "x-kubernetes-preserve-unknown-fields", .boolean,
            "Whether fields that are not declared are kept.")
        Field(
            "x-kubernetes-validations", .list(validationRule, by: "rule"),
            "Expressions (CEL) that must hold of the value.")
    }

    private static let validationRule = ObjectSchema(
        .apiextensions, "ValidationRule", "An expression that must hold of a value."
    ) {
        Field("fieldPath", .string, "The field that a validation error names, below the value.")
        Field("message", .string, "The message of a validation error.")
        Field("messageExpression", .string, "An expression for the message of a validation error.")
        Field("optionalOldSelf", .boolean, "Whether the rule holds also where no old value is.")
        Field(
            "reason", .string, "The reason of a validation error; FieldValueInvalid when left out.")
        Field("rule", .string, "The expression, of self and oldSelf.", required: true)
    }

    private static let externalDocumentation = ObjectSchema(
        .apiextensions, "ExternalDocumentation", "Where more is said of a value."
    ) {
        Field("description", .string, "What is said there.")
        Field("url", .string, "The address.")
    }
}
