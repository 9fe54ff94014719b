import Base
import JSON
package import Objects

/// Gives the resource of a CustomResourceDefinition its names and has it served, in the write that
/// follows the definition's own. Lets a deleted one go when its objects are gone.
package enum DefinitionController: Controller {
    private static let finalizer = CustomResource.cleanupFinalizer

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        if change.key.resource == .customResourceDefinitions {
            guard change.old != nil else { return [change.key] }
            // Others may have waited for its names.
            let group = CustomResource.names(ofDefinition: change.key.name).group
            let others = state.definitions(inGroup: group).filter { !$0.isSettled }
            return [change.key] + others.map(\.key)
        }
        guard change.old == nil || change.new == nil, change.key.resource.isCustom
        else { return [] }
        let definition = change.key.resource.definition
        return state.record(definition)?.isBeingDeleted ?? false ? [definition] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), let definition = state.definition(key)
        else { return .nothing }
        return record.isBeingDeleted
            ? empty(record, definition, in: state, context)
            : establish(record, definition, in: state, context)
    }

    private static func establish(
        _ record: ObjectRecord, _ definition: DefinitionRecord, in state: ClusterState,
        _ context: ControlContext
    ) -> Reconciliation {
        var acceptedNames = definition.acceptedNames
        var conditions = ConditionList(definition.conditions, now: context.wall)
        noteApproval(of: definition, &conditions)
        if !definition.isSettled {
            let names = DefinitionNames(of: definition, in: state)
            acceptedNames = names.accepted
            note(names, &conditions)
        }
        guard acceptedNames != definition.acceptedNames
            || conditions.json != definition.conditions ?? []
        else { return .nothing }
        var result = Reconciliation()
        propose(conditions, acceptedNames, of: record, why: "its names are free or not", &result)
        return result
    }

    private static func note(_ names: DefinitionNames, _ conditions: inout ConditionList) {
        conditions.set(
            "NamesAccepted", names.conflict == nil ? "True" : "False",
            reason: names.conflict?.reason ?? "NoConflicts",
            message: names.conflict?.message ?? "no conflicts found", renewing: true)
        if names.conflict == nil, !conditions.holds("Established") {
            conditions.set(
                "Established", "True", reason: "InitialNamesAccepted",
                message: "the initial names have been accepted")
        } else if conditions["Established"] == nil {
            conditions.set(
                "Established", "False", reason: "NotAccepted",
                message: "not all names are accepted")
        }
    }

    /// Resources in the groups of Kubernetes say who agreed to them.
    private static func noteApproval(
        of definition: DefinitionRecord, _ conditions: inout ConditionList
    ) {
        guard CustomResource.isProtected(group: definition.group),
            let approval = definition.approval
        else { return }
        let isApproved = !approval.hasBytePrefix("unapproved")
        conditions.set(
            "KubernetesAPIApprovalPolicyConformant", isApproved ? "True" : "False",
            reason: isApproved ? "ApprovedAnnotation" : "UnapprovedAnnotation",
            message: isApproved ? "approved in \(approval)" : "not approved: \"\(approval)\"",
            renewing: true)
    }

    private static func propose(
        _ conditions: ConditionList, _ acceptedNames: JSON, of record: ObjectRecord, why: String,
        _ result: inout Reconciliation
    ) {
        var document = record.parse()
        document[path: ["status", "acceptedNames"]] = acceptedNames
        document[path: ["status", "conditions"]] = conditions.json
        result.propose(
            .update(.customResourceDefinitions, document, subresource: "status"), why: why)
    }

    private static func empty(
        _ record: ObjectRecord, _ definition: DefinitionRecord, in state: ClusterState,
        _ context: ControlContext
    ) -> Reconciliation {
        guard record.finalizers.contains(finalizer) else { return .nothing }
        var result = Reconciliation()
        let objects: [ObjectKey] = definition.resource.map { state.keys($0.stored) } ?? []
        guard !objects.isEmpty else {
            result.propose(
                .removeFinalizer(finalizer, from: record.key, uid: record.uid),
                why: "no object of its resource is left")
            return result
        }
        var conditions = ConditionList(definition.conditions, now: context.wall)
        conditions.set(
            "Terminating", "True", reason: "InstanceDeletionInProgress",
            message: "CustomResource deletion is in progress")
        guard conditions.json == definition.conditions ?? [] else {
            propose(
                conditions, definition.acceptedNames, of: record, why: "it is being deleted",
                &result)
            // Writes of its objects would meet a definition that has just changed.
            return result
        }
        result.delete(objects, why: "their definition is being deleted", in: state, context)
        if result.proposals.isEmpty {
            result.explanation = "\(objects.count) objects of it are still being deleted"
        }
        return result
    }
}
