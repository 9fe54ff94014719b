import APISchema
import Expressions
import JSON

/// What `x-kubernetes-validations` must look like.
extension StructuralRules {
    private static let reasons = [
        "FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired",
    ]

    /// - Parameter isDocument: whether the schema is that of whole documents.
    static func validateExpressions(
        of schema: JSON, isDocument: Bool, _ v: inout Validation
    ) {
        v.each("x-kubernetes-validations", of: schema) { v, rule in
            if rule.text("rule").trimmed.isEmpty {
                return v.at("rule") { $0.required("rule is not specified") }
            }
            validateMessage(of: rule, &v)
            let reason = rule.text("reason")
            if !reason.isEmpty, !reasons.contains(reason) {
                v.at("reason") { $0.notSupported(.string(reason), reasons) }
            }
            let type = schema.expressionType(isDocument: isDocument)
            var types = ["self": type]
            if !rule.flag("optionalOldSelf") { types["oldSelf"] = type }
            validateExpression("rule", of: rule, types, "compilation failed", &v)
            validateExpression(
                "messageExpression", of: rule, types, "messageExpression compilation failed", &v)
        }
    }

    private static func validateMessage(of rule: JSON, _ v: inout Validation) {
        let message = rule.text("message")
        v.at("message") { v in
            if message.trimmed.isEmpty, !message.isEmpty {
                v.invalid(.string(message), "message must be non-empty if specified")
            } else if message.trimmed.contains(where: \.isNewline) {
                v.invalid(.string(message), "message must not contain line breaks")
            } else if message.isEmpty, rule.text("rule").trimmed.contains(where: \.isNewline) {
                v.required("message must be specified if rule contains line breaks")
            }
        }
    }

    /// Only what Kubernetes refuses for certain is refused: it may know more functions.
    private static func validateExpression(
        _ name: String, of rule: JSON, _ types: [String: ExpressionType], _ words: String,
        _ v: inout Validation
    ) {
        let source = rule.text(name)
        guard !source.isEmpty else { return }
        do throws(ExpressionFault) {
            _ = try Expression(source, variables: ValidationRule.variables, types: types)
        } catch {
            guard error.kind == .refused else { return }
            v.at(name) { $0.invalid(.string(source), "\(words): \(error)") }
        }
    }
}

extension JSON {
    /// What a rule may know of values of this schema: the fields of objects, where it names them
    /// all. Anything else is found out by evaluation.
    fileprivate func expressionType(isDocument: Bool = false) -> ExpressionType {
        switch text("type") {
        case "array": return .list(self["items"]?.expressionType() ?? .any)
        case "object":
            if let additional = self["additionalProperties"] {
                return .map(additional.expressionType())
            }
            let properties = self["properties"] ?? [:]
            guard !properties.members.isEmpty, !flag("x-kubernetes-preserve-unknown-fields")
            else { return .any }
            let isResource = isDocument || flag("x-kubernetes-embedded-resource")
            return .object(DeclaredFields(properties: properties, isResource: isResource))
        default: return .any
        }
    }
}

private struct DeclaredFields: ExpressionFields {
    let properties: JSON
    /// Whether the object has `apiVersion`, `kind` and `metadata`, whatever the schema says.
    let isResource: Bool

    func type(of field: String) -> ExpressionType? {
        if isResource, ["apiVersion", "kind", "metadata"].contains(field) { return .any }
        return properties[field]?.expressionType()
    }
}
