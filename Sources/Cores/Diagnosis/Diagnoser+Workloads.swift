import Base
import JSON
import Objects

/// What matters of many Pods, in little memory.
struct PodCensus: Sendable {
    private static let keptMax: Int = 8

    var activeCount: Int = 0
    var readyCount: Int = 0
    /// A sound Pod of each workload.
    var samples: [Pod] = []
    /// Some of those that should run and do not, are being deleted, or have failed; newest first.
    var troubled: [Pod] = []
    var leaving: [Pod] = []
    var failed: [Pod] = []

    mutating func add(_ pod: Pod, isSound: Bool) {
        if pod.phase == "Succeeded" { return }
        if pod.isFinished { return Self.keep(pod, in: &failed) }
        if pod.isBeingDeleted { return Self.keep(pod, in: &leaving) }
        activeCount += 1
        guard isSound else { return Self.keep(pod, in: &troubled) }
        readyCount += 1
        guard samples.count < Self.keptMax, case let owner = pod.metadata.controller?.uid,
            owner == nil || !samples.contains(where: { $0.metadata.controller?.uid == owner })
        else { return }
        samples.append(pod)
    }

    /// The newest show a rollout's trouble, and the oldest have had the time to show any.
    private static func keep(_ pod: Pod, in pods: inout [Pod]) {
        let (time, middle): (WallTime, Int) = (pod.createdAt, keptMax / 2)
        if pods.count == keptMax, time <= pods[middle - 1].createdAt, time >= pods[middle].createdAt
        {
            return
        }
        pods.insert(pod, at: pods.firstIndex { $0.createdAt < time } ?? pods.count)
        if pods.count > keptMax { pods.remove(at: middle) }
    }
}

extension Diagnoser {
    /// - Parameter name: stands for this choice of Pods.
    mutating func census(
        _ name: String, in namespace: String, mentioning part: String, where isMeant: (Pod) -> Bool
    ) throws(Hidden) -> PodCensus {
        if let known = censuses["\(namespace) \(name)"] { return known }
        var census: PodCensus = PodCensus()
        try evidence.forEach(.pods, in: namespace, mentioning: [part]) { [self] json in
            let pod: Pod = Pod(json)
            if isMeant(pod) { census.add(pod, isSound: isSound(pod)) }
        }
        censuses["\(namespace) \(name)"] = census
        return census
    }

    private mutating func census(of workload: Workload) throws(Hidden) -> PodCensus {
        let key: ObjectKey = workload.key
        // A Deployment's Pods know only its name.
        let isDirect: Bool = key.resource != .deployments
        let part: String = isDirect ? workload.metadata.uid : "\"name\":\"\(key.name)-"
        return try census(key.title, in: key.namespace, mentioning: part) {
            isDirect ? $0.metadata.controller?.uid == part : $0.workloads.contains(key)
        }
    }

    mutating func examine(_ workload: Workload) throws(Hidden) -> Finding {
        let (key, wanted): (ObjectKey, Int) = (workload.key, workload.wantedCount)
        if wanted == 0, !workload.isUnseen {
            return key.resource == .daemonSets
                ? Finding(
                    .noPods, key, "fits no node",
                    fix: "correct its nodeSelector, affinity or tolerations")
                : Finding(
                    .noPods, key, "is scaled to zero",
                    fix: "run \(key.command("scale --replicas 1"))")
        }
        let pods: PodCensus = try census(of: workload)
        let summary: String = "\(min(pods.readyCount, wanted)) of \(wanted.counted("Pod")) healthy"
        // A lost node's Pods stay for a while beside their replacements. A DaemonSet has none.
        let isReplaced: Bool = pods.readyCount >= wanted && key.resource != .daemonSets
        let trouble: Finding? = pods.troubled.map { examine($0) }
            .filter { $0.cause != .nodeDown || !isReplaced }.clearest
        if let trouble, trouble.rank > 1 { return trouble.under(key, summary) }
        if let failure = workload.condition("ReplicaFailure") {
            return Self.rejection(of: key, failure.message)
        }
        guard pods.readyCount < wanted else { return Finding(healthy: key, summary) }
        if pods.activeCount < wanted, let finding = explainLack(of: workload, pods, summary) {
            return finding
        }
        return trouble?.under(key, summary)
            ?? Finding(starting: key, summary, isRecent: evidence.isRecent(workload.createdAt))
    }

    /// Why it has fewer Pods than it should.
    private func explainLack(of workload: Workload, _ pods: PodCensus, _ summary: String)
        -> Finding?
    {
        let key: ObjectKey = workload.key
        let event: Event? = evidence.events(ofUID: workload.metadata.uid, in: key.namespace).first
        if let event, event.reason == "FailedCreate" {
            return Self.rejection(of: key, event.message)
        }
        if workload.isPaused {
            return Finding(.noPods, key, "is paused", fix: "run \(key.command("rollout resume"))")
        }
        return (pods.leaving + pods.failed).map { examine($0) }.clearest?.under(key, summary)
    }

    private static func rejection(of key: ObjectKey, _ reason: String) -> Finding {
        let message: String = "cannot create Pods: \(reason)"
        return reason.namesSomethingMissing && !reason.containsBytes("webhook")
            ? Finding(.notFound, key, message, fix: "create it, or correct the name")
            : Finding(
                .rejected, key, message, fix: "change its template, or the rule that is named")
    }

    // MARK: Jobs

    mutating func examine(job: Workload) throws(Hidden) -> Finding {
        let key: ObjectKey = job.key
        if job.condition("Complete") != nil { return Finding(healthy: key, "has completed") }
        let pods: PodCensus = try census(of: job)
        let last: Finding? = pods.failed.first.map { examine($0) }
        if let failure = job.condition("Failed") ?? job.condition("FailureTarget") {
            let message: String = "has failed: \(failure.message)"
            if let last, failure.reason != "DeadlineExceeded" { return last.under(key, message) }
            // Its Pods are gone, and how they ended is not known.
            let more: String = failure.reason == "DeadlineExceeded" ? ", or raise its deadline" : ""
            return Finding(
                .unknown, key, message, fix: "read \"podmesh logs \(key.arguments)\"\(more)"
            )
            .with(Finding.Witness(namespace: key.namespace, workload: key.workloadName))
        }
        if job.isPaused { return Self.suspension(of: key) }
        let trouble: Finding? = pods.troubled.map { examine($0) }.clearest
        if let trouble, trouble.rank > 1 { return trouble.under(key, "does not get on") }
        if pods.readyCount > 0 { return Finding(healthy: key, "is running") }
        if pods.activeCount == 0, let finding = explainLack(of: job, pods, "is retried") {
            return finding
        }
        return trouble?.under(key, "is starting")
            ?? Finding(
                starting: key, "has no running Pod", isRecent: evidence.isRecent(job.createdAt))
    }

    mutating func examine(cronJob: Workload) throws(Hidden) -> Finding {
        let key: ObjectKey = cronJob.key
        if cronJob.isPaused { return Self.suspension(of: key) }
        let event: Event? = evidence.events(ofUID: cronJob.metadata.uid, in: key.namespace).first
        if let event, event.reason == "FailedCreate" {
            return Self.rejection(of: key, event.message)
        }
        // A Job that has only begun says nothing yet about the one before it.
        var running: Finding?
        for job in try evidence.jobs(of: cronJob).prefix(4) {
            let finding: Finding = try examine(job: job)
            let isOver: Bool = job.condition("Complete") != nil || job.condition("Failed") != nil
            if finding.rank > 1 || (isOver && cronJob.unsuccessfulRun == nil) {
                return finding.under(key, "its last run")
            }
            if isOver { break }
            running = running ?? finding
        }
        // A TTL or the history limit has removed the Job.
        if let time = cronJob.unsuccessfulRun {
            return Finding(
                .unknown, key, "its run of \(time.rfc3339) has not succeeded, and that Job is gone",
                fix: "read \"podmesh logs \(key.arguments)\""
            ).with(Finding.Witness(namespace: key.namespace, workload: key.workloadName))
        }
        return running?.under(key, "its current run") ?? Finding(healthy: key, "no run has failed")
    }

    private static func suspension(of key: ObjectKey) -> Finding {
        Finding(.noPods, key, "is suspended", fix: "set its spec.suspend to false")
    }
}
