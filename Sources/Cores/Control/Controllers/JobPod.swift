import Base
import JSON
import Objects

/// A Pod of a Job, and which of the Job's numbers it is for.
struct JobPod {
    static let indexKey = "batch.kubernetes.io/job-completion-index"
    static let failuresKey = "batch.kubernetes.io/job-index-failure-count"
    static let ignoredKey = "batch.kubernetes.io/job-index-ignored-failure-count"

    /// What only Jobs read of a Pod. It is a class, so that other Pods keep no room for it.
    final class Fields: Sendable {
        let index: Int?
        let earlierFailures: Int
        let ignoredFailures: Int
        /// When the last of its containers ended.
        let finishedAt: WallTime?
        let restarts: Int64

        init(_ pod: Pod) {
            let annotations: [String: String] = pod.metadata.annotations
            // Anybody may write them, so their sums must not overflow.
            func number(_ name: String) -> Int? {
                annotations[name].flatMap { UInt32($0) }.map { Int($0) }
            }
            index = number(JobPod.indexKey)
            earlierFailures = number(JobPod.failuresKey) ?? 0
            ignoredFailures = number(JobPod.ignoredKey) ?? 0
            let statuses: [JSON] = pod.status["containerStatuses"]?.array ?? []
            finishedAt = statuses.compactMap { $0["state"]?["terminated"]?["finishedAt"].time }
                .max()
            restarts = (statuses + (pod.status["initContainerStatuses"]?.array ?? [])).reduce(0) {
                $0 + Int64(Int32(clamping: $1["restartCount"]?.integer ?? 0))
            }
        }
    }

    let record: PodRecord

    init(_ record: PodRecord) { self.record = record }

    var isTracked: Bool { record.finalizers.contains(JobController.finalizer) }
    var hasSucceeded: Bool { record.isFinished && !record.hasFailed }
    var index: Int? { record.job?.index }
    /// How many Pods of this number failed before.
    var earlierFailures: Int { record.job?.earlierFailures ?? 0 }
    /// And how many more whose failure counts for nothing.
    var ignoredFailures: Int { record.job?.ignoredFailures ?? 0 }
    /// How many Pods of its number were there before it and failed.
    var attempt: Int { earlierFailures + ignoredFailures }

    /// When it ended, as far as its containers tell.
    func end(_ fallback: WallTime) -> WallTime {
        record.job?.finishedAt ?? (record.createdAt.seconds > 0 ? record.createdAt : fallback)
    }
}
