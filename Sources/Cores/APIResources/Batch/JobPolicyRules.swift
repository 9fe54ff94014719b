import APISchema
import JSON

extension JobRules {
    private static let rulesMax = 20
    private static let exitCodesMax = 255
    private static let indexesBytesMax = 65_536

    /// Judges what a Job does when a Pod fails, and when it counts as done.
    static func validatePolicies(_ spec: JSON, _ v: inout Validation) {
        if let policy = spec["podFailurePolicy"] {
            if spec["podReplacementPolicy"] == "TerminatingOrFailed" {
                v.at("podReplacementPolicy") {
                    $0.notSupported("TerminatingOrFailed", ["Failed"])
                }
            }
            let pod = spec["template"]?["spec"] ?? [:]
            let containers = Set(
                (pod.list("containers") + pod.list("initContainers")).map { $0.text("name") })
            v.at("podFailurePolicy") { v in
                limitRules(of: policy, &v)
                v.each("rules", of: policy) { v, rule in
                    if rule.text("action") == "FailIndex", spec["backoffLimitPerIndex"] == nil {
                        v.at("action") {
                            $0.invalid("FailIndex", "requires the backoffLimitPerIndex to be set")
                        }
                    }
                    validate(failureRule: rule, containers, &v)
                }
            }
        }
        guard let policy = spec["successPolicy"] else { return }
        v.at("successPolicy") { v in
            guard spec.text("completionMode") == "Indexed" else {
                return v.invalid(policy, "requires indexed completion mode")
            }
            limitRules(of: policy, &v)
            let completions = spec["completions"]?.integer ?? .max
            v.each("rules", of: policy) { validate(successRule: $1, completions, &$0) }
        }
    }

    private static func validate(
        successRule rule: JSON, _ completions: Int64, _ v: inout Validation
    ) {
        var indexes: Int64?
        if let text = rule["succeededIndexes"]?.string {
            indexes = 0
            v.at("succeededIndexes") { v in
                if text.utf8.count > indexesBytesMax { v.tooLong(limit: indexesBytesMax) }
                do throws(JobIndexFault) {
                    indexes = try JobIndexes.count(in: text, below: completions)
                } catch {
                    v.invalid(
                        .string(text), "error parsing succeededIndexes: \(error.description)")
                }
            }
        }
        guard let count = rule["succeededCount"]?.integer else {
            if indexes == nil {
                v.required("at least one of succeededCount or succeededIndexes must be specified")
            }
            return
        }
        v.at("succeededCount") { v in
            let limits: [(Int64?, String)] = [
                (completions, "the number of specified completions"),
                (indexes, "the number of indexes in the specified succeededIndexes field"),
            ]
            for case (let limit?, let meaning) in limits where count > limit {
                v.invalid(
                    .integer(count), "must be less than or equal to \(limit) (\(meaning))")
            }
        }
    }

    private static func limitRules(of policy: JSON, _ v: inout Validation) {
        let count = policy.list("rules").count
        if count > rulesMax { v.at("rules") { $0.tooMany(count, limit: rulesMax) } }
    }

    private static func validate(
        failureRule rule: JSON, _ containers: Set<String>, _ v: inout Validation
    ) {
        let patterns = rule.list("onPodConditions").count
        if patterns > rulesMax {
            v.at("onPodConditions") { $0.tooMany(patterns, limit: rulesMax) }
        }
        let hasConditions = patterns > 0
        guard let codes = rule["onExitCodes"] else {
            if !hasConditions {
                v.invalid("specifying one of OnExitCodes and OnPodConditions is required")
            }
            return
        }
        if hasConditions {
            v.invalid("specifying both OnExitCodes and OnPodConditions is not supported")
        }
        v.at("onExitCodes") { v in
            if let name = codes["containerName"]?.string, !containers.contains(name) {
                v.at("containerName") {
                    $0.invalid(
                        .string(name),
                        "must be one of the container or initContainer names in the pod template")
                }
            }
            let count = codes.list("values").count
            if count == 0 {
                v.at("values") { $0.invalid([], "at least one value is required") }
            }
            if count > exitCodesMax { v.at("values") { $0.tooMany(count, limit: exitCodesMax) } }
            var seen: Set<Int64> = []
            v.each("values", of: codes) { v, code in
                if !seen.insert(code.integer ?? 0).inserted { v.duplicate(code) }
                if code == 0, codes.text("operator") == "In" {
                    v.invalid(code, "must not be 0 for the In operator")
                }
            }
            let numbers = codes.list("values").compactMap(\.integer)
            if !zip(numbers, numbers.dropFirst()).allSatisfy(<=) {
                v.at("values") { $0.invalid(codes["values"], "must be ordered") }
            }
        }
    }
}
