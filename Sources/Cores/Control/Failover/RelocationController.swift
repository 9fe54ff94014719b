import Base
package import Objects

/// Deletes Pods so that their controllers create them elsewhere: those that a node's shutdown has
/// ended, and successors that cannot start while another node could run them.
///
/// A successor is sent to a node with its images at most once, and home at most once. While its
/// original still exists, ``Replica`` decides.
package enum RelocationController: Controller {
    private static let recheckPeriod: Span = .seconds(2)
    /// How long a successor may wait for volumes or images without an error.
    private static let startTimeout: Span = .minutes(2)
    /// For how long after its node's return a crash loop is put down to the move.
    private static let crashWindow: Span = .minutes(5)
    private static let imageErrors: Set<String> = [
        "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "ImageInspectError",
    ]
    private static let startErrors: Set<String> = [
        "CreateContainerError", "RunContainerError", "CrashLoopBackOff",
    ]

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .pods, let pod = state.pod(change.key),
            pod.failover.hasEndedByShutdown || (pod.failover.origin != nil && !pod.isReady)
        else { return [] }
        return [change.key]
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let pod = state.pod(key), !state.isDeparting(pod), let node = pod.nodeName,
            let owner = pod.controller,
            owner.keepsReplicas || owner.kind == Resource.statefulSets.kind
        else { return .nothing }
        var result: Reconciliation = Reconciliation()
        if pod.failover.hasEndedByShutdown {
            result.move(
                pod, as: state.isOnNodeShuttingDown(pod) ? state.origin(after: pod) : nil,
                why: "its node was shut down")
        }
        guard !pod.isReady, !pod.isFinished, var origin = pod.failover.origin, origin.node != node,
            origin.target != origin.node
        else { return result }
        result.requeue(after: recheckPeriod)
        let original: PodRecord? = pod.replaces.flatMap {
            state.pod(ObjectKey(.pods, namespace: key.namespace, name: $0))
        }
        guard original.map(state.isActive) != true, state.uptime(ofNode: node, context) != nil,
            let target = betterNode(for: pod.parsed(), origin, in: state, context)
        else { return result }
        (origin.pod, origin.target) = (key.name, target)
        result.move(
            pod, as: origin, why: "it cannot start where it is",
            event: EventDraft(
                about: key, uid: pod.uid, isWarning: true, reason: "FailoverUndone",
                message: "The Pod cannot start on \(node), so it gives way to one on \(target)",
                component: "node-controller"))
        return result
    }

    private static func betterNode(
        for pod: PodRecord, _ origin: PodOrigin, in state: ClusterState, _ context: ControlContext
    ) -> String? {
        let reasons: [String] = pod.parse().waitingReasons
        let lacksImage: Bool = !pod.isRunning && reasons.contains(where: imageErrors.contains)
        let hangs: Bool =
            !pod.isRunning && reasons.count == pod.parse().containerStatuses.count
            && context.wall - pod.createdAt >= startTimeout
        let crashes: Bool =
            reasons.contains(where: startErrors.contains)
            && state.uptime(ofNode: origin.node, context).map { $0 < crashWindow } == true
        guard lacksImage || hangs || crashes, FailoverClass(of: pod, in: state).policy != .wait
        else { return nil }
        var candidates: [NodeRecord] = state.node(named: origin.node).map { [$0] } ?? []
        if lacksImage, origin.target == nil {
            let images: [String] = state.images(of: pod.parse()).map(\.reference)
            candidates += state.sortedNodes.filter { $0.hasImages(images) }
        }
        let pinning: Pinning = Pinning(of: pod, in: state)
        return candidates.first {
            state.uptime(ofNode: $0.name, context) != nil && pinning.fits(on: $0)
        }?.name
    }
}
