import APISchema
import JSON

/// What `x-kubernetes-validations` must look like. ``RuleCompilation`` checks their expressions.
extension StructuralRules {
    private static let reasons = [
        "FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired",
    ]

    static func validateExpressions(of schema: JSON, _ v: inout Validation) {
        v.each("x-kubernetes-validations", of: schema) { v, rule in
            if rule.text("rule").trimmed.isEmpty {
                return v.at("rule") { $0.required("rule is not specified") }
            }
            validateMessage(of: rule, &v)
            let reason = rule.text("reason")
            if !reason.isEmpty, !reasons.contains(reason) {
                v.at("reason") { $0.notSupported(.string(reason), reasons) }
            }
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
}
