import Base
import JSON
import Objects

extension JobWork {
    private static let criteriaMet = "SuccessCriteriaMet"
    private static let target = "FailureTarget"
    /// The API cuts longer ones, with the number at their end.
    private static let generateNameMax = 58

    /// Moves the Job on: towards its end when that is decided, else towards more Pods.
    mutating func advance(_ result: inout Reconciliation) {
        releaseCounted(&result)
        if !isSuspended, status["startTime"] == nil {
            status["startTime"] = .string(context.wall.rfc3339)
        }
        var list = ConditionList(
            status["conditions"], now: context.wall, writeTime: "lastProbeTime")
        if !list.holds(Self.criteriaMet), !list.holds(Self.target) { decide(&list, &result) }
        if list.holds(Self.target) {
            // Only what is on record stays the reason when its Pods count as failures.
            if isFailing { stop(active, isFailure: true, &result) }
            conclude(&list, &result)
        } else if list.holds(Self.criteriaMet) {
            stop(active, &result)
            conclude(&list, &result)
        } else {
            // The end of a Job needs the time of its start, which one that is suspended loses.
            suspendOrResume(&list, &result)
            if isSuspended { stop(active, &result) } else { manage(&result) }
        }
        status["conditions"] = list.conditions.isEmpty ? JSON?.none : list.json
        writeStatus(&result)
    }

    private mutating func suspendOrResume(
        _ list: inout ConditionList, _ result: inout Reconciliation
    ) {
        let type = "Suspended"
        guard list.holds(type) != isSuspended else { return }
        if isSuspended {
            list.set(type, "True", reason: "JobSuspended", message: "Job suspended")
            status["startTime"] = JSON?.none
            result.events.append(event("Suspended", "Job suspended"))
        } else {
            list.set(type, "False", reason: "JobResumed", message: "Job resumed")
            status["startTime"] = .string(context.wall.rfc3339)
            result.events.append(event("Resumed", "Job resumed"))
        }
    }

    /// Whether the Job has failed or has done enough.
    private func decide(_ list: inout ConditionList, _ result: inout Reconciliation) {
        if let (reason, message) = failure(&result) {
            list.set(Self.target, "True", reason: reason, message: message)
        } else if let rule = matchedSuccessRule {
            list.set(
                Self.criteriaMet, "True", reason: "SuccessPolicy",
                message: "Matched rules at index \(rule)")
        } else if isComplete {
            list.set(
                Self.criteriaMet, "True", reason: "CompletionsReached",
                message: "Reached expected number of succeeded pods")
        }
    }

    private var isComplete: Bool {
        // One that is suspended loses its Pods now.
        guard active.isEmpty || isSuspended else { return false }
        return completions.map { totalSucceeded >= $0 } ?? (totalSucceeded > 0)
    }

    private func failure(_ result: inout Reconciliation) -> (String, String)? {
        if let failureVerdict { return ("PodFailurePolicy", failureVerdict) }
        let limit = Int(clamping: job.parseSpec()["backoffLimit"]?.integer ?? 6)
        if totalFailed > limit || restartsExceed(limit) {
            return ("BackoffLimitExceeded", "Job has reached the specified backoff limit")
        }
        if let seconds = job.parseSpec()["activeDeadlineSeconds"]?.integer, !isSuspended,
            let start = status["startTime"].time
        {
            let due = start + .seconds(seconds)
            guard due > context.wall else {
                return ("DeadlineExceeded", "Job was active longer than specified deadline")
            }
            result.requeue(after: due - context.wall)
        }
        guard limitPerIndex != nil, failedIndexes.count > 0 else { return nil }
        if let bound = job.parseSpec()["maxFailedIndexes"]?.integer, failedIndexes.count > bound {
            return (
                "MaxFailedIndexesExceeded",
                "Job has exceeded the specified maximal number of failed indexes"
            )
        }
        let done = JobIndexes(completed.runs + failedIndexes.runs)
        return done.count >= completions ?? 0 ? ("FailedIndexes", "Job has failed indexes") : nil
    }

    /// Containers that are restarted in place count, too (`restartPolicy: OnFailure`).
    private func restartsExceed(_ limit: Int) -> Bool {
        guard job.parseSpec()["template"]?["spec"]?["restartPolicy"]?.string == "OnFailure" else {
            return false
        }
        let restarts: Int64 = active.reduce(0) { $0 + ($1.record.job?.restarts ?? 0) }
        return limit == 0 ? restarts > 0 : restarts >= Int64(limit)
    }

    /// The first rule of `spec.successPolicy` that holds (KEP-3998).
    private var matchedSuccessRule: Int? {
        guard isIndexed else { return nil }
        let rules = job.parseSpec()["successPolicy"]?["rules"]?.array ?? []
        return rules.firstIndex { rule in
            let wanted = rule["succeededIndexes"]?.string.map {
                JobIndexes($0, below: completions ?? 0)
            }
            let met = wanted.map { completed.count(in: $0) } ?? completed.count
            if let count = rule["succeededCount"]?.integer { return met >= count }
            guard let wanted, wanted.count > 0 else { return false }
            return met == wanted.count
        }
    }

    /// Says that the Job is over when the last of its Pods is gone and counted.
    private mutating func conclude(
        _ list: inout ConditionList, _ result: inout Reconciliation
    ) {
        guard active.isEmpty, terminating.isEmpty, !hasUncounted else { return }
        // One that was suspended meanwhile has lost it.
        if status["startTime"] == nil, completions != 0 {
            status["startTime"] = .string(context.wall.rfc3339)
        }
        if list.holds(Self.target), let reason = list[Self.target] {
            list.set("Failed", "True", reason: reason.reason, message: reason.message)
            result.events.append(event(reason.reason, reason.message, isWarning: true))
        } else if let reason = list[Self.criteriaMet] {
            list.set("Complete", "True", reason: reason.reason, message: reason.message)
            status["completionTime"] = .string(context.wall.rfc3339)
            if let completions, totalSucceeded > completions {
                result.events.append(
                    event(
                        "TooManySucceededPods",
                        "Too many succeeded pods running after completion count reached",
                        isWarning: true))
            }
            result.events.append(event("Completed", "Job completed"))
        }
    }
}

extension JobWork {
    /// Makes Pods that are missing and deletes those that are too many.
    private func manage(_ result: inout Reconciliation) {
        let surplus = active.count - wantedActive
        let unwanted = unwanted(atLeast: surplus)
        guard unwanted.isEmpty else { return stop(unwanted, &result) }
        let waitsForEnd = job.parseSpec()["podReplacementPolicy"]?.string == "Failed"
        let missing = -surplus - (waitsForEnd ? terminating.count : 0)
        guard missing > 0 else { return }
        if limitPerIndex == nil, let pause = pause(ofIndex: nil) {
            return result.requeue(after: pause)
        }
        let limit = context.refusals > 0 ? 1 : context.configuration.burstMax
        guard isIndexed else {
            for _ in 0..<min(missing, limit) { create(nil, &result) }
            return
        }
        let busy = (active + (waitsForEnd ? terminating : [])).filter(hasNumber)
            .compactMap { pod in pod.index.map { $0...$0 } }
        let taken = JobIndexes(completed.runs + failedIndexes.runs + busy)
        // A number that waits keeps its place.
        for index in taken.missing(below: completions ?? 0, atMost: min(missing, limit)) {
            if limitPerIndex != nil, let pause = pause(ofIndex: index) {
                result.requeue(after: pause)
                continue
            }
            create(index, &result)
        }
    }

    /// The Pods to give up; of an Indexed Job first those that have no number of their own
    /// (`activePodsForRemoval`).
    private func unwanted(atLeast surplus: Int) -> [JobPod] {
        let isTidy =
            !isIndexed || Set(active.filter(hasNumber).map(\.index)).count == active.count
        guard surplus > 0 || !isTidy else { return [] }
        let pods = Dictionary(active.map { ($0.record.uid, $0) }) { first, _ in first }
        let records = active.map(\.record)
        let ranked = PodRanking(records, among: records, in: state).sorted
            .compactMap { pods[$0.uid] }
        guard !isTidy else { return Array(ranked.prefix(surplus)) }
        var taken: Set<Int?> = []
        var (useless, useful): ([JobPod], [JobPod]) = ([], [])
        for pod in ranked.reversed() {
            if hasNumber(pod), taken.insert(pod.index).inserted {
                useful.append(pod)
            } else {
                useless.append(pod)
            }
        }
        return useless + useful.suffix(max(0, surplus - useless.count))
    }

    private var wantedActive: Int {
        guard let completions else {
            // Who runs when the first one succeeds may end its work.
            return totalSucceeded > 0 ? active.count : parallelism
        }
        let done = totalSucceeded + (limitPerIndex == nil ? 0 : failedIndexes.count)
        return min(max(0, completions - done), parallelism)
    }

    /// How long the next Pod waits for the failures since the last success: 10 s, 20 s … 10 min.
    private func pause(ofIndex index: Int?) -> Span? {
        // Successes can only shorten a pause, so they are looked up only if there is one.
        guard pause(after: pods, ofIndex: index) != nil else { return nil }
        let all: [PodRecord] = state.pods(controlledBy: job.uid)
        return pause(after: all.map(JobPod.init), ofIndex: index)
    }

    private func pause(after pods: [JobPod], ofIndex index: Int?) -> Span? {
        let ended = pods.filter { $0.record.isFinished && (index == nil || $0.index == index) }
            .map { (end: $0.end(context.wall), hasFailed: $0.record.hasFailed) }
            .sorted { $0.end > $1.end }
        let failures = ended.prefix { $0.hasFailed }
        guard let last = failures.first else { return nil }
        let seconds = min(600, 10 << Int64(min(6, failures.count - 1)))
        let due = last.end + .seconds(Int64(seconds))
        return due > context.wall ? due - context.wall : nil
    }

    private func stop(
        _ pods: [JobPod], isFailure: Bool = false, _ result: inout Reconciliation
    ) {
        for pod in pods {
            let record = pod.record
            // One that is stopped did not fail, so nobody counts it; unless the Job did.
            if pod.isTracked, !isFailure {
                JobController.release(record.key, uid: record.uid, "it is stopped", &result)
            }
            result.propose(
                .delete(record.key, uid: record.uid), why: "the Job does not want it now",
                event: event("SuccessfulDelete", "Deleted pod: \(record.key.name)"))
        }
    }

    private func create(_ index: Int?, _ result: inout Reconciliation) {
        var pod = PodTemplate.pod(of: job)
        let finalizers = pod["metadata"]?["finalizers"]?.array ?? []
        pod[path: ["metadata", "finalizers"]] = .array(
            finalizers + [.string(JobController.finalizer)])
        // By it the Pods are found when the Job is gone.
        pod[path: ["metadata", "labels", JobController.nameLabel]] = .string(job.key.name)
        if let index { number(&pod, index) }
        result.propose(
            .create(.pods, pod), why: "the Job wants more Pods",
            event: event("SuccessfulCreate", "Created pod: ", .name),
            failureEvent: event("FailedCreate", "Error creating: ", .refusal))
    }

    private func number(_ pod: inout JSON, _ index: Int) {
        let text = String(index)
        let ending = "-\(index)-"
        let name = job.key.name.prefix(Self.generateNameMax - ending.count)
        pod[path: ["metadata", "generateName"]] = .string("\(name)\(ending)")
        pod[path: ["metadata", "labels", JobPod.indexKey]] = .string(text)
        pod[path: ["metadata", "annotations", JobPod.indexKey]] = .string(text)
        if limitPerIndex != nil {
            let (count, ignored) = failures(of: index)
            pod[path: ["metadata", "annotations", JobPod.failuresKey]] = .string(String(count))
            if ignored > 0 {
                pod[path: ["metadata", "annotations", JobPod.ignoredKey]] = .string(String(ignored))
            }
        }
        pod[path: ["spec", "hostname"]] = .string("\(job.key.name)-\(index)")
        let variable: JSON = [
            "name": "JOB_COMPLETION_INDEX",
            "valueFrom": [
                "fieldRef": ["fieldPath": .string("metadata.labels['\(JobPod.indexKey)']")]
            ],
        ]
        for list in ["initContainers", "containers"] {
            guard let containers = pod["spec"]?[list]?.array else { continue }
            pod[path: ["spec", list]] = .array(
                containers.map { container in
                    var container = container
                    let env = container["env"]?.array ?? []
                    if !env.contains(where: { $0["name"]?.string == "JOB_COMPLETION_INDEX" }) {
                        container["env"] = .array(env + [variable])
                    }
                    return container
                })
        }
    }
}
