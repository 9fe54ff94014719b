import JSON
import Objects

/// The ControllerRevisions of a DaemonSet or a StatefulSet: one for each template that it has had,
/// so that going back to an older one is no new revision and restarts nothing.
struct RevisionHistory {
    /// The label that tells the Pods of one revision from those of another.
    static let podLabel = "controller-revision-hash"

    private let owner: ObjectRecord
    /// The label in which a revision itself keeps the hash of its template.
    private let hashLabel: String
    /// The oldest first.
    let revisions: [ObjectRecord]
    /// Revisions that match the owner's selector and belong to nobody.
    private let orphans: [ObjectRecord]

    init(of owner: ObjectRecord, hashLabel: String, in state: ClusterState) {
        self.owner = owner
        self.hashLabel = hashLabel
        func stays(_ revision: ObjectRecord) -> Bool {
            !revision.isBeingDeleted && !state.isDeletionUnderWay(uid: revision.uid)
                && revision.key.namespace == owner.key.namespace
        }
        let owned: [ObjectRecord] = state.records(.controllerRevisions, controlledBy: owner.uid)
        revisions = owned.filter(stays).sorted {
            let (left, right) = (Self.number(of: $0), Self.number(of: $1))
            return left != right ? left < right : $0.key < $1.key
        }
        orphans = state.orphans(.controllerRevisions, for: owner).filter(stays)
    }

    /// Below the highest that there is, whatever somebody wrote, so that there is a next one.
    static func number(of revision: ObjectRecord) -> Int64 {
        min(revision.parse()["revision"]?.integer ?? 0, .max - 1)
    }

    /// The template that a revision keeps.
    static func template(of revision: ObjectRecord) -> JSON {
        var template = revision.parse()["data"]?["spec"]?["template"] ?? [:]
        template["$patch"] = JSON?.none
        return template
    }

    func named(_ name: String) -> ObjectRecord? { revisions.first { $0.key.name == name } }

    /// The revision of the owner's template; nil while it is being made or found. An older one
    /// with the same template becomes the newest again.
    func current(in state: ClusterState, _ result: inout Reconciliation) -> ObjectRecord? {
        guard orphans.isEmpty else {
            for orphan in orphans {
                result.propose(
                    .adopt(orphan, by: owner), why: "its labels match and nobody controls it")
            }
            return nil
        }
        let template = owner.parseSpec()["template"] ?? [:]
        let equal = revisions.last { Rollout.templates(Self.template(of: $0), equal: template) }
        guard let equal else {
            create(template, in: state, &result)
            return nil
        }
        let newest = revisions.last.map(Self.number) ?? 0
        if Self.number(of: equal) < newest {
            result.propose(
                .patch(equal.key, ["revision": .integer(newest + 1)]),
                why: "its template is in use again")
        }
        return equal
    }

    private func create(
        _ template: JSON, in state: ClusterState, _ result: inout Reconciliation
    ) {
        let collisions = owner.parseStatus()["collisionCount"]?.integer ?? 0
        let hash = TemplateHash.text(of: template, collisions: collisions)
        let key = ObjectKey(
            .controllerRevisions, namespace: owner.key.namespace,
            name: "\(owner.key.name)-\(hash)")
        if let other = state.record(key) {
            let isGoing = other.isBeingDeleted || state.isDeletionUnderWay(uid: other.uid)
            guard !(isGoing && other.controller?.uid == owner.uid) else {
                result.explanation = "the revision of this template is still being deleted"
                return
            }
            result.propose(
                .patch(
                    owner.key, ["status": ["collisionCount": .integer(collisions + 1)]],
                    subresource: "status"),
                why: "the name \(key.name) is taken")
            return
        }
        var kept = template
        kept["$patch"] = "replace"
        var labels = template["metadata"]?["labels"] ?? [:]
        labels[hashLabel] = .string(hash)
        var metadata: JSON = [
            "name": .string(key.name), "namespace": .string(key.namespace), "labels": labels,
            "ownerReferences": [owner.controllerReference],
        ]
        if let annotations = owner.parse()["metadata"]?["annotations"] {
            metadata["annotations"] = annotations
        }
        let number = (revisions.last.map(Self.number) ?? 0) + 1
        result.propose(
            .create(
                .controllerRevisions,
                [
                    "apiVersion": "apps/v1", "kind": "ControllerRevision", "metadata": metadata,
                    "data": ["spec": ["template": Self.sorted(kept)]],
                    "revision": .integer(number),
                ]),
            why: "no revision has the current template")
    }

    /// With its members by name at every depth: `kubectl rollout undo` compares the text with the
    /// one that it would make of the owner's template.
    private static func sorted(_ value: JSON) -> JSON {
        switch value {
        case .object(let members):
            .object(
                JSONObject(members.names.sorted().map { ($0, sorted(members[$0] ?? .null)) }))
        case .array(let elements): .array(elements.map(sorted))
        default: value
        }
    }

    /// Deletes the oldest revisions that no Pod has, beyond `revisionHistoryLimit`; all stay when
    /// that is negative.
    func truncate(keeping live: Set<String>, _ result: inout Reconciliation) {
        let limit = Int(clamping: owner.parseSpec()["revisionHistoryLimit"]?.integer ?? 10)
        guard limit >= 0 else { return }
        let idle = revisions.filter { !live.contains($0.key.name) }
        for revision in idle.dropLast(min(limit, idle.count)) {
            result.propose(
                .delete(revision.key, uid: revision.uid),
                why: "more old revisions than revisionHistoryLimit")
        }
    }
}
