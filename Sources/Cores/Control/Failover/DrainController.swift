import Base
import JSON
package import Objects

/// Keeps the condition ``Pod/awaitsReplacementCondition``, so that a drain does not leave a Service
/// without endpoints. The kubelet bounds the wait.
package enum DrainController: Controller {
    /// Only the Pod's siblings wake the controller; this finds changes of Services and owners.
    private static let recheckPeriod: Span = .seconds(1)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .pods, !state.failover.evicted.isEmpty,
            let owner = change.record?.controller?.uid
        else { return [] }
        return state.failover.evicted.filter { state.pod($0)?.controllerUID == owner }.sorted()
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let pod = state.pod(key), state.failover.evicted.contains(key)
        else { return .nothing }
        let isNeeded: Bool =
            state.mayAwaitReplacement(pod)
            && state.services(selecting: pod).contains { !hasReadyPod($0, in: state) }
        var result: Reconciliation = Reconciliation()
        if isNeeded { result.requeue(after: recheckPeriod) }
        guard isNeeded != pod.parse().awaitsReplacement else { return result }
        let message: String =
            isNeeded
            ? "The Pod serves until its replacement is Ready: a Service has no other endpoint."
            : "The Pod no longer waits for a replacement."
        var condition: Condition = Condition(
            type: Pod.awaitsReplacementCondition, status: isNeeded ? "True" : "False",
            reason: isNeeded ? "LastEndpoint" : "WaitEnded", message: message)
        condition.json["lastTransitionTime"] = .string(context.wall.rfc3339)
        result.propose(
            .patchStatus(key, uid: pod.uid, ["conditions": [condition.json]]),
            why: "its Services' other endpoints have changed")
        return result
    }

    private static func hasReadyPod(_ service: ObjectKey, in state: ClusterState) -> Bool {
        state.pods(behind: service).contains {
            $0.isReady && state.isActive($0) && !state.isMachineLost($0.nodeName ?? "")
        }
    }
}

extension ClusterState {
    /// Whether the Pod was evicted, still serves, and can expect a replacement to start beside it.
    func mayAwaitReplacement(_ pod: PodRecord) -> Bool {
        guard failover.evicted.contains(pod.key), !isMachineLost(pod.nodeName ?? ""),
            FailoverClass(of: pod, in: self).policy == .replace, let owner = owner(of: pod),
            !owner.isBeingDeleted, owner.parseSpec()["replicas"]?.integer != 0
        else { return false }
        let successors: [PodRecord] = pods(controlledBy: owner.uid).filter(isActive)
        return successors.isEmpty
            || successors.contains { $0.parse().condition("PodScheduled")?.status != "False" }
    }
}
