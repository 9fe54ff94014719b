import JSON
package import Objects

/// Deletes objects whose owners are gone, and carries out the propagation policies of deletions
/// (`garbage-collector-controller`).
///
/// The cache holds every object of the Store, so an owner that is not in it does not exist; unless
/// it is of a type that could not be there.
package enum GarbageController: Controller {
    private static let orphan = "orphan"
    private static let foreground = "foregroundDeletion"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        var keys: [ObjectKey] = []
        if let new = change.new, !new.owners.isEmpty || isFinalizing(new) {
            keys.append(change.key)
        }
        // What was owned by it, and who waits for it to be gone.
        if let old = change.old, change.new == nil || change.new?.uid != old.uid {
            keys += state.dependents(ofUID: old.uid)
        }
        // The owner's status changes with each dependent that goes, which is no news to the others.
        if let new = change.new, isFinalizing(new),
            change.old?.isBeingDeleted != true || change.old?.finalizers != new.finalizers
        {
            keys += state.dependents(ofUID: new.uid)
        }
        for owner in change.old?.owners ?? [] {
            if let record = state.record(uid: owner.uid), isFinalizing(record) {
                keys.append(record.key)
            }
        }
        // Now somebody may be able to say that owners of that kind do not exist.
        if change.key.resource == .customResourceDefinitions, change.old != nil,
            state.definition(change.key)?.resource != nil
        {
            keys += state.bereft
        }
        return keys
    }

    private static func isFinalizing(_ record: ObjectRecord) -> Bool {
        record.isBeingDeleted
            && (record.finalizers.contains(orphan) || record.finalizers.contains(foreground))
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key) else { return .nothing }
        var result = Reconciliation()
        if record.isBeingDeleted {
            if record.finalizers.contains(orphan) {
                orphanDependents(of: record, in: state, context, &result)
            } else if record.finalizers.contains(foreground) {
                awaitDependents(of: record, in: state, &result)
            }
        } else if !state.isDeletionUnderWay(uid: record.uid) {
            collect(record, in: state, &result)
        }
        return result
    }

    /// Whether an owner that is not found does not exist. Of a type that is unknown, and of one in
    /// namespaces that an object outside of them names, nobody can say so (`isDangling`).
    private static func isFindable(
        _ owner: OwnerReference, from record: ObjectRecord, in state: ClusterState
    ) -> Bool {
        guard let resource = state.resource(of: owner) else { return false }
        return !resource.isNamespaced || !record.key.namespace.isEmpty
    }

    /// Tells of owners that are in another namespace.
    private static func noteForeign(
        _ owners: [OwnerReference], of record: ObjectRecord, in state: ClusterState,
        _ result: inout Reconciliation
    ) {
        let namespace = record.key.namespace
        for owner in owners {
            let home = state.record(uid: owner.uid)?.key.namespace ?? ""
            let isOutside =
                namespace.isEmpty && state.resource(of: owner)?.isNamespaced ?? false
            guard isOutside || (!home.isEmpty && home != namespace) else { continue }
            let reference =
                "[\(owner.apiVersion)/\(owner.kind), namespace: \(namespace), "
                + "name: \(owner.name), uid: \(owner.uid)]"
            result.events.append(
                EventDraft(
                    about: record.clientKey, uid: record.uid, isWarning: true,
                    reason: "OwnerRefInvalidNamespace",
                    message: "ownerRef \(reference) does not exist in namespace \"\(namespace)\"",
                    component: "garbage-collector-controller"))
        }
    }

    /// Whether the reference finds this owner: by its kind and name, in the object's own namespace
    /// or outside of all.
    private static func isNamed(
        _ owner: ObjectRecord, by reference: OwnerReference, of record: ObjectRecord
    ) -> Bool {
        owner.key.name == reference.name && owner.key.resource.kind == reference.kind
            && (owner.key.namespace.isEmpty || owner.key.namespace == record.key.namespace)
    }

    /// Deletes an object that has lost all its owners, or drops the references to lost ones.
    private static func collect(
        _ record: ObjectRecord, in state: ClusterState, _ result: inout Reconciliation
    ) {
        var solid = 0
        var lost: [OwnerReference] = []
        var isAwaited = false
        for reference in record.owners {
            let owner = state.record(uid: reference.uid)
            if let owner, isNamed(owner, by: reference, of: record) {
                if owner.isBeingDeleted, owner.finalizers.contains(foreground) {
                    isAwaited = true
                    lost.append(reference)
                } else {
                    solid += 1
                }
            } else {
                lost.append(reference)
            }
        }
        guard !lost.isEmpty else { return }
        noteForeign(lost, of: record, in: state, &result)
        if let owner = lost.first(where: { !isFindable($0, from: record, in: state) }) {
            result.explanation = "nobody can say whether \(owner.kind) \(owner.name) exists"
            return
        }
        if solid > 0 {
            result.propose(
                .release(record, from: lost.map(\.uid)), why: "some of its owners are gone")
            return
        }
        let dependents = state.records(state.dependents(ofUID: record.uid))
        var propagation = PropagationPolicy.background
        if isAwaited, !dependents.isEmpty {
            propagation = .foreground
            if dependents.contains(where: isFinalizing) { unblockOwners(of: record, &result) }
        } else if record.finalizers.contains(orphan) {
            propagation = .orphan
        } else if record.finalizers.contains(foreground) {
            propagation = .foreground
        }
        result.propose(
            .delete(record.key, uid: record.uid, propagation: propagation),
            why: "all its owners are gone")
    }

    /// Lets the owners go before the object: those that own each other in a circle would wait for
    /// each other for ever.
    private static func unblockOwners(
        of record: ObjectRecord, _ result: inout Reconciliation
    ) {
        let references = record.owners.filter(\.blocksOwnerDeletion).map { owner -> JSON in
            ["uid": .string(owner.uid), "blockOwnerDeletion": false]
        }
        guard !references.isEmpty else { return }
        result.propose(
            .patchMetadata(
                record.key, uid: record.uid, ["ownerReferences": .array(references)]),
            why: "its owners may be its dependents, too")
    }

    private static func orphanDependents(
        of record: ObjectRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        let dependents = state.dependents(ofUID: record.uid)
        for key in dependents.prefix(context.configuration.burstMax) {
            guard let dependent = state.record(key) else { continue }
            result.propose(
                .release(dependent, from: [record.uid]), why: "its owner is deleted without it")
        }
        if dependents.isEmpty { release(record, from: orphan, &result) }
    }

    /// Lets the object go when none is left that holds it. Their own keys delete those that have no
    /// other owner.
    private static func awaitDependents(
        of record: ObjectRecord, in state: ClusterState, _ result: inout Reconciliation
    ) {
        let isHeld = state.dependents(ofUID: record.uid).contains { key in
            state.record(key)?.owners.contains { $0.uid == record.uid && $0.blocksOwnerDeletion }
                ?? false
        }
        if !isHeld { release(record, from: foreground, &result) }
    }

    private static func release(
        _ record: ObjectRecord, from finalizer: String, _ result: inout Reconciliation
    ) {
        result.propose(
            .removeFinalizer(finalizer, from: record.key, uid: record.uid),
            why: "nothing that depends on it holds it any more")
    }
}
