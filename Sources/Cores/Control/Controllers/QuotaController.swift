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
        guard !change.key.namespace.isEmpty else { return [] }
        let quotas = state.records(.resourceQuotas, inNamespace: change.key.namespace)
        guard !quotas.isEmpty,
            begins(change) || change.old.map(Share.init) != change.new.map(Share.init)
        else { return [] }
        return quotas.filter { record in
            ResourceQuota(record.json).hard.names.contains {
                QuotaUsage.resources(behind: $0, among: [resource]).contains(resource)
            }
        }.map(\.key)
    }

    /// Whether the time runs from now on in which a Pod must end.
    private static func begins(_ change: ObjectChange) -> Bool {
        guard change.key.resource == .pods, let old = change.old, let new = change.new
        else { return false }
        return !old.isBeingDeleted && new.isBeingDeleted
    }

    /// What an object takes, and what may change by which quotas' scopes find it.
    private struct Share: Equatable {
        private let usage: ResourceList
        private let hasDeadline: Bool
        private let attributesClasses: [String]

        init(_ record: ObjectRecord) {
            let document = record.json
            usage = QuotaUsage.usage(of: document, record.key.resource)
            hasDeadline = document["spec"]?["activeDeadlineSeconds"] != nil
            attributesClasses = AttributesClasses.names(in: document)
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), !record.isBeingDeleted else { return .nothing }
        let quota = ResourceQuota(record.json)
        let status = quota.status(state.resources, at: context.wall) { resource in
            state.records(resource, inNamespace: key.namespace).map(\.json)
        }
        var result = Reconciliation()
        for pod in state.records(.pods, inNamespace: key.namespace) where pod.isBeingDeleted {
            guard let due = Pod(pod.json).overdueTime, due > context.wall else { continue }
            result.requeue(after: due - context.wall)
        }
        result.proposeStatus(
            status, of: record, why: "what the namespace uses, or may use, has changed")
        return result
    }
}
