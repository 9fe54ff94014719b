import Base
package import Objects

/// Releases the Lease of a Pod that has certainly stopped, so that a successor need not wait for it
/// to expire. That a Pod is missing from the API proves nothing.
///
/// The write names the Lease's resourceVersion. So it fails if anybody has renewed the Lease since
/// the decision, such as a fenced container that runs again.
package enum LeaseReleaseController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .leases: state.leaseHolders.renewals[change.key] == nil ? [] : [change.key]
        case .pods: state.leaseHolders.leases(heldBy: (change.old ?? change.new)?.uid ?? "")
        default: []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), let pod = state.holder(ofLease: key)
        else { return .nothing }
        let hasEnded: Bool = pod.isFinished && pod.parse().isReportedStopped
        guard let wait: Span = hasEnded ? Span.zero : fenceTime(of: pod, in: state, context)
        else { return .nothing }
        var result: Reconciliation = Reconciliation()
        guard wait <= .zero else {
            result.requeue(after: wait)
            return result
        }
        let cause: String =
            "its holder, Pod \(pod.key.namespace)/\(pod.key.name), "
            + (hasEnded ? "has stopped" : "was fenced")
        result.propose(
            Lease(record.parse()).release(at: context.wall), why: cause,
            event: EventDraft(
                about: key, uid: record.uid, reason: "LeaseReleased",
                message: "Released the Lease because \(cause)", component: "lease-controller"))
        return result
    }

    /// How long the Pod may still run on a node that is away; nil if nothing limits that.
    private static func fenceTime(
        of pod: PodRecord, in state: ClusterState, _ context: ControlContext
    ) -> Span? {
        guard let name = pod.nodeName, let node = state.machines[name], node.status != .alive
        else { return nil }
        // A node that has learned of the Pod's removal may have stopped guarding it.
        if let removal = state.leaseHolders.removed[pod.uid]?.at, removal < node.since {
            return nil
        }
        let failover: FailoverClass = FailoverClass(of: pod, in: state)
        guard failover.policy == .fence, failover.isFenced else { return nil }
        return state.fenceTime(of: pod, context)
    }
}
