import APISchema
import Base
import Expressions
import JSON

/// The rules that a definition has for whole documents.
struct DocumentRules: Sendable {
    private let tree: RuleTree
    private let type: ExpressionSchema?

    /// - Parameter schema: `openAPIV3Schema`. Nil when there are no rules in it.
    init?(_ schema: JSON) {
        guard let tree = RuleTree(schema) else { return nil }
        self.tree = tree
        type = ExpressionSchema(schema)
    }

    /// Judges a document whose fields were looked at before. Rules expect values of their types, so
    /// they are not asked where one has another.
    func validate(_ document: JSON, replacing old: JSON? = nil, _ v: inout Validation) {
        guard !v.errors.contains(where: \.hidesRules) else {
            return v.append([
                FieldError(
                    .invalid, "<nil>", value: .null,
                    "some validation rules were not checked because the object was invalid; "
                        + "correct the existing errors to complete validation")
            ])
        }
        v.append(RuleValidator.faults(of: document, by: tree, type, replacing: old, v.zones))
    }
}

extension FieldError {
    fileprivate var hidesRules: Bool {
        switch kind {
        case .notSupported, .required, .tooLong, .tooMany, .typeInvalid: true
        case .duplicate, .forbidden, .invalid, .notFound: false
        }
    }
}

/// Judges values by the rules in their schemas, in the words of
/// `apiextensions-apiserver/pkg/apiserver/schema/cel`.
private struct RuleValidator {
    /// A value beside the one that it replaces.
    private struct Subject {
        let value: JSON
        /// Nil where there was none, and in lists whose elements are not known again.
        let old: JSON?
        let type: ExpressionSchema?
        /// What stays as it was is judged only by rules about changes: others may be newer than it.
        let isUnchanged: Bool

        init(
            _ value: JSON, replacing old: JSON?, _ type: ExpressionSchema?,
            isUnchanged: Bool = false
        ) {
            self.value = value
            self.old = old?.isNull ?? true ? nil : old
            self.type = type
            self.isUnchanged = isUnchanged || old == value
        }
    }

    private static let messageMax = 5_120

    private var errors: [FieldError] = []
    private var path = FieldPath()
    /// The steps that all rules together may still take.
    private var budget = ExpressionLimits.budget
    private var isExhausted = false
    private var zones: TimeZones = .utc

    static func faults(
        of document: JSON, by tree: RuleTree, _ type: ExpressionSchema?, replacing old: JSON?,
        _ zones: TimeZones
    ) -> [FieldError] {
        var validator = RuleValidator()
        validator.zones = zones
        validator.validate(Subject(document, replacing: old, type), tree)
        return validator.errors
    }

    private mutating func validate(_ subject: Subject, _ tree: RuleTree) {
        guard !subject.value.isNull, !subject.isUnchanged || tree.isAboutChange else { return }
        if !tree.rules.isEmpty { check(subject, tree.rules) }
        switch subject.value {
        case .object(let members): validate(members, of: subject, tree)
        case .array(let elements): validate(elements, of: subject, tree)
        default: break
        }
    }

    private mutating func validate(_ members: JSONObject, of owner: Subject, _ tree: RuleTree) {
        guard !tree.properties.isEmpty || tree.additional != nil else { return }
        for (name, member) in members {
            let property = tree.properties[name]
            guard let inner = property ?? tree.additional else { continue }
            if property == nil { path.push(key: name) } else { path.push(name) }
            let subject = Subject(
                member, replacing: owner.old?[name], owner.type?.member(name),
                isUnchanged: owner.isUnchanged)
            validate(subject, inner)
            path.pop()
        }
    }

    private mutating func validate(_ elements: [JSON], of owner: Subject, _ tree: RuleTree) {
        guard let items = tree.items else { return }
        let before = tree.listKeys.flatMap { keys in owner.old?.array.map(keys.byIdentity) }
        for (index, element) in elements.enumerated() {
            path.push(index)
            let old = before.flatMap { $0[tree.listKeys?.identity(of: element) ?? ExactText("")] }
            let subject = Subject(
                element, replacing: old, owner.type?.element, isUnchanged: owner.isUnchanged)
            validate(subject, items)
            path.pop()
        }
    }

    private mutating func check(_ subject: Subject, _ rules: [ValidationRule]) {
        let value = ExpressionValue(subject.value, schema: subject.type)
        let old = subject.old.map { ExpressionValue($0, schema: subject.type) }
        for rule in rules where !subject.isUnchanged || rule.isAboutChange {
            guard !isExhausted, errors.count < Validation.errorsMax else { return }
            guard let variables = rule.variables(value, replacing: old) else { continue }
            do throws(ExpressionFault) {
                let result = try rule.condition.evaluate(variables, spending: &budget, zones: zones)
                guard result.bool == false else { continue }
                let message = message(of: rule, value, replacing: old)
                refuse(subject.value, rule, message)
            } catch {
                report(error, of: rule, subject.value)
            }
        }
    }

    private mutating func message(
        of rule: ValidationRule, _ value: ExpressionValue, replacing old: ExpressionValue?
    ) -> String {
        guard let expression = rule.messageExpression else { return rule.message }
        var variables = ["self": value]
        variables["oldSelf"] = old
        let result = try? expression.evaluate(variables, spending: &budget, zones: zones)
        guard let text = result?.string?.trimmed, !text.isEmpty, !text.containsBytes("\n"),
            text.utf8.count <= Self.messageMax
        else { return rule.message }
        return text
    }

    /// Says that a value breaks a rule. Objects and lists are too long to be shown.
    private mutating func refuse(_ value: JSON, _ rule: ValidationRule, _ message: String) {
        let isLong = value.object != nil || value.array != nil
        let field = [path.description, rule.place].filter { !$0.isEmpty }.joined(separator: ".")
        errors.append(
            FieldError(
                rule.reason, field.isEmpty ? "<nil>" : field, value: isLong ? Optional.none : value,
                rule.reason == .duplicate ? "" : message))
    }

    /// Says that a rule has no answer for a value.
    private mutating func report(
        _ fault: ExpressionFault, of rule: ValidationRule, _ value: JSON
    ) {
        let detail: String
        if fault.kind == .exhausted {
            isExhausted = true
            detail =
                budget > 0
                ? "'\(fault)': no further validation rules will be run due to call cost exceeds "
                    + "limit for rule: \(rule.name)"
                : "validation failed due to running out of cost budget, no further validation "
                    + "rules will be run"
        } else if fault == .noOverload {
            detail =
                "'\(fault)': call arguments did not match a supported operator, function or macro "
                + "signature for rule: \(rule.name)"
        } else {
            detail = "\(fault) evaluating rule: \(rule.name)"
        }
        let field = path.description
        errors.append(
            FieldError(
                .invalid, field.isEmpty ? "<nil>" : field, value: .string(value.typeName), detail))
    }
}
