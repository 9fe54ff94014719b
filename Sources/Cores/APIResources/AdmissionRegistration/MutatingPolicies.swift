import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let mutatingAdmissionPolicies = ResourceDefinition(
        .mutatingAdmissionPolicies, categories: ["api-extensions"],
        schema: AdmissionregistrationV1.mutatingAdmissionPolicy,
        columns: [
            .name, TableColumn("Mutations", type: "integer", "How many mutations there are."),
            TableColumn("ParamKind", "The kind of the parameters."), .age,
        ],
        strategy: ResourceStrategy(
            hasGeneration: true, needsVersion: true, validate: MutatingPolicyRules.validate,
            warnings: { document, _ in AdmissionPolicyRules.warnings(document) },
            cells: { document, now in
                [
                    document.name,
                    .integer(Int64(document["spec"]?.list("mutations").count ?? 0)),
                    AdmissionPolicyRules.kindCell(document["spec"]?["paramKind"]),
                    document.age(at: now),
                ]
            }))

    static let mutatingAdmissionPolicyBindings = ResourceDefinition(
        .mutatingAdmissionPolicyBindings, categories: ["api-extensions"],
        schema: AdmissionregistrationV1.mutatingAdmissionPolicyBinding,
        columns: AdmissionPolicyRules.bindingColumns,
        strategy: ResourceStrategy(
            hasGeneration: true, needsVersion: true, validate: MutatingPolicyRules.validateBinding,
            cells: AdmissionPolicyRules.bindingCells))
}

/// What mutating admission policies and their bindings must look like beyond their schemas.
enum MutatingPolicyRules {
    /// Nothing is left to change of what is deleted.
    private static let operations = ["*", "CONNECT", "CREATE", "UPDATE"]

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        guard let spec = document["spec"] else { return }
        v.at("spec") { v in
            let rules = AdmissionPolicyRules.validateCommon(of: spec, &v)
            validateOperations(spec["matchConstraints"], "matchConstraints", &v)
            v.each("mutations", of: spec) { validateMutation($1, rules, &$0) }
        }
    }

    @Sendable static func validateBinding(_ document: JSON, _ v: inout Validation) {
        guard let spec = document["spec"] else { return }
        v.at("spec") { v in
            AdmissionPolicyRules.validatePlace(of: spec, &v)
            validateOperations(spec["matchResources"], "matchResources", &v)
        }
    }

    private static func validateOperations(
        _ writes: JSON?, _ field: String, _ v: inout Validation
    ) {
        for rule in writes?.list("resourceRules") ?? [] {
            for operation in rule.list("operations")
            where !operations.contains(operation.string ?? "") {
                v.at([field, "resourceRules", "operations"]) {
                    $0.notSupported(operation, operations)
                }
            }
        }
    }

    private static func validateMutation(
        _ mutation: JSON, _ rules: ExpressionRules, _ v: inout Validation
    ) {
        guard let kind = AdmissionMutation.Kind(rawValue: mutation.text("patchType")) else {
            return
        }
        let other: AdmissionMutation.Kind = kind == .patch ? .configuration : .patch
        v.at(kind.field) { v in
            guard let patch = mutation[kind.field] else {
                return v.required("must be specified when patchType is \(kind.rawValue)")
            }
            rules.validateMutation(of: patch, making: kind, &v)
        }
        guard mutation[other.field] != nil else { return }
        v.at(other.field) {
            $0.invalid(
                .string("{\(other.field)}"),
                "must not be specified when patchType is \(kind.rawValue)")
        }
    }
}
