import APISchema
import JSON
import Objects

/// What the counts in a status must be like. podmesh's own parts write good ones, so only clients
/// are held to the rules of a status.
enum StatusRules {
    static func validateNotNegative(_ names: [String], of status: JSON, _ v: inout Validation) {
        for name in names where status.count(name) < 0 {
            v.at(name) { $0.invalid(status[name], "must be greater than or equal to 0") }
        }
    }

    static func validate(
        _ names: [String], of status: JSON, atMost limit: String, as words: String? = nil,
        _ v: inout Validation
    ) {
        for name in names where status.count(name) > status.count(limit) {
            v.at(name) {
                $0.invalid(
                    .integer(status.count(name)), "cannot be greater than \(words ?? limit)")
            }
        }
    }

    /// A count that only ever grows (`IsDecremented`).
    static func validateCollisions(_ status: JSON, _ old: JSON, _ v: inout Validation) {
        let name = "collisionCount"
        guard let before = old[name]?.integer else { return }
        guard status[name] == nil || status.count(name) < before else { return }
        v.at(name) { $0.invalid(.integer(status.count(name)), "cannot be decremented") }
    }

    /// Of ReplicaSets and ReplicationControllers.
    @Sendable static func validateReplicas(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        let counts = ["fullyLabeledReplicas", "readyReplicas", "availableReplicas"]
        v.at("status") { v in
            let all = ["replicas"] + counts + ["observedGeneration", "terminatingReplicas"]
            validateNotNegative(all, of: status, &v)
            validate(counts, of: status, atMost: "replicas", as: "status.replicas", &v)
            validate(["availableReplicas"], of: status, atMost: "readyReplicas", &v)
        }
    }

    @Sendable static func validateDeployment(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        let counts = ["updatedReplicas", "readyReplicas", "availableReplicas"]
        v.at("status") { v in
            validateNotNegative(
                ["observedGeneration", "replicas"] + counts
                    + ["unavailableReplicas", "terminatingReplicas", "collisionCount"],
                of: status, &v)
            validate(counts, of: status, atMost: "replicas", as: "status.replicas", &v)
            validate(["availableReplicas"], of: status, atMost: "readyReplicas", &v)
            validateCollisions(status, old["status"] ?? [:], &v)
        }
    }

    @Sendable static func validateStatefulSet(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        let counts = ["readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"]
        v.at("status") { v in
            validateNotNegative(
                ["replicas"] + counts + ["observedGeneration", "collisionCount"], of: status, &v)
            validate(counts, of: status, atMost: "replicas", as: "status.replicas", &v)
            validate(
                ["availableReplicas"], of: status, atMost: "readyReplicas",
                as: "status.readyReplicas", &v)
            validateCollisions(status, old["status"] ?? [:], &v)
        }
    }

    @Sendable static func validateDaemonSet(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            validateNotNegative(
                [
                    "currentNumberScheduled", "numberMisscheduled", "desiredNumberScheduled",
                    "numberReady", "observedGeneration", "updatedNumberScheduled",
                    "numberAvailable", "numberUnavailable", "collisionCount",
                ], of: status, &v)
            validateCollisions(status, old["status"] ?? [:], &v)
        }
    }

    @Sendable static func validateBudget(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let status = document["status"] ?? [:]
        v.at("status") { v in
            ConditionRules.validate(status, &v)
            validateNotNegative(
                ["disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"],
                of: status, &v)
        }
    }

    @Sendable static func validateAutoscaler(
        _ document: JSON, _ old: JSON, _ v: inout Validation
    ) {
        v.at("status") {
            validateNotNegative(
                ["currentReplicas", "desiredReplicas"], of: document["status"] ?? [:], &$0)
        }
    }
}

/// The rules of `metav1.Condition`.
enum ConditionRules {
    static func validate(_ status: JSON, _ v: inout Validation) {
        var types: Set<String> = []
        v.each("conditions", of: status) { v, condition in
            let type = condition.text("type")
            if !types.insert(type).inserted { v.at("type") { $0.duplicate(.string(type)) } }
            v.at("type") { $0.check(type, is: .qualifiedName) }
            let choices = ["False", "True", "Unknown"]
            if !choices.contains(condition.text("status")) {
                v.at("status") { $0.notSupported(.string(condition.text("status")), choices) }
            }
            StatusRules.validateNotNegative(["observedGeneration"], of: condition, &v)
            for name in ["lastTransitionTime", "reason"] where condition.text(name).isEmpty {
                v.at(name) { $0.required("must be set") }
            }
        }
    }
}
