extension MessageNumbers {
    /// The field numbers of webhook configurations.
    @MessageListBuilder static var webhooks: [MessageNumbers] {
        MessageNumbers(.admissionregistration, "MatchCondition", ["name": 1, "expression": 2])
        MessageNumbers(
            .admissionregistration, "MutatingWebhook",
            [
                "name": 1, "clientConfig": 2, "rules": 3, "failurePolicy": .kept(4),
                "namespaceSelector": 5, "sideEffects": .kept(6), "timeoutSeconds": .kept(7),
                "admissionReviewVersions": 8, "matchPolicy": .kept(9),
                "reinvocationPolicy": .kept(10), "objectSelector": 11, "matchConditions": 12,
            ])
        MessageNumbers(
            .admissionregistration, "MutatingWebhookConfiguration", ["metadata": 1, "webhooks": 2])
        MessageNumbers(
            .admissionregistration, "Rule",
            ["apiGroups": 1, "apiVersions": 2, "resources": 3, "scope": .kept(4)])
        MessageNumbers(
            .admissionregistration, "RuleWithOperations",
            ["operations": 1, "rule": .embedded(2, "Rule")])
        MessageNumbers(
            .admissionregistration, "ServiceReference",
            ["namespace": 1, "name": 2, "path": .kept(3), "port": .kept(4)])
        MessageNumbers(
            .admissionregistration, "ValidatingWebhook",
            [
                "name": 1, "clientConfig": 2, "rules": 3, "failurePolicy": .kept(4),
                "namespaceSelector": 5, "sideEffects": .kept(6), "timeoutSeconds": .kept(7),
                "admissionReviewVersions": 8, "matchPolicy": .kept(9), "objectSelector": 10,
                "matchConditions": 11,
            ])
        MessageNumbers(
            .admissionregistration, "ValidatingWebhookConfiguration",
            ["metadata": 1, "webhooks": 2])
        MessageNumbers(
            .admissionregistration, "WebhookClientConfig",
            ["service": 1, "caBundle": 2, "url": .kept(3)])
    }
}
