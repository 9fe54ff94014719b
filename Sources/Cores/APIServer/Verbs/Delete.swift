import APIResources
import Base
import JSON
import Objects
import Store

/// Deletion, which takes several steps where a grace period or finalizers ask for it:
///
///     live ─delete→ (finalizers, or a grace period) deletionTimestamp set
///                     ├─delete with a shorter grace→ deletionTimestamp moved up
///                     └─last finalizer gone, grace over→ removed
///     live ─delete→ (neither) removed
///
/// (`k8s.io/apiserver/pkg/registry/generic/registry`, `BeforeDelete` and
/// `deletionFinalizersForGarbageCollection`.)
extension Evaluation {
    mutating func delete(
        _ target: ResourceTarget, _ options: DeleteOptions
    ) throws(StatusError) -> Planned {
        let current = try existing(target)
        let old = current.parse()
        try checkPreconditions(options, current, old, target)
        try checkMayGo(target)
        try restrictNode(nil, replacing: old, target)
        if isJudged { self.options.stated = admissionOptions(options, old, target).json }
        try askWebhooks(
            .delete, target, nil, replacing: old.withResourceVersion(current.modRevision))
        warnOfOrphans(target, options)
        let step = deletionStep(of: old, target, options)
        let definition = target.definition
        let response: PendingResponse
        switch step {
        case .remove where !definition.strategy.deletion.returnsObject:
            var status = pending(plain: Self.success(old, target))
            status.written = old
            response = status
        case .remove(let last):
            response = pending(last, definition)
        case .mark(let marked):
            response = pending(marked, definition, code: options.pendingCode)
        case .nothing:
            return .answer(
                pending(old, definition, code: options.pendingCode), current.modRevision)
        }
        if options.isDryRun { return .answer(response, current.modRevision) }
        switch step {
        case .mark(let marked):
            var document = definition.stored(marked)
            let text = try storedBytes(&document, definition)
            return .commit(
                Commit(
                    preconditions: definition.preconditions
                        + [.unchanged(target.key, since: current.modRevision)],
                    operations: [.put(target.key, text)], response: response))
        case .remove, .nothing:
            return .commit(removal(of: current, old, target, response))
        }
    }

    /// Kubernetes fills in a single Pod's grace period before admission.
    private func admissionOptions(
        _ options: DeleteOptions, _ old: JSON, _ target: ResourceTarget
    ) -> DeleteOptions {
        guard let gracePeriod = target.definition.strategy.deletion.gracePeriod,
            !target.isOfCollection, ObjectMeta(old["metadata"] ?? [:]).deletionTimestamp == nil
        else { return options }
        var filled: DeleteOptions = options
        filled.gracePeriodSeconds = gracePeriod(old, options.gracePeriod)
        return filled
    }

    private mutating func warnOfOrphans(_ target: ResourceTarget, _ options: DeleteOptions) {
        guard let text = target.definition.strategy.deletion.orphanWarning,
            options.propagation == nil,
            options.leavesDependents(target.definition), !admissionWarnings.contains(text)
        else { return }
        admissionWarnings.append(text)
    }

    private enum Step {
        /// Take it away; clients see it as it was last.
        case remove(JSON)
        /// Write the document, which now waits for deletion.
        case mark(JSON)
        /// It waits already, and the request changes nothing about it.
        case nothing
    }

    /// The transaction that takes an object away, with what was allocated for it.
    func removal(
        of current: Document, _ old: JSON, _ target: ResourceTarget, _ response: PendingResponse
    ) -> Commit {
        var writes = Writes()
        writes.preconditions.append(.unchanged(target.key, since: current.modRevision))
        writes.operations.append(.delete(target.key))
        for plugin in target.definition.admission { plugin.onRemove?(old, &writes, self) }
        return writes.commit(response)
    }

    private func checkPreconditions(
        _ options: DeleteOptions, _ current: Document, _ old: JSON, _ target: ResourceTarget
    ) throws(StatusError) {
        let name = target.name ?? ""
        let uid = old["metadata"]?["uid"]?.string ?? ""
        let record = target.resource.namedByKind
        if let wanted = options.uid, wanted != uid {
            throw StatusError.conflict(
                record, name,
                "the UID in the precondition (\(wanted)) does not match the UID in record "
                    + "(\(uid)). The object might have been deleted and then recreated")
        }
        let version = current.modRevision.description
        if let wanted = options.resourceVersion, wanted != version {
            throw StatusError.conflict(
                record, name,
                "the ResourceVersion in the precondition (\(wanted)) does not match the "
                    + "ResourceVersion in record (\(version)). The object might have been modified")
        }
    }

    private func deletionStep(
        of old: JSON, _ target: ResourceTarget, _ options: DeleteOptions
    ) -> Step {
        var document = old
        let finalizers = finalizers(of: old, target, options)
        let isFinalizersChanged = finalizers != ObjectMeta(old["metadata"] ?? [:]).finalizers
        // A bare nil would be JSON's null here.
        let list = JSON.array(finalizers.map(JSON.string))
        document[path: ["metadata", "finalizers"]] = finalizers.isEmpty ? Optional.none : list
        let isMarked = old["metadata"]?["deletionTimestamp"]?.string != nil

        let deletion = target.definition.strategy.deletion
        if let gracePeriod = deletion.gracePeriod {
            let left = old["metadata"]?["deletionGracePeriodSeconds"]?.integer ?? 0
            if !isMarked {
                document.markForDeletion(grace: gracePeriod(old, options.gracePeriod), at: wall)
            } else if left > 0 {
                // An end that is under way may only come sooner.
                guard let asked = options.gracePeriod, asked < left else { return .nothing }
                moveUp(&document, to: asked, from: left)
            } else if !finalizers.isEmpty, !isFinalizersChanged {
                return .nothing
            }
            let isOver = document["metadata"]?["deletionGracePeriodSeconds"]?.integer ?? 0 == 0
            return isOver && finalizers.isEmpty ? .remove(document) : .mark(document)
        }
        let holds = !finalizers.isEmpty || deletion.isHeld(old)
        guard holds else { return .remove(old) }
        if isMarked { return isFinalizersChanged ? .mark(document) : .nothing }
        document.markForDeletion(grace: 0, at: wall)
        deletion.prepareForWaiting(&document)
        return .mark(document)
    }

    /// Whether nothing holds a document back any more that waits for deletion.
    func isReadyToGo(_ document: JSON, _ definition: ResourceDefinition) -> Bool {
        guard document["metadata"]?["deletionTimestamp"]?.string != nil,
            document["metadata"]?["finalizers"].strings.isEmpty ?? true,
            !definition.strategy.deletion.isHeld(document)
        else { return false }
        return document["metadata"]?["deletionGracePeriodSeconds"]?.integer ?? 0 == 0
    }

    private func finalizers(
        of old: JSON, _ target: ResourceTarget, _ options: DeleteOptions
    ) -> [String] {
        let present = ObjectMeta(old["metadata"] ?? [:]).finalizers
        var kept = present.filter { $0 != "orphan" && $0 != "foregroundDeletion" }
        let deletion = target.definition.strategy.deletion
        guard deletion.hasDependents else { return kept }
        let keepsForeground = options.propagation == nil && present.contains("foregroundDeletion")
        let keepsOrphan =
            options.propagation == nil
            && (present.contains("orphan")
                || !keepsForeground && options.leavesDependents(target.definition))
        if options.propagation == .orphan || keepsOrphan { kept.append("orphan") }
        if options.propagation == .foreground || (keepsForeground && !keepsOrphan) {
            kept.append("foregroundDeletion")
        }
        if let own = deletion.finalizer, old["metadata"]?["deletionTimestamp"] == nil,
            !kept.contains(own)
        {
            kept.append(own)
        }
        // The order in which they stand does not count as a change.
        return Set(kept) == Set(present) ? present : kept
    }

    private func moveUp(_ document: inout JSON, to grace: Int64, from present: Int64) {
        let old = ObjectMeta(document["metadata"] ?? [:]).deletionTimestamp ?? wall
        let time = max(old + .seconds(grace - present), wall)
        document[path: ["metadata", "deletionTimestamp"]] = .string(time.rfc3339)
        document[path: ["metadata", "deletionGracePeriodSeconds"]] = .integer(grace)
    }

    private func checkMayGo(_ target: ResourceTarget) throws(StatusError) {
        guard let name = target.name, target.definition.strategy.deletion.immortal.contains(name)
        else { return }
        throw StatusError.forbidden(
            target.resource, name, "this \(target.definition.singularName) may not be deleted")
    }

    static func success(_ document: JSON, _ target: ResourceTarget) -> JSON {
        var details: JSON = ["name": .string(target.name ?? "")]
        if !target.resource.group.isEmpty { details["group"] = .string(target.resource.group) }
        details["kind"] = .string(target.resource.plural)
        if let uid = document["metadata"]?["uid"] { details["uid"] = uid }
        return [
            "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success",
            "details": details,
        ]
    }
}

extension JSON {
    /// Notes in an object that it is to go when so many seconds are over.
    mutating func markForDeletion(grace: Int64, at wall: WallTime) {
        let time = wall + .seconds(grace)
        self[path: ["metadata", "deletionTimestamp"]] = .string(time.rfc3339)
        self[path: ["metadata", "deletionGracePeriodSeconds"]] = .integer(grace)
        if let generation = self["metadata"]?["generation"]?.integer, generation > 0 {
            self[path: ["metadata", "generation"]] = .integer(generation &+ 1)
        }
    }
}
