import Base
import JSON
import Objects

/// A Pod of a Job, and which of the Job's numbers it is for.
struct JobPod {
    static let indexKey = "batch.kubernetes.io/job-completion-index"
    static let failuresKey = "batch.kubernetes.io/job-index-failure-count"
    static let ignoredKey = "batch.kubernetes.io/job-index-ignored-failure-count"

    let record: PodRecord
    let isTracked: Bool
    let index: Int?
    /// How many Pods of this number failed before.
    let earlierFailures: Int
    /// And how many more whose failure counts for nothing.
    let ignoredFailures: Int

    init(_ record: PodRecord, finalizers: [String]) {
        self.record = record
        isTracked = finalizers.contains(JobController.finalizer)
        let annotations = record.pod.metadata.annotations
        // Anybody may write them, so their sums must not overflow.
        func number(_ name: String) -> Int? {
            annotations[name].flatMap { UInt32($0) }.map { Int($0) }
        }
        index = number(Self.indexKey)
        earlierFailures = number(Self.failuresKey) ?? 0
        ignoredFailures = number(Self.ignoredKey) ?? 0
    }

    var phase: String { record.pod.phase }
    /// How many Pods of its number were there before it and failed.
    var attempt: Int { earlierFailures + ignoredFailures }

    /// When it ended, as far as its containers tell.
    func end(_ fallback: WallTime) -> WallTime {
        let statuses = record.pod.status["containerStatuses"]?.array ?? []
        let ends = statuses.compactMap { $0["state"]?["terminated"]?["finishedAt"].time }
        return ends.max() ?? (record.createdAt.seconds > 0 ? record.createdAt : fallback)
    }
}
