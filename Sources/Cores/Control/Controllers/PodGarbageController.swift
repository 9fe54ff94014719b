import Base
import JSON
package import Objects

/// Collects Pods that nothing else will end (`pod-garbage-collector`): Pods of Nodes that do not
/// exist, Pods being deleted that never had a Node, and the oldest of too many Pods that ended.
/// No kubelet will say how the first two ended, so it is said here that they failed.
package enum PodGarbageController: Controller {
    /// Stands for all Pods that have ended.
    static let terminated = ObjectKey(.pods, namespace: "", name: "")

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .nodes where change.new == nil || change.old == nil: return [change.key]
        case .pods:
            guard let pod = state.pod(change.key) else { return [] }
            let ended = pod.isFinished && !pod.isBeingDeleted ? [terminated] : []
            guard let name = state.node(of: pod) else {
                return pod.isBeingDeleted ? [change.key] : ended
            }
            return ended + (state.node(named: name) == nil ? [.node(name)] : [])
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        if key == terminated { return collectTerminated(in: state, context) }
        var result = Reconciliation()
        if key.resource == .pods {
            guard let pod = state.pod(key), pod.isBeingDeleted, state.node(of: pod) == nil,
                !state.isDeletionUnderWay(uid: pod.uid)
            else { return .nothing }
            fail(pod, .object([:]), in: state, &result)
            result.propose(
                .delete(key, uid: pod.uid, gracePeriodSeconds: 0),
                why: "it is being deleted and never ran")
            return result
        }
        guard state.node(named: key.name) == nil else { return .nothing }
        for pod in state.pods(onNode: key.name) where !state.isDeletionUnderWay(uid: pod.uid) {
            let delay = context.configuration.orphanedPodDelay
            let age = context.wall - pod.createdAt
            // A Pod of the future was made before the clock was set back.
            guard age >= delay || age < .zero - delay else {
                result.requeue(after: delay - age)
                continue
            }
            guard result.proposals.count < context.configuration.burstMax else {
                result.requeue(after: .zero)
                break
            }
            collect(pod, in: state, context, &result)
        }
        return result
    }

    /// A machine may go on although its Node is gone. Fenced Pods wait until it has ended them: in
    /// good order if it is there, by itself if not.
    private static func collect(
        _ pod: PodRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        var grace: Int64? = 0
        let isNodeAlive = pod.nodeName.map(state.isMachineAlive) ?? false
        let failover: FailoverClass = FailoverClass(of: pod, in: state)
        if !failover.isFenced, !isNodeAlive, !pod.isFinished, !failover.exclusiveVolumes.isEmpty {
            let message: String =
                "Node \(pod.nodeName ?? "") was deleted, but this Pod is not fenced and may still "
                + "write to its volumes, so they stay attached. Once the machine is off, run "
                + "\"kubectl delete pod --force --namespace \(pod.key.namespace) \(pod.key.name)\""
            return result.events.append(
                EventDraft(
                    about: pod.key, uid: pod.uid, isWarning: true, reason: "VolumeNotDetached",
                    message: message, component: "pod-garbage-collector"))
        }
        if failover.isFenced || (isNodeAlive && failover.mustStopBeforeRemoval) {
            let wait = state.fenceTime(of: pod, context)
            if let wait, wait > .zero { return result.requeue(after: wait) }
            if wait == nil {
                guard !pod.isBeingDeleted else { return }
                grace = nil
            }
        }
        if grace != nil {
            let target: JSON = [
                "type": "DisruptionTarget", "status": "True", "reason": "DeletionByPodGC",
                "message": "PodGC: node no longer exists",
                "lastTransitionTime": .string(context.wall.rfc3339),
            ]
            fail(pod, ["conditions": [target]], in: state, &result)
        }
        result.propose(
            .delete(pod.key, uid: pod.uid, gracePeriodSeconds: grace),
            why: "its Node no longer exists")
    }

    /// Says that a Pod failed, if it has not ended and somebody will read it.
    private static func fail(
        _ pod: PodRecord, _ status: JSON, in state: ClusterState, _ result: inout Reconciliation
    ) {
        guard !pod.isFinished, state.isHeld(pod) else { return }
        var status = status
        status["phase"] = "Failed"
        result.propose(
            .patchStatus(pod.key, uid: pod.uid, status), why: "nobody will tell how it ended")
    }

    private static func collectTerminated(
        in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let limit = context.configuration.terminatedPodsMax
        var result = Reconciliation()
        guard limit > 0, case let surplus = state.endedPods.count - limit, surplus > 0
        else { return result }
        for pod in state.endedPods.prefix(surplus).lazy.map(\.pod)
        where !state.isDeletionUnderWay(uid: pod.uid) {
            guard result.proposals.count < context.configuration.burstMax else {
                result.requeue(after: .zero)
                break
            }
            result.propose(
                .delete(pod.key, uid: pod.uid, gracePeriodSeconds: 0),
                why: "more Pods have ended than are kept")
        }
        return result
    }
}

/// Evicted Pods go first, then the oldest (`byEvictionAndCreationTimestamp`).
struct EndedPod: Comparable, Sendable {
    let pod: PodRecord

    /// Nil for a Pod that has not ended, or is being deleted.
    init?(_ pod: PodRecord) {
        guard pod.isFinished, !pod.isBeingDeleted else { return nil }
        self.pod = pod
    }

    private var rank: (Int, WallTime, ObjectKey) { (pod.isEvicted ? 0 : 1, pod.createdAt, pod.key) }

    static func < (left: EndedPod, right: EndedPod) -> Bool { left.rank < right.rank }

    static func == (left: EndedPod, right: EndedPod) -> Bool { left.rank == right.rank }
}
