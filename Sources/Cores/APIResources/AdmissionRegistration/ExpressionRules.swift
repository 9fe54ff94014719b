import APISchema
import Expressions
import JSON
import Objects

/// Judges the expressions of a policy. One is refused only where Kubernetes refuses it, too: what
/// it calls may be known to a newer server.
struct ExpressionRules {
    private let names: AdmissionExpression.Names
    /// The policy's variables, which its other expressions may name.
    private let variables: Set<String>

    /// Judges the variables of a policy.
    init(hasParams: Bool, of spec: JSON, _ v: inout Validation) {
        let names = AdmissionExpression.Names(hasParams: hasParams, hasVariables: true)
        var known: Set<String> = []
        v.each("variables", of: spec) { v, variable in
            let name = variable.text("name")
            if !name.isEmpty, !Self.isIdentifier(name) {
                v.at("name") { $0.invalid(.string(name), "name is not a valid CEL identifier") }
            }
            Self.validate("expression", of: variable, names, known, &v)
            known.insert(name)
        }
        self.names = names
        variables = known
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
    }

    /// - Parameter isMessage: whether the expression words a refusal, and cannot ask about rights.
    func validate(
        _ field: String, of owner: JSON, isMessage: Bool = false, _ v: inout Validation
    ) {
        var names = names
        if isMessage { names.hasAuthorizer = false }
        Self.validate(field, of: owner, names, variables, &v)
    }

    /// Judges the expression of a mutation, which must make something of one type.
    func validate(
        _ field: String, of owner: JSON, making kind: AdmissionMutation.Kind,
        _ v: inout Validation
    ) {
        var names = names
        names.hasPatches = true
        Self.validate(field, of: owner, names, variables, &v)
        let source = owner.text(field)
        guard case .success(let expression) = AdmissionExpression(source, naming: names).expression,
            let given = expression.typeName, given != kind.typeName
        else { return }
        v.at(field) { $0.invalid(.string(source), kind.mismatch(given)) }
    }

    private static func validate(
        _ field: String, of owner: JSON, _ names: AdmissionExpression.Names,
        _ variables: Set<String>, _ v: inout Validation
    ) {
        let source = owner.text(field)
        guard !source.isEmpty,
            let fault = AdmissionExpression(source, naming: names)
                .fault(amongVariables: variables)
        else { return }
        v.at(field) { $0.invalid(.string(source), "compilation failed: \(fault)") }
    }

    /// Judges the `matchConditions` of a policy or a webhook.
    static func validateConditions(of owner: JSON, hasParams: Bool, _ v: inout Validation) {
        let count = owner.list("matchConditions").count
        guard count > 0 else { return }
        if count > 64 { v.at("matchConditions") { $0.tooMany(count, limit: 64) } }
        var known: Set<String> = []
        v.each("matchConditions", of: owner) { v, condition in
            validate(
                "expression", of: condition, AdmissionExpression.Names(hasParams: hasParams), [],
                &v)
            let name = condition.text("name")
            guard !name.isEmpty else { return }
            v.at("name") { v in
                v.check(name, is: .qualifiedName)
                if !known.insert(name).inserted { v.duplicate(.string(name)) }
            }
        }
    }
}
