import Base
import JSON
import Objects

/// One look at a Job: its Pods counted, and what follows.
struct JobWork {
    let job: ObjectRecord
    let state: ClusterState
    let context: ControlContext
    /// Those that have succeeded and are counted may be missing.
    let pods: [JobPod]
    let completions: Int?
    let parallelism: Int
    let isIndexed: Bool
    /// Pods of the Job's numbers fail for themselves.
    let limitPerIndex: Int?
    /// It is on record that the Job fails: its Pods are stopped, and each of them counts as failed.
    let isFailing: Bool
    var status: JSON

    var succeeded = 0
    var failed = 0
    var completed: JobIndexes
    var failedIndexes: JobIndexes
    /// UIDs of Pods that have ended, until their finalizer is off.
    private var endedWell: [String] = []
    private var endedBadly: [String] = []
    /// Why the failure of a Pod ends the Job.
    private var verdict: String?
    /// Pods that are counted, or need not be: their finalizer may go.
    private var counted: [JobPod] = []

    init(
        _ job: ObjectRecord, _ pods: [PodRecord], in state: ClusterState,
        _ context: ControlContext
    ) {
        self.job = job
        self.state = state
        self.context = context
        self.pods = pods.map(JobPod.init)
        let spec = job.parseSpec()
        completions = spec["completions"]?.integer.map { Int(clamping: max(0, $0)) }
        parallelism = Int(clamping: max(0, spec["parallelism"]?.integer ?? 1))
        isIndexed = spec["completionMode"]?.string == "Indexed"
        limitPerIndex = spec["backoffLimitPerIndex"]?.integer.map { Int(clamping: $0) }
        isFailing = job.trueCondition("FailureTarget") != nil
        status = job.parseStatus()
        let bound = completions ?? 0
        completed = JobIndexes(status["completedIndexes"]?.string ?? "", below: bound)
        failedIndexes = JobIndexes(status["failedIndexes"]?.string ?? "", below: bound)
        tally()
    }

    var isSuspended: Bool { job.parseSpec()["suspend"]?.bool ?? false }
    private var waitsForEnd: Bool {
        job.parseSpec()["podReplacementPolicy"]?.string == "Failed"
    }

    var isOver: Bool { job.trueCondition("Complete") != nil || job.trueCondition("Failed") != nil }

    var active: [JobPod] { pods.filter { state.isActive($0.record) } }
    var terminating: [JobPod] {
        pods.filter { state.isDeparting($0.record) && !$0.record.isFinished }
    }

    private func hasFailed(_ pod: JobPod) -> Bool {
        guard !pod.record.isFinished else { return pod.record.hasFailed }
        return isFailing || (!waitsForEnd && pod.record.isBeingDeleted)
    }

    /// Whether an Indexed Job has a use for the Pod.
    func hasNumber(_ pod: JobPod) -> Bool { pod.index.map { $0 < completions ?? 0 } ?? false }

    /// Counts the Pods that have ended.
    private mutating func tally() {
        let byUID = Dictionary(pods.map { ($0.record.uid, $0) }) { first, _ in first }
        let uncounted = status["uncountedTerminatedPods"]
        succeeded = Int(clamping: status["succeeded"]?.integer ?? 0)
        failed = Int(clamping: status["failed"]?.integer ?? 0)
        let known = Set(uncounted?["succeeded"].strings ?? [])
        let knownBad = Set(uncounted?["failed"].strings ?? [])
        // A Pod of the status becomes a number when its finalizer is off, and may lose it now.
        for uid in uncounted?["succeeded"].strings ?? [] {
            if noteTracked(byUID[uid]) { endedWell.append(uid) } else { succeeded += 1 }
        }
        for uid in uncounted?["failed"].strings ?? [] {
            if noteTracked(byUID[uid]) { endedBadly.append(uid) } else { failed += 1 }
        }
        let policy = JobFailurePolicy(job)
        for pod in pods where pod.isTracked {
            let uid = pod.record.uid
            guard !known.contains(uid), !knownBad.contains(uid) else { continue }
            if pod.hasSucceeded {
                countSuccess(of: pod)
            } else if hasFailed(pod) {
                countFailure(of: pod, policy)
            }
        }
        if isIndexed { succeeded = completed.count }
    }

    private mutating func noteTracked(_ pod: JobPod?) -> Bool {
        guard let pod, pod.isTracked else { return false }
        counted.append(pod)
        return true
    }

    private mutating func countSuccess(of pod: JobPod) {
        guard isIndexed else { return endedWell.append(pod.record.uid) }
        guard let index = pod.index, index < completions ?? 0 else { return counted.append(pod) }
        if completed.contains(index) { counted.append(pod) }
        completed.insert(index)
    }

    private mutating func countFailure(of pod: JobPod, _ policy: JobFailurePolicy) {
        guard !isIndexed || hasNumber(pod) else { return counted.append(pod) }
        let judged: JobFailurePolicy.Verdict =
            pod.record.hasFailed ? policy.judge(pod.record) : .count
        if case .failJob(let why) = judged, verdict == nil { verdict = why }
        guard judged != .ignore else { return counted.append(pod) }
        endedBadly.append(pod.record.uid)
        // The number of a Pod that was stopped with the Job has not failed.
        guard let limitPerIndex, let index = pod.index, !isFailing || pod.record.hasFailed
        else { return }
        if judged == .failIndex || pod.earlierFailures >= limitPerIndex {
            failedIndexes.insert(index)
        }
    }

    /// How many Pods of a number have failed so far, and how many of them to no account
    /// (`getNewIndexFailureCounts`).
    func failures(of index: Int) -> (counted: Int, ignored: Int) {
        let last = pods.filter { $0.index == index && hasFailed($0) }
            .max { $0.attempt < $1.attempt }
        guard let last else { return (0, 0) }
        let isIgnored = JobFailurePolicy(job).judge(last.record) == .ignore
        return (
            last.earlierFailures + (isIgnored ? 0 : 1), last.ignoredFailures + (isIgnored ? 1 : 0)
        )
    }

    var totalSucceeded: Int { succeeded + endedWell.count }
    var totalFailed: Int { failed + endedBadly.count }
    var hasUncounted: Bool {
        !endedWell.isEmpty || !endedBadly.isEmpty
            || pods.contains { $0.isTracked && ($0.hasSucceeded || hasFailed($0)) }
    }
    var failureVerdict: String? { verdict }

    /// Takes the finalizer off all Pods: nobody will count them any more.
    func releaseAll(_ result: inout Reconciliation) {
        for pod in pods where pod.isTracked {
            JobController.release(
                pod.record.key, uid: pod.record.uid, "its Job is over", &result)
        }
    }

    func releaseCounted(_ result: inout Reconciliation) {
        let kept = lastFailures
        for pod in counted where !kept.contains(pod.record.uid) {
            JobController.release(pod.record.key, uid: pod.record.uid, "it is counted", &result)
        }
    }

    /// The Pods by which the successors of their numbers will know how many have failed. They stay
    /// until those are there, though somebody deletes them (`getPodsWithDelayedDeletionPerIndex`).
    private var lastFailures: Set<String> {
        guard limitPerIndex != nil, !isFailing, job.trueCondition("SuccessCriteriaMet") == nil
        else { return [] }
        let busy = Set(active.compactMap(\.index))
        var last: [Int: JobPod] = [:]
        for pod in counted where hasNumber(pod) && hasFailed(pod) {
            guard let index = pod.index, !busy.contains(index), !completed.contains(index),
                !failedIndexes.contains(index),
                last[index].map({ $0.attempt < pod.attempt }) ?? true
            else { continue }
            last[index] = pod
        }
        return Set(last.values.map(\.record.uid))
    }

    /// Writes the numbers, and what else has become of the status.
    mutating func writeStatus(_ result: inout Reconciliation) {
        func store(_ name: String, _ count: Int, keepsZero: Bool = false) {
            status[name] = count == 0 && !keepsZero ? JSON?.none : .integer(Int64(count))
        }
        store("active", active.count)
        store("ready", active.count(where: \.record.isReady), keepsZero: true)
        store("terminating", terminating.count, keepsZero: true)
        store("succeeded", succeeded)
        store("failed", failed)
        if isIndexed {
            status["completedIndexes"] =
                completed.count == 0 ? JSON?.none : .string(completed.text)
        }
        if limitPerIndex != nil { status["failedIndexes"] = .string(failedIndexes.text) }
        var uncounted: JSON = .object([:])
        if !endedWell.isEmpty { uncounted["succeeded"] = .array(endedWell.map { .string($0) }) }
        if !endedBadly.isEmpty { uncounted["failed"] = .array(endedBadly.map { .string($0) }) }
        status["uncountedTerminatedPods"] = uncounted
        result.proposeStatus(status, of: job, why: "its counts changed")
    }

    func event(
        _ reason: String, _ message: String, _ ending: EventDraft.Ending = .none,
        isWarning: Bool = false
    ) -> EventDraft {
        EventDraft(
            about: job.key, uid: job.uid, isWarning: isWarning, reason: reason, message: message,
            ending: ending, component: JobController.component)
    }
}
