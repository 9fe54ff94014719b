import APISchema
import Base
import Expressions
import JSON

/// Finds the `x-kubernetes-validations` of a CRD that Kubernetes would not compile
/// (`apiextensions-apiserver/pkg/apis/apiextensions/validation`).
///
/// podmesh accepted many of them before 0.17. One that is stored gets a warning instead of an
/// error, and ``ValidationRule`` evaluates it without types, as it always did.
struct RuleCompilation {
    /// The identity of an error leaves out the version and the index of its rule, which change when
    /// others are added.
    private var findings: [(error: FieldError, identity: [ExactText])] = []
    /// The path of the schema of the current version.
    private var root: String = ""

    /// This bounds the memory for a hostile CRD. One with so many errors is never accepted.
    private static let findingsMax: Int = 1_000

    /// The errors of a CRD that the one which it replaces does not have.
    static func errors(in document: JSON, replacing old: JSON) -> [FieldError] {
        let new: RuleCompilation = RuleCompilation(document)
        guard (1..<findingsMax).contains(new.findings.count) else {
            return new.findings.map(\.error)
        }
        let stored: Set<[ExactText]> = Set(RuleCompilation(old).findings.map(\.identity))
        return new.findings.filter { !stored.contains($0.identity) }.map(\.error)
    }

    static func warnings(ofStored document: JSON) -> [String] {
        RuleCompilation(document).findings.prefix(10).map { error, _ in
            "\(error.field): this stored rule is invalid and may not be enforced: "
                + error.detail.prefix(beforeByte: "\n")
        }
    }

    private init(_ document: JSON) {
        for (index, version) in (document["spec"]?.list("versions") ?? []).enumerated() {
            root = "spec.versions[\(index)].schema.openAPIV3Schema"
            visit(version["schema"]?["openAPIV3Schema"] ?? [:], at: [], within: nil)
        }
    }

    /// - Parameter list: the path of the outermost list whose items have no keys, so that no old
    ///   item corresponds to a new one.
    private mutating func visit(_ schema: JSON, at path: [String], within list: [String]?) {
        for (index, rule) in schema.list("x-kubernetes-validations").enumerated() {
            guard findings.count < Self.findingsMax else { return }
            for (name, detail) in Self.faults(
                of: rule, in: schema, isRoot: path.isEmpty, within: list)
            {
                let field: String = "\(root)\(path.joined()).x-kubernetes-validations[\(index)]"
                let error: FieldError = FieldError(
                    .invalid, "\(field).\(name)", value: rule[name], detail)
                findings.append((error, (path + [rule.text(name), detail]).map { ExactText($0) }))
            }
        }
        for (name, property) in (schema["properties"] ?? [:]).members {
            // Each error repeats its path, so a hostile name is cut.
            let shown: String = String(decoding: name.utf8.prefix(253), as: UTF8.self)
            visit(property, at: path + [".properties[\(shown)]"], within: list)
        }
        if let values = schema["additionalProperties"] {
            visit(values, at: path + [".additionalProperties"], within: list)
        }
        if let items = schema["items"] {
            let hasKeys: Bool = schema.text("x-kubernetes-list-type") == "map"
            visit(items, at: path + [".items"], within: hasKeys ? list : list ?? path)
        }
    }

    private static func faults(of rule: JSON, in schema: JSON, isRoot: Bool, within list: [String]?)
        -> [(field: String, detail: String)]
    {
        guard let type = RuleTypes.type(of: schema, isRoot: isRoot) else {
            return [("rule", "compilation failed: the schema of self has no type")]
        }
        let types: [String: ExpressionType] = [
            "self": type, "oldSelf": rule.flag("optionalOldSelf") ? .optional(type) : type,
        ]
        var faults: [(field: String, detail: String)] = []
        func compile(_ field: String, failure: String) -> Expression? {
            guard !rule.text(field).isEmpty else { return nil }
            do throws(ExpressionFault) {
                return try Expression(
                    rule.text(field), variables: ValidationRule.variables, types: types)
            } catch {
                faults.append((field, "\(failure): \(error)"))
                return nil
            }
        }
        if let condition = compile("rule", failure: "compilation failed") {
            let usesOld: Bool = condition.variables.contains("oldSelf")
            if condition.typeName != "bool" {
                faults.append(("rule", "cel expression must evaluate to a bool"))
            } else if usesOld, let list {
                let detail: String =
                    "oldSelf cannot be used on the uncorrelatable portion of the schema within "
                faults.append(("rule", detail + "openAPIV3Schema" + list.joined()))
            } else if !usesOld, rule["optionalOldSelf"] != nil {
                faults.append(("optionalOldSelf", "may not be set if oldSelf is not used in rule"))
            }
        }
        let message: Expression? = compile(
            "messageExpression", failure: "messageExpression compilation failed")
        if let message, message.typeName != "string" {
            faults.append(("messageExpression", "messageExpression must evaluate to a string"))
        }
        if !declares(schema, path: Array(rule.text("fieldPath").utf8)[...]) {
            faults.append(("fieldPath", "must be a valid path"))
        }
        return faults
    }

    /// Whether a path such as `.labels['a.b']` leads to a field of the schema.
    private static func declares(_ schema: JSON, path: ArraySlice<UInt8>) -> Bool {
        guard !path.isEmpty else { return true }
        var name: [UInt8] = []
        var rest: ArraySlice<UInt8> = path.dropFirst()
        if path.starts(with: "['".utf8) {
            rest.removeFirst()
            while let byte = rest.popFirst(), byte != UInt8(ascii: "'") {
                name.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
            }
            guard rest.popFirst() == UInt8(ascii: "]") else { return false }
        } else {
            name = Array(rest.prefix { !".[]".utf8.contains($0) })
            rest.removeFirst(name.count)
            guard path.first == UInt8(ascii: "."), !name.isEmpty else { return false }
        }
        let inner: JSON? =
            schema["properties"]?[String(decoding: name, as: UTF8.self)]
            ?? schema["additionalProperties"]
        return inner.map { declares($0, path: rest) } ?? false
    }
}
