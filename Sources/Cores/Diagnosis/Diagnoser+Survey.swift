import JSON
import Objects
import Store
import StoreViews

/// A workload that is not healthy.
package struct Ailment: Sendable, Codable {
    package let namespace: String
    package let object: String
    /// It should serve, and has no Pod that does.
    package let isDown: Bool
    package var finding: Finding
}

extension Diagnoser {
    /// The workloads whose status or Pods show trouble, and how many more may have some. Those that
    /// are starting, suspended or scaled to zero are as they should be.
    ///
    /// - Parameter namespace: empty for all.
    package mutating func survey(_ namespace: String, limit: Int) -> (all: [Ailment], more: Int) {
        // By whether they are down.
        var suspects: [ObjectKey: Bool] = [:]
        let signs: [String] = ["\"status\":\"False\"", "\"phase\":\"Pending\"", "{\"terminated\":"]
        try? evidence.forEach(.pods, in: namespace, mentioning: signs) { [self] json in
            let pod: Pod = Pod(json)
            guard !pod.isFinished, !pod.isBeingDeleted, !isSound(pod) else { return }
            suspects[evidence.workload(of: pod)] = false
        }
        try? evidence.forEach(.jobs, in: namespace) { json in
            let job: Workload = Workload(.jobs, json)
            guard job.condition("Complete") == nil, job.readyCount == 0 else { return }
            let owner: OwnerReference? = job.metadata.controller
            let isScheduled: Bool = owner?.kind == Resource.cronJobs.kind
            let cronJob: ObjectKey =
                ObjectKey(.cronJobs, namespace: job.key.namespace, name: owner?.name ?? "")
            suspects[isScheduled ? cronJob : job.key] = false
        }
        try? evidence.forEach(.cronJobs, in: namespace) { json in
            let cronJob: Workload = Workload(.cronJobs, json)
            if cronJob.unsuccessfulRun != nil { suspects[cronJob.key] = false }
        }
        for resource in [Resource.deployments, .statefulSets, .daemonSets] {
            try? evidence.forEach(resource, in: namespace) { json in
                let workload: Workload = Workload(resource, json)
                guard workload.metadata.deletionTimestamp == nil,
                    workload.readyCount < workload.wantedCount
                        || workload.condition("ReplicaFailure") != nil
                else { return }
                suspects[workload.key] = workload.readyCount == 0
            }
        }
        var queue: ArraySlice<(key: ObjectKey, value: Bool)> =
            suspects.sorted { ($0.value ? 0 : 1, $0.key) < ($1.value ? 0 : 1, $1.key) }
            .prefix(4 * limit)
        var (ailments, left): ([Ailment], Int) = ([], suspects.count)
        while ailments.count < limit, let (key, isDown) = queue.popFirst() {
            left -= 1
            let finding: Finding = examine(key)
            guard finding.rank > 1, finding.cause != .noPods, evidence.snapshot[key] != nil
            else { continue }
            // The node's own alert stands for all of its DaemonSets.
            if key.resource == .daemonSets, finding.cause == .nodeDown { continue }
            // A crash loop is Ready now and then.
            let hasNone: Bool = censuses["\(key.namespace) \(key.title)"]?.readyCount == 0
            ailments.append(
                Ailment(
                    namespace: key.namespace, object: key.title,
                    isDown: isDown || (hasNone && key.resource.group == "apps"), finding: finding))
        }
        return (ailments, left)
    }
}
