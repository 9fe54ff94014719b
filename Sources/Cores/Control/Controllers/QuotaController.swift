import Base
import JSON
package import Objects

/// Keeps `status.used` of a ResourceQuota equal to what the objects of its namespace take. A write
/// that takes more has charged itself in its own transaction; this gives back what deleted,
/// finished and shrunken objects took, and puts changed bounds in effect.
///
/// Its write is conditional on the quota's version: whoever charges the quota meanwhile makes it
/// fail, and it counts again.
package enum QuotaController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let resource = change.key.resource
        if resource == .resourceQuotas { return [change.key] }
        // A quota without a tally is in the queue already.
        return state.keys(.resourceQuotas, inNamespace: change.key.namespace).filter {
            state.tallies[$0]?.counts(resource) ?? false
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), !record.isBeingDeleted, let tally = state.tallies[key]
        else { return .nothing }
        var result = Reconciliation()
        var overdue: [PodRecord] = []
        for pod in state.pods(under: .beingDeleted(.init(.pods, key.namespace))) {
            guard let due = pod.overdueTime else { continue }
            if due > context.wall {
                result.requeue(after: due - context.wall)
            } else {
                overdue.append(pod)
            }
        }
        let used: ResourceList = tally.used(without: overdue, at: context.wall)
        result.proposeStatus(
            ["hard": record.parseSpec()["hard"] ?? [:], "used": used.json], of: record,
            why: "what the namespace uses, or may use, has changed")
        return result
    }
}
