package import APISchema
import JSON

/// Policies that judge writes by expressions, and where they hold.
extension AdmissionregistrationV1 {
    package static let validatingAdmissionPolicy = ObjectSchema(
        .admissionregistration, "ValidatingAdmissionPolicy",
        "Expressions that must be true of what is written. It has no effect until it is bound."
    ) {
        MetaV1.header
        Field(
            "spec", validatingAdmissionPolicySpec, "The expressions, and the writes they validate.",
            default: [:])
        Field("status", validatingAdmissionPolicyStatus, "What was found about the expressions.")
    }

    package static let validatingAdmissionPolicyBinding = ObjectSchema(
        .admissionregistration, "ValidatingAdmissionPolicyBinding",
        "Puts a ValidatingAdmissionPolicy into force, with parameters if it has any."
    ) {
        MetaV1.header
        Field(
            "spec", validatingAdmissionPolicyBindingSpec, "Which policy, where, and how.",
            default: [:])
    }

    private static let validatingAdmissionPolicySpec = ObjectSchema(
        .admissionregistration, "ValidatingAdmissionPolicySpec",
        "Expressions, and the writes that they validate."
    ) {
        Field(
            "auditAnnotations", .atomicList(auditAnnotation),
            "Audit annotations for validated writes.")
        Field(
            "failurePolicy", .choice(["Fail", "Ignore"]),
            "What becomes of a write when an expression has no value.", default: "Fail")
        Field(
            "matchConditions", .list(matchCondition, by: "name"),
            "Expressions that must be true of a write, or the policy skips it.")
        Field(
            "matchConstraints", matchResources, "The writes that the policy applies to.",
            required: true)
        Field("paramKind", paramKind, "The kind of the objects that hold parameters.")
        Field("validations", .atomicList(validation), "What must be true of the writes.")
        Field(
            "variables", .list(variable, by: "name"),
            "Values that expressions know as variables.NAME; each may use those before it.")
    }

    private static let validatingAdmissionPolicyStatus = ObjectSchema(
        .admissionregistration, "ValidatingAdmissionPolicyStatus",
        "What was found about the expressions of a policy."
    ) {
        Field(
            "conditions", .list(of: .object(MetaV1.condition), .init(.map(keys: ["type"]))),
            "What is true of the policy now.")
        Field("observedGeneration", .int64, "The generation that the status tells of.")
        Field("typeChecking", typeChecking, "Whether the expressions fit the types they are about.")
    }

    private static let typeChecking = ObjectSchema(
        .admissionregistration, "TypeChecking", "Whether expressions fit their types."
    ) {
        Field("expressionWarnings", .atomicList(expressionWarning), "Expressions that do not.")
    }

    private static let expressionWarning = ObjectSchema(
        .admissionregistration, "ExpressionWarning", "Why an expression does not fit."
    ) {
        Field("fieldRef", .string, "The field of the expression.", required: true)
        Field("warning", .string, "The types, and what is wrong with each.", required: true)
    }

    private static let validation = ObjectSchema(
        .admissionregistration, "Validation", "What must be true of a write."
    ) {
        Field(
            "expression", .string, "The expression, in CEL.", required: true,
            missing: "expression is not specified")
        Field("message", .string, "What the client is told otherwise.")
        Field("messageExpression", .string, "An expression that says it; it counts more.")
        Field(
            "reason", .choice(["Forbidden", "Invalid", "RequestEntityTooLarge", "Unauthorized"]),
            "The reason that the client is told; Invalid without.")
    }

    static let variable = ObjectSchema(
        .admissionregistration, "Variable", "A value that other expressions use.", isAtomic: true
    ) {
        Field(
            "expression", .string, "The expression, in CEL.", required: true,
            missing: "expression is not specified")
        Field(
            "name", .string, "Name of the variable.", required: true,
            missing: "name is not specified")
    }

    private static let auditAnnotation = ObjectSchema(
        .admissionregistration, "AuditAnnotation", "A note for the audit log."
    ) {
        Field("key", .string, "Name of the note, behind that of the policy.", required: true)
        Field(
            "valueExpression", .string, "An expression for its text; null for no note.",
            required: true, missing: "valueExpression is not specified")
    }

    static let matchResources = ObjectSchema(
        .admissionregistration, "MatchResources", "Chooses writes.", isAtomic: true
    ) {
        Field(
            "excludeResourceRules", .atomicList(namedRuleWithOperations),
            "Writes that are not meant; these rules count more.")
        Field(
            "matchPolicy", .choice(["Equivalent", "Exact"]),
            "Whether rules also mean other versions of the resources that they name.",
            default: "Equivalent")
        Field(
            "namespaceSelector", MetaV1.labelSelector, "Selects by the labels of the namespace.",
            default: [:])
        Field(
            "objectSelector", MetaV1.labelSelector,
            "Selects by the labels of the object, old or new.", default: [:])
        Field(
            "resourceRules", .atomicList(namedRuleWithOperations),
            "The writes; one rule must match.")
    }

    private static let namedRuleWithOperations = ObjectSchema(
        .admissionregistration, "NamedRuleWithOperations",
        "Chooses writes by what they write, and by its name.", isAtomic: true
    ) {
        ruleFields
        Field("resourceNames", .strings, "Names of objects; none for all.")
    }

    static let paramKind = ObjectSchema(
        .admissionregistration, "ParamKind", "A kind of objects.", isAtomic: true
    ) {
        Field("apiVersion", .string, "Its group and version.", required: true)
        Field("kind", .string, "Its name.", required: true)
    }

    private static let validatingAdmissionPolicyBindingSpec = ObjectSchema(
        .admissionregistration, "ValidatingAdmissionPolicyBindingSpec",
        "Which policy holds where, and what follows."
    ) {
        Field("matchResources", matchResources, "Chooses among the writes that the policy matches.")
        Field("paramRef", paramRef, "The objects that hold the parameters.")
        Field("policyName", .string(.dnsSubdomain), "Name of the policy.", required: true)
        Field(
            "validationActions",
            .list(of: .choice(["Audit", "Deny", "Warn"]), ListMerge(.set)),
            "What follows when a validation is false: Deny, Warn, Audit.", required: true,
            missing: "at least one validation action is required")
    }

    static let paramRef = ObjectSchema(
        .admissionregistration, "ParamRef", "Names objects that hold parameters.", isAtomic: true
    ) {
        Field("name", .string, "Name of the object.")
        Field(
            "namespace", .string,
            "Namespace of the objects; without, it is that of what is written.")
        Field(
            "parameterNotFoundAction", .choice(["Deny", "Allow"]),
            "What becomes of a write when there is no such object.", required: true)
        Field("selector", MetaV1.labelSelector, "Selects objects by their labels.")
    }
}
