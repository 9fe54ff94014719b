import APISchema
import Expressions
import JSON
import Objects

/// Compiles the expressions of a policy or a webhook as Kubernetes does when they are written.
/// They are evaluated without types, so a stored one that fails here works as it did.
struct ExpressionRules {
    /// What its expressions may name.
    private var types: [String: ExpressionType] = AdmissionTypes.always

    private init(hasParams: Bool) {
        types["authorizer"] = .authorizer
        if hasParams { types["params"] = .any }
    }

    /// Judges the variables of a policy.
    init(hasParams: Bool, of spec: JSON, _ v: inout Validation) {
        var rules = ExpressionRules(hasParams: hasParams)
        var known = DeclaredFields()
        func declare(_ name: String?, as type: ExpressionType) {
            // Otherwise the old type holds the fields, and they are copied for each variable.
            rules.types["variables"] = nil
            if let name { known.declare(name, as: type.asVariable) }
            rules.types["variables"] = .object(known, named: "kubernetes.variables")
        }
        declare(nil, as: .any)
        v.each("variables", of: spec) { v, variable in
            let name = variable.text("name")
            if !name.isEmpty, !Self.isIdentifier(name) {
                v.at("name") { $0.invalid(.string(name), "name is not a valid CEL identifier") }
            }
            declare(name, as: rules.compile("expression", of: variable, &v) ?? .any)
        }
        self = rules
    }

    private static func isIdentifier(_ name: String) -> Bool {
        let isPlain = name.utf8.allSatisfy {
            switch $0 {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
                true
            default: false
            }
        }
        return isPlain && !(name.first?.isNumber ?? true)
            && !Expression.reservedWords.contains(name)
    }

    func validateCondition(of owner: JSON, _ v: inout Validation) {
        validate("expression", of: owner, giving: ["bool"], &v)
    }

    /// A message cannot ask about rights.
    func validateMessage(of owner: JSON, _ v: inout Validation) {
        var rules = self
        rules.types["authorizer"] = nil
        rules.validate("messageExpression", of: owner, giving: ["string"], &v)
    }

    func validateAuditValue(of owner: JSON, _ v: inout Validation) {
        validate("valueExpression", of: owner, giving: ["string", "null"], &v)
    }

    func validateMutation(
        of owner: JSON, making kind: AdmissionMutation.Kind, _ v: inout Validation
    ) {
        validate(
            "expression", of: owner, giving: [kind.typeName], messages: MessageType.ofPatches, &v)
    }

    /// - Parameter results: the names of the types that it may have. `dyn` is never among them.
    private func validate(
        _ field: String, of owner: JSON, giving results: [String], messages: [MessageType] = [],
        _ v: inout Validation
    ) {
        guard let given = compile(field, of: owner, messages: messages, &v)?.description,
            !results.contains(given)
        else { return }
        var detail = "must evaluate to \(results.joined(separator: " or ")) but got \(given)"
        if given == "dyn", messages.isEmpty { detail += "; wrap it in \(results[0])()" }
        v.at(field) { $0.invalid(owner[field], detail) }
    }

    /// Returns the type of the expression; nil if it does not compile. One that exceeds only
    /// podmesh's own limits is no error.
    private func compile(
        _ field: String, of owner: JSON, messages: [MessageType] = [], _ v: inout Validation
    ) -> ExpressionType? {
        let source = owner.text(field)
        guard !source.isEmpty else { return nil }
        do throws(ExpressionFault) {
            return try Expression(
                source, variables: Set(types.keys), types: types, messages: messages
            ).type
        } catch {
            if error.kind != .unknown {
                v.at(field) { $0.invalid(.string(source), "compilation failed: \(error.message)") }
            }
            return nil
        }
    }

    /// Judges the `matchConditions` of a policy or a webhook.
    static func validateConditions(of owner: JSON, hasParams: Bool, _ v: inout Validation) {
        let count = owner.list("matchConditions").count
        guard count > 0 else { return }
        if count > 64 { v.at("matchConditions") { $0.tooMany(count, limit: 64) } }
        let rules = ExpressionRules(hasParams: hasParams)
        var known: Set<String> = []
        v.each("matchConditions", of: owner) { v, condition in
            rules.validateCondition(of: condition, &v)
            let name = condition.text("name")
            guard !name.isEmpty else { return }
            v.at("name") { v in
                v.check(name, is: .qualifiedName)
                if !known.insert(name).inserted { v.duplicate(.string(name)) }
            }
        }
    }
}
