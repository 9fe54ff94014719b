extension MessageNumbers {
    /// The field numbers of admission policies and their bindings.
    @MessageListBuilder static var admissionPolicies: [MessageNumbers] {
        MessageNumbers(.admissionregistration, "ApplyConfiguration", ["expression": 1])
        MessageNumbers(
            .admissionregistration, "AuditAnnotation", ["key": 1, "valueExpression": 2])
        MessageNumbers(.admissionregistration, "ExpressionWarning", ["fieldRef": 2, "warning": 3])
        MessageNumbers(.admissionregistration, "JSONPatch", ["expression": 1])
        MessageNumbers(
            .admissionregistration, "MatchResources",
            [
                "namespaceSelector": 1, "objectSelector": 2, "resourceRules": 3,
                "excludeResourceRules": 4, "matchPolicy": .kept(7),
            ])
        MessageNumbers(
            .admissionregistration, "MutatingAdmissionPolicy", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .admissionregistration, "MutatingAdmissionPolicyBinding", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .admissionregistration, "MutatingAdmissionPolicyBindingSpec",
            ["policyName": 1, "paramRef": 2, "matchResources": 3])
        MessageNumbers(
            .admissionregistration, "MutatingAdmissionPolicySpec",
            [
                "paramKind": 1, "matchConstraints": 2, "variables": 3, "mutations": 4,
                "failurePolicy": .kept(5), "matchConditions": 6, "reinvocationPolicy": 7,
            ])
        MessageNumbers(
            .admissionregistration, "Mutation",
            ["patchType": 2, "applyConfiguration": 3, "jsonPatch": 4])
        MessageNumbers(
            .admissionregistration, "NamedRuleWithOperations",
            ["resourceNames": 1, "ruleWithOperations": .embedded(2, "RuleWithOperations")])
        MessageNumbers(.admissionregistration, "ParamKind", ["apiVersion": 1, "kind": 2])
        MessageNumbers(
            .admissionregistration, "ParamRef",
            ["name": 1, "namespace": 2, "selector": 3, "parameterNotFoundAction": .kept(4)])
        MessageNumbers(.admissionregistration, "TypeChecking", ["expressionWarnings": 1])
        MessageNumbers(
            .admissionregistration, "ValidatingAdmissionPolicy",
            ["metadata": 1, "spec": 2, "status": 3])
        MessageNumbers(
            .admissionregistration, "ValidatingAdmissionPolicyBinding", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .admissionregistration, "ValidatingAdmissionPolicyBindingSpec",
            ["policyName": 1, "paramRef": 2, "matchResources": 3, "validationActions": 4])
        MessageNumbers(
            .admissionregistration, "ValidatingAdmissionPolicySpec",
            [
                "paramKind": 1, "matchConstraints": 2, "validations": 3, "failurePolicy": .kept(4),
                "auditAnnotations": 5, "matchConditions": 6, "variables": 7,
            ])
        MessageNumbers(
            .admissionregistration, "ValidatingAdmissionPolicyStatus",
            ["observedGeneration": 1, "typeChecking": 2, "conditions": 3])
        MessageNumbers(
            .admissionregistration, "Validation",
            ["expression": 1, "message": 2, "reason": .kept(3), "messageExpression": 4])
        MessageNumbers(.admissionregistration, "Variable", ["name": 1, "expression": 2])
    }
}
