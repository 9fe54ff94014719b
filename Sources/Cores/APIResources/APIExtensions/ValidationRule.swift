import APISchema
import Expressions
import JSON
import Objects

/// One element of `x-kubernetes-validations`, read once for all documents that it judges.
struct ValidationRule: Sendable {
    static let variables: Set<String> = ["self", "oldSelf"]

    let condition: Expression
    /// The rule as faults of its own name it: by its message, if it has one.
    let name: String
    /// What is said of a value that breaks the rule; `messageExpression` may say it better.
    let message: String
    let messageExpression: Expression?
    let reason: FieldError.Kind
    /// Where the fault is, seen from the value, such as `spec.name`; mostly empty.
    let place: String
    /// Whether it compares with the value before. Then it says nothing where there was none,
    /// unless it takes `oldSelf` as an optional.
    let isAboutChange: Bool
    private let takesOptional: Bool

    /// Nil for a rule that cannot be read. Only a CRD from before 0.17 has one, and its objects
    /// must stay writable.
    init?(_ json: JSON) {
        let rule = json.text("rule")
        guard let condition = try? Expression(rule, variables: Self.variables) else { return nil }
        self.condition = condition
        let message = json.text("message").trimmed
        name = message.isEmpty ? rule.trimmed : message
        self.message = message.isEmpty ? "failed rule: " + rule.trimmed : message
        messageExpression = json["messageExpression"]?.string.flatMap {
            try? Expression($0, variables: Self.variables)
        }
        reason = FieldError.Kind(rawValue: json.text("reason")) ?? .invalid
        place = json.text("fieldPath").split { ".[]'".contains($0) }.joined(separator: ".")
        isAboutChange = condition.variables.contains("oldSelf")
        takesOptional = json.flag("optionalOldSelf")
    }

    /// What the condition is given; nil when it has nothing to say.
    func variables(
        _ value: ExpressionValue, replacing old: ExpressionValue?
    ) -> [String: ExpressionValue]? {
        guard isAboutChange else { return ["self": value] }
        if takesOptional { return ["self": value, "oldSelf": .optional(old)] }
        return old.map { ["self": value, "oldSelf": $0] }
    }
}

/// The rules of a structural schema and of those in it, where there are any.
final class RuleTree: Sendable {
    let rules: [ValidationRule]
    let properties: [String: RuleTree]
    let additional: RuleTree?
    let items: RuleTree?
    /// By what the elements of a list are known again; nil where they are not.
    let listKeys: ListKeys?
    /// Whether a rule here or below compares with what was before.
    let isAboutChange: Bool

    /// Nil without rules.
    init?(_ schema: JSON) {
        rules = schema.list("x-kubernetes-validations").compactMap(ValidationRule.init)
        var properties: [String: RuleTree] = [:]
        for (name, property) in (schema["properties"] ?? [:]).members {
            properties[name] = RuleTree(property)
        }
        self.properties = properties
        additional = schema["additionalProperties"].flatMap(RuleTree.init)
        items = schema["items"].flatMap(RuleTree.init)
        let isMap = schema.text("x-kubernetes-list-type") == "map"
        listKeys =
            isMap ? ListKeys(.map(keys: schema["x-kubernetes-list-map-keys"].strings)) : nil
        let inner = properties.values + [additional, items].compactMap { $0 }
        isAboutChange =
            rules.contains(where: \.isAboutChange) || inner.contains(where: \.isAboutChange)
        guard !rules.isEmpty || !inner.isEmpty else { return nil }
    }
}
