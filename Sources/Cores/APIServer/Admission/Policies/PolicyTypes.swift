package import APIResources
package import APISchema
import APITypes
package import Expressions
import JSON
import Objects

extension AdmissionPlugin {
    static let policyTypes = AdmissionPlugin(
        resources: [.validatingAdmissionPolicies], onCreate: { $1.checkTypes(in: &$0.document) },
        onUpdate: { if $0.changes("spec") { $1.checkTypes(in: &$0.document) } })
}

/// Checks the expressions of a policy against the types that they are about, as far as the rules
/// name these (`policy/validating/typechecking.go`). What it finds changes no verdict.
enum PolicyTypes {
    private static let kindsMax = 10

    /// The `status.typeChecking.expressionWarnings` of a policy.
    ///
    /// - Parameter definitions: all that is served.
    fileprivate static func warnings(
        of spec: JSON, among definitions: [ResourceDefinition]
    ) -> [JSON] {
        let kinds = kinds(of: spec, among: definitions)
        let names = AdmissionExpression.Names(
            hasParams: spec["paramKind"] != nil, hasVariables: true)
        // A GitOps tool does not show the warning of an apply.
        var warnings: [JSON] = AdmissionPolicy(["spec": spec], bindings: []).unknownParts.map {
            ["fieldRef": .string($0.field), "warning": .string($0.fault.message)]
        }
        for (index, validation) in spec.list("validations").enumerated() {
            for field in ["expression", "messageExpression"] {
                let source = validation.text(field)
                guard !source.isEmpty else { continue }
                let faults = kinds.compactMap { fault(in: source, naming: names, about: $0) }
                guard !faults.isEmpty else { continue }
                warnings.append([
                    "fieldRef": .string("spec.validations[\(index)].\(field)"),
                    "warning": .string(faults.joined(separator: "\n")),
                ])
            }
        }
        return warnings
    }

    private static func fault(
        in source: String, naming names: AdmissionExpression.Names,
        about definition: ResourceDefinition
    ) -> String? {
        let type =
            definition.custom.map { version in
                CustomSchema(version.schema ?? [:], isDocument: true).expressionType
            } ?? .object(definition.schema)
        do throws(ExpressionFault) {
            _ = try Expression(
                source, variables: names.all, types: ["object": type, "oldObject": type])
            return nil
        } catch {
            guard error.kind == .refused else { return nil }
            let resource = definition.resource
            return "\(resource.group)/\(resource.version), Kind=\(resource.kind): "
                + "\(error.message)\n"
        }
    }

    /// The kinds that the rules name without wildcards.
    private static func kinds(
        of spec: JSON, among definitions: [ResourceDefinition]
    ) -> [ResourceDefinition] {
        var found: [ResourceDefinition] = []
        for rule in spec["matchConstraints"]?.list("resourceRules") ?? [] {
            let groups = rule["apiGroups"].strings
            let versions = rule["apiVersions"].strings
            let plurals = rule["resources"].strings
            found += definitions.filter { definition in
                let resource = definition.resource
                return groups.contains(resource.group) && versions.contains(resource.version)
                    && plurals.contains(resource.plural)
                    && !found.contains { $0.resource == resource }
            }
        }
        return found.prefix(kindsMax).sorted {
            let (left, right) = ($0.resource, $1.resource)
            return (left.group, left.version, left.kind) < (right.group, right.version, right.kind)
        }
    }
}

extension Evaluation {
    /// Notes in a policy's status which expressions do not fit what they are about. That is written
    /// with the policy, so that nobody has to wait for it.
    func checkTypes(in policy: inout JSON) {
        let warnings = PolicyTypes.warnings(
            of: policy["spec"] ?? [:], among: registry.definitions)
        policy[path: ["status", "typeChecking"]] =
            warnings.isEmpty ? [:] : ["expressionWarnings": .array(warnings)]
    }
}

extension ObjectSchema: ExpressionFields {
    package func type(of field: String) -> ExpressionType? {
        self.field(field)?.schema.expressionType
    }
}

extension Schema {
    fileprivate var expressionType: ExpressionType {
        switch self {
        case .object(let type): .object(type)
        case .list(let element, _): .list(element.expressionType)
        case .map(let element, _): .map(element.expressionType)
        case .string, .choice: .string
        case .integer: .int
        case .boolean: .bool
        case .number: .double
        case .quantity, .intOrString, .bytes, .time, .any, .userSchema: .any
        }
    }
}

extension CustomSchema: ExpressionFields {
    package func type(of field: String) -> ExpressionType? {
        guard !isHeader(field) else {
            return field == Self.metadata ? .object(MetaV1.objectMeta) : .string
        }
        return properties[field]?.expressionType
    }

    fileprivate var expressionType: ExpressionType {
        switch type {
        case .array: .list(items?.expressionType ?? .any)
        case .boolean: .bool
        case .integer: .int
        case .number: .double
        // Of some formats expressions see more than a text.
        case .string: rules.format == nil ? .string : .any
        case .object where keepsUnknown: .any
        case .object: additional.map { ExpressionType.map($0.expressionType) } ?? .object(self)
        case nil: .any
        }
    }
}
