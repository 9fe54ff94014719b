import APISchema
import Base
import JSON
import Objects

/// What a client may make of a Job's status (`ValidateJobUpdateStatus`). Most rules look only at
/// what a request changes, so that a status that was written before them can still be updated.
struct JobStatusRules {
    private let status: JSON
    private let old: JSON
    private let spec: JSON

    @Sendable static func validate(_ document: JSON, _ old: JSON, _ v: inout Validation) {
        let rules = JobStatusRules(
            status: document["status"] ?? [:], old: old["status"] ?? [:],
            spec: document["spec"] ?? [:])
        v.at("status") { v in
            rules.validateCounts(&v)
            rules.validateConditions(&v)
            rules.validateTimes(&v)
            rules.validateEnd(&v)
            rules.validateIndexes(&v)
            rules.validateUncounted(&v)
        }
    }

    private static func isTrue(_ type: String, in status: JSON) -> Bool {
        status.list("conditions").contains {
            $0.text("type") == type && $0.text("status") == "True"
        }
    }

    private func isTrue(_ type: String) -> Bool { Self.isTrue(type, in: status) }
    private func wasTrue(_ type: String) -> Bool { Self.isTrue(type, in: old) }
    private func changes(_ type: String) -> Bool { isTrue(type) != wasTrue(type) }
    private func changes(field name: String) -> Bool { status[name] != old[name] }

    private var isIndexed: Bool { spec.text("completionMode") == "Indexed" }
    private var isFinished: Bool { isTrue("Complete") || isTrue("Failed") }
    private var isNewlyFinished: Bool {
        isFinished != (wasTrue("Complete") || wasTrue("Failed"))
    }

    private func validateCounts(_ v: inout Validation) {
        let counts = ["active", "succeeded", "failed", "ready", "terminating"]
        StatusRules.validateNotNegative(counts, of: status, &v)
        if changes(field: "ready") || changes(field: "active"),
            status.count("ready") > status.count("active")
        {
            v.at("ready") {
                $0.invalid(status["ready"], "cannot set more ready pods than active")
            }
        }
        // An indexed Job may be made smaller, and then has fewer Pods that count.
        let mayShrink = isIndexed && spec["completions"] == spec["parallelism"]
        for name in ["failed", "succeeded"] where status.count(name) < old.count(name) {
            if name == "succeeded", mayShrink { continue }
            v.at(name) {
                $0.invalid(.integer(status.count(name)), "cannot decrease the \(name) counter")
            }
        }
    }

    private func validateConditions(_ v: inout Validation) {
        // In the way that Kubernetes words them: "true" is small in some.
        let pairs = [
            ("Complete", "Failed", "Complete=True and Failed=true"),
            ("Complete", "FailureTarget", "Complete=True and FailureTarget=true"),
            ("SuccessCriteriaMet", "Failed", "SuccessCriteriaMet=True and Failed=true"),
            (
                "SuccessCriteriaMet", "FailureTarget",
                "SuccessCriteriaMet=True and FailureTarget=true"
            ),
        ]
        v.at("conditions") { v in
            for (one, other, words) in pairs where isTrue(one) && isTrue(other) {
                if changes(one) || changes(other) { v.invalid("cannot set \(words) conditions") }
            }
            for (end, cause) in [("Failed", "FailureTarget"), ("Complete", "SuccessCriteriaMet")]
            where isTrue(end) && !isTrue(cause) && changes(end) {
                v.invalid("cannot set \(end)=True condition without the \(cause)=true condition")
            }
            for type in ["Failed", "Complete", "FailureTarget"] where wasTrue(type) && !isTrue(type)
            {
                v.invalid("cannot disable the terminal \(type)=True condition")
            }
            if wasTrue("SuccessCriteriaMet"), !isTrue("SuccessCriteriaMet") {
                v.invalid("cannot disable the SuccessCriteriaMet=True condition")
            }
        }
    }

    private func validateTimes(_ v: inout Validation) {
        let completion = status["completionTime"]
        v.at("completionTime") { v in
            if completion != nil, !isTrue("Complete") {
                v.invalid(
                    completion,
                    "cannot set completionTime when there is no Complete=True condition")
            }
            if completion == nil, isTrue("Complete"), changes("Complete") {
                v.required("completionTime is required for Complete jobs")
            }
            if let end = completion?.string.flatMap({ WallTime(rfc3339: $0) }),
                let start = WallTime(rfc3339: status.text("startTime")), end < start
            {
                v.invalid(completion, "completionTime cannot be set before startTime")
            }
            if let before = old["completionTime"], let completion, completion != before {
                v.invalid(completion, "completionTime cannot be mutated")
            }
        }
        let isResumed = wasTrue("Suspended") && !isTrue("Suspended")
        if old["startTime"] != nil, changes(field: "startTime"), !spec.flag("suspend"), !isResumed {
            v.at("startTime") {
                $0.invalid(
                    status["startTime"], "field is immutable for unsuspended job once set")
            }
        }
    }

    /// Of a Job that is finished nothing goes on.
    private func validateEnd(_ v: inout Validation) {
        guard isFinished else { return }
        for name in ["active", "terminating"]
        where status.count(name) > 0 && (isNewlyFinished || changes(field: name)) {
            v.at(name) { $0.invalid(status[name], "\(name)>0 is invalid for finished job") }
        }
        let neverRan = spec.flag("suspend") && spec["completions"] == 0
        if status["startTime"] == nil, isNewlyFinished || changes(field: "startTime"), !neverRan {
            v.at("startTime") { $0.required("startTime is required for finished job") }
        }
        let uncounted = status["uncountedTerminatedPods"] ?? [:]
        if !(uncounted.list("failed") + uncounted.list("succeeded")).isEmpty {
            v.at("uncountedTerminatedPods") {
                $0.invalid(
                    uncounted, "uncountedTerminatedPods needs to be empty for finished job")
            }
        }
    }

    /// A Pod is counted once, as what it has ended as.
    private func validateUncounted(_ v: inout Validation) {
        var seen: Set<String> = []
        v.at("uncountedTerminatedPods") { v in
            for list in ["succeeded", "failed"] {
                v.each(list, of: status["uncountedTerminatedPods"] ?? [:]) { v, uid in
                    if uid == "" {
                        v.invalid(uid, "must not be empty")
                    } else if !seen.insert(uid.string ?? "").inserted {
                        v.duplicate(uid)
                    }
                }
            }
        }
    }

    private func validateIndexes(_ v: inout Validation) {
        for name in ["completedIndexes", "failedIndexes"] where isIndexed && changes(field: name) {
            do {
                _ = try JobIndexes.count(in: status.text(name), below: spec.count("completions"))
            } catch {
                v.at(name) { $0.invalid(status[name], "error parsing \(name): \(error)") }
            }
        }
        if !status.text("completedIndexes").isEmpty, !isIndexed {
            v.at("completedIndexes") {
                $0.invalid(
                    status["completedIndexes"],
                    "cannot set non-empty completedIndexes when non-indexed completion mode")
            }
        }
        if status["failedIndexes"] != nil, spec["backoffLimitPerIndex"] == nil {
            v.at("failedIndexes") {
                $0.invalid(
                    status["failedIndexes"],
                    "cannot set non-null failedIndexes when backoffLimitPerIndex is null")
            }
        }
    }
}
