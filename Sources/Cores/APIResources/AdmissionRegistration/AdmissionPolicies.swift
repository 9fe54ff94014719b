import APISchema
import APITypes
import Base
import Expressions
import JSON
import Objects

extension ResourceDefinition {
    static let validatingAdmissionPolicies = ResourceDefinition(
        .validatingAdmissionPolicies, categories: ["api-extensions"],
        subresources: [.status("ValidatingAdmissionPolicy")],
        schema: AdmissionregistrationV1.validatingAdmissionPolicy,
        columns: [
            .name, TableColumn("Validations", type: "integer", "How many validations there are."),
            TableColumn("ParamKind", "The kind of the parameters."), .age,
        ],
        strategy: ResourceStrategy(
            hasGeneration: true, needsVersion: true,
            prepareForCreate: { $0["status"] = ["observedGeneration": 1] },
            prepareForUpdate: AdmissionPolicyRules.prepareForUpdate,
            metadataKeptByStatus: MetaV1.clientFields, validate: AdmissionPolicyRules.validate,
            validateStatus: StatusRules.validatePolicy,
            warnings: { document, _ in AdmissionPolicyRules.warnings(document) },
            cells: { document, now in
                [
                    document.name,
                    .integer(Int64(document["spec"]?.list("validations").count ?? 0)),
                    AdmissionPolicyRules.kindCell(document["spec"]?["paramKind"]),
                    document.age(at: now),
                ]
            }))

    static let validatingAdmissionPolicyBindings = ResourceDefinition(
        .validatingAdmissionPolicyBindings, categories: ["api-extensions"],
        schema: AdmissionregistrationV1.validatingAdmissionPolicyBinding,
        columns: AdmissionPolicyRules.bindingColumns,
        strategy: ResourceStrategy(
            hasGeneration: true, needsVersion: true, validate: AdmissionPolicyRules.validateBinding,
            cells: AdmissionPolicyRules.bindingCells))
}

/// What admission policies and their bindings must look like beyond their schemas
/// (`pkg/apis/admissionregistration/validation`).
enum AdmissionPolicyRules {
    // MARK: Columns

    static let bindingColumns: [TableColumn] = [
        .name, TableColumn("PolicyName", "The policy that is bound."),
        TableColumn("ParamRef", "The objects that hold the parameters."), .age,
    ]

    @Sendable static func bindingCells(_ document: JSON, _ now: WallTime) -> [JSON] {
        [
            document.name, document["spec"]?["policyName"] ?? "",
            paramCell(document["spec"]?["paramRef"]), document.age(at: now),
        ]
    }

    static func kindCell(_ kind: JSON?) -> JSON {
        kind.map { .string($0.text("apiVersion") + "/" + $0.text("kind")) } ?? "<unset>"
    }

    private static func paramCell(_ reference: JSON?) -> JSON {
        guard let reference else { return "<unset>" }
        let name = reference.text("name")
        guard name.isEmpty else {
            let namespace = reference.text("namespace")
            return .string((namespace.isEmpty ? "*" : namespace) + "/" + name)
        }
        return .string(LabelSelector(reference["selector"] ?? [:]).text)
    }

    // MARK: Status

    @Sendable static func prepareForUpdate(
        _ document: inout JSON, _ old: JSON, _ subresource: String?
    ) {
        guard subresource == nil, document["spec"] != old["spec"] else { return }
        let generation = old["metadata"]?["generation"]?.integer ?? 1
        document["status"] = ["observedGeneration": .integer(generation &+ 1)]
    }

    // MARK: Policies

    @Sendable static func validate(_ document: JSON, _ v: inout Validation) {
        guard let spec = document["spec"] else { return }
        v.at("spec") { v in
            let rules = validateCommon(of: spec, &v)
            if spec.list("validations").isEmpty, spec.list("auditAnnotations").isEmpty {
                for name in ["validations", "auditAnnotations"] {
                    v.at(name) {
                        $0.required(
                            "validations or auditAnnotations must contain at least one item")
                    }
                }
            }
            v.each("validations", of: spec) { validateValidation($1, rules, &$0) }
            validateNotes(spec, of: document["metadata"]?.text("name") ?? "", rules, &v)
        }
    }

    /// Judges what policies of both kinds have. Returns the rules for their other expressions.
    static func validateCommon(of spec: JSON, _ v: inout Validation) -> ExpressionRules {
        if let kind = spec["paramKind"] { v.at("paramKind") { validateKind(kind, &$0) } }
        if let writes = spec["matchConstraints"] {
            v.at("matchConstraints") { v in
                validateWrites(writes, &v)
                if writes.list("resourceRules").isEmpty {
                    v.at("resourceRules") { $0.required() }
                }
            }
        }
        let hasParams = spec["paramKind"] != nil
        ExpressionRules.validateConditions(of: spec, hasParams: hasParams, &v)
        return ExpressionRules(hasParams: hasParams, of: spec, &v)
    }

    private static func validateKind(_ kind: JSON, _ v: inout Validation) {
        let version = kind.text("apiVersion")
        let parts = version.splitBytes(separator: "/", omittingEmptySubsequences: false)
        v.at("apiVersion") { v in
            if parts.count > 2 {
                v.invalid(.string(version), "unexpected GroupVersion string: \(version)")
            } else if let last = parts.last, !version.isEmpty,
                let fault = DefinitionRules.labelFault(of: String(last))
            {
                v.invalid(.string(String(last)), fault)
            }
        }
        DefinitionRules.validateKind("kind", of: kind, &v)
    }

    private static func validateWrites(_ writes: JSON, _ v: inout Validation) {
        v.at("namespaceSelector") {
            validateLabelSelector(writes["namespaceSelector"] ?? [:], &$0)
        }
        // So Kubernetes calls the field in its messages.
        v.at("labelSelector") { validateLabelSelector(writes["objectSelector"] ?? [:], &$0) }
        for name in ["resourceRules", "excludeResourceRules"] {
            v.each(name, of: writes) { v, rule in
                var names: Set<String> = []
                v.each("resourceNames", of: rule) { v, name in
                    v.check(name.string ?? "", is: .pathSegment)
                    if !names.insert(name.string ?? "").inserted { v.duplicate(name) }
                }
                WebhookRules.validateRule(rule, &v)
            }
        }
    }

    private static func validateValidation(
        _ validation: JSON, _ rules: ExpressionRules, _ v: inout Validation
    ) {
        rules.validateCondition(of: validation, &v)
        let text = validation.text("messageExpression")
        if !text.isEmpty, text.trimmed.isEmpty {
            v.at("messageExpression") {
                $0.invalid(.string(text), "must be non-empty if specified")
            }
        } else {
            rules.validateMessage(of: validation, &v)
        }
        let message = validation.text("message")
        if !message.isEmpty, message.trimmed.isEmpty {
            v.at("message") {
                $0.invalid(.string(message), "message must be non-empty if specified")
            }
        } else if message.trimmed.contains(where: \.isNewline) {
            v.at("message") {
                $0.invalid(.string(message), "message must not contain line breaks")
            }
        }
    }

    private static func validateNotes(
        _ spec: JSON, of name: String, _ rules: ExpressionRules, _ v: inout Validation
    ) {
        let notes = spec.list("auditAnnotations")
        if notes.count > 20 {
            v.at("auditAnnotations") {
                $0.invalid(.array(notes), "must not have more than 20 auditAnnotations")
            }
        }
        var keys: Set<String> = []
        v.each("auditAnnotations", of: spec) { v, note in
            let key = note.text("key")
            v.at("key") { v in
                for fault in StringFormat.qualifiedName.faults(of: "\(name)/\(key)") {
                    v.invalid(.string("\(name)/\(key)"), fault)
                }
                if !keys.insert(key).inserted { v.duplicate(.string(key)) }
            }
            guard note.text("valueExpression").trimmed.utf8.count <= 5 * 1_024 else {
                return v.at("valueExpression") {
                    $0.required("must not exceed 5120 bytes in length")
                }
            }
            rules.validateAuditValue(of: note, &v)
        }
    }

    /// What a client should know of a good policy: expressions that have no value here.
    static func warnings(_ document: JSON) -> [String] {
        let policy = AdmissionPolicy(document, bindings: [])
        return policy.unknownParts.map {
            "\($0.field): does not compile, and fails for every request: \($0.fault.message)"
        }
    }

    // MARK: Bindings

    @Sendable static func validateBinding(_ document: JSON, _ v: inout Validation) {
        guard let spec = document["spec"] else { return }
        v.at("spec") { v in
            validatePlace(of: spec, &v)
            let actions = spec.list("validationActions")
            v.at("validationActions") { v in
                var known: Set<String> = []
                v.each(actions) { v, action in
                    if !known.insert(action.string ?? "").inserted { v.duplicate(action) }
                }
                guard actions.contains("Deny"), actions.contains("Warn") else { return }
                v.invalid(
                    .array(actions),
                    "must not contain both Deny and Warn (repeating the same validation failure "
                        + "information in the API response and headers serves no purpose)")
            }
        }
    }

    /// Judges what bindings of both kinds have.
    static func validatePlace(of spec: JSON, _ v: inout Validation) {
        if let reference = spec["paramRef"] {
            v.at("paramRef") { validateReference(reference, &$0) }
        }
        if let writes = spec["matchResources"] {
            v.at("matchResources") { validateWrites(writes, &$0) }
        }
    }

    private static func validateReference(_ reference: JSON, _ v: inout Validation) {
        let name = reference.text("name")
        let both = "name and selector are mutually exclusive"
        if !name.isEmpty {
            v.at("name") { v in
                v.check(name, is: .pathSegment)
                if reference["selector"] != nil { v.forbidden(both) }
            }
        }
        guard let selector = reference["selector"] else {
            if name.isEmpty { v.required("one of name or selector must be specified") }
            return
        }
        v.at("selector") { v in
            validateLabelSelector(selector, &v)
            if !name.isEmpty { v.forbidden(both) }
        }
    }
}
