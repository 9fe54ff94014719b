import JSON

extension Pod {
    /// The condition by which the leader asks a kubelet to let an evicted Pod serve on.
    package static let awaitsReplacementCondition: String = "podmesh.io/AwaitsReplacement"

    package var awaitsReplacement: Bool {
        condition(Self.awaitsReplacementCondition)?.isTrue ?? false
    }

    /// The kubelet gives it to a StatefulSet's Pod that has yet to become Ready.
    package static let neverReadyCondition: String = "podmesh.io/NeverReady"

    package var wasNeverReady: Bool { condition(Self.neverReadyCondition)?.isTrue ?? false }

    /// Whether it is being deleted through the Eviction API, as by `kubectl drain`.
    package var isEvictedByAPI: Bool {
        isBeingDeleted && condition("DisruptionTarget")?.reason == "EvictionByEvictionAPI"
    }

    /// Whether its kubelet has said that nothing of it runs or will run again. The phase alone does
    /// not say so: controllers also fail the Pods of a node that they cannot reach.
    package var isReportedStopped: Bool {
        guard isFinished, condition("PodReadyToStartContainers")?.status == "False",
            let ready = condition("ContainersReady"),
            ready.reason == "PodFailed" || ready.reason == "PodCompleted"
        else { return false }
        let lists: [JSON?] = [
            status["initContainerStatuses"], status["containerStatuses"],
            status["ephemeralContainerStatuses"],
        ]
        return lists.flatMap { $0?.array ?? [] }.allSatisfy { $0["state"]?["running"] == nil }
    }
}
