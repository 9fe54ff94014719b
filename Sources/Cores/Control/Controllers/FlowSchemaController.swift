import Base
import JSON
package import Objects

/// Says of each FlowSchema whether the priority level that it names exists
/// (the condition `Dangling`).
package enum FlowSchemaController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .flowSchemas: return [change.key]
        case .priorityLevelConfigurations where change.old == nil || change.new == nil:
            return state.keys(.flowSchemas, referringTo: change.key)
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let schema = state.record(key), !schema.isBeingDeleted else { return .nothing }
        let level = schema.parseSpec()["priorityLevelConfiguration"]?["name"]?.string ?? ""
        let exists = state.record(ObjectKey(.priorityLevelConfigurations, name: level)) != nil
        var wanted = Condition(
            type: "Dangling", status: exists ? "False" : "True",
            reason: exists ? "Found" : "NotFound",
            message: "This FlowSchema references the PriorityLevelConfiguration object named "
                + "\"\(level)\" \(exists ? "and it exists" : "but there is no such object")")
        let known = (schema.parseStatus()["conditions"]?.array ?? []).map(Condition.init)
        guard !known.contains(where: { $0.isSame(as: wanted) }) else { return .nothing }
        wanted.json["lastTransitionTime"] = .string(context.wall.rfc3339)
        var result = Reconciliation()
        result.propose(
            .patch(key, ["status": ["conditions": [wanted.json]]], subresource: "status"),
            why: "its priority level has come or gone")
        return result
    }
}

extension Condition {
    fileprivate func isSame(as other: Condition) -> Bool {
        (type, status, reason, message) == (other.type, other.status, other.reason, other.message)
    }
}
