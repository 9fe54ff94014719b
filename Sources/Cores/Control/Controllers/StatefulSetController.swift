import Base
import JSON
package import Objects

/// Keeps numbered Pods, each with its name, its claims and its turn
/// (`kube-controller-manager`'s statefulset controller).
///
/// 1. There is at most one Pod of a name: a successor is made when its predecessor is gone.
/// 2. Unless `podManagementPolicy` is Parallel, Pods come in ascending and go in descending order,
///    and each waits until all before it are available.
/// 3. A rolling update replaces one Pod after the other from the last one down to `partition`.
///    One that has never been Ready does not hold it up.
package enum StatefulSetController: Controller {
    static let component = "statefulset-controller"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .statefulSets: return [change.key]
        case .pods, .controllerRevisions:
            return state.keepers(of: change, .statefulSets)
        // A Pod waits until the claim of its predecessor is gone.
        case .persistentVolumeClaims where change.new == nil:
            // It is named TEMPLATE-SET-ORDINAL, and the first two may contain dashes.
            let parts: [Substring] = change.key.name.splitBytes(
                separator: "-", omittingEmptySubsequences: false)
            return parts.indices.dropFirst().dropLast().map { first in
                let name: String = parts[first...].dropLast().joined(separator: "-")
                return ObjectKey(.statefulSets, namespace: change.key.namespace, name: name)
            }
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        PodOwnership.reconcile(
            key, in: state, context,
            accepts: { StatefulMember.ordinal(of: $0.key.name, in: key.name) != nil }
        ) { set, members, result in
            let history = RevisionHistory(
                of: set, hashLabel: "controller.kubernetes.io/hash", in: state)
            guard let update = history.current(in: state, &result), result.proposals.isEmpty
            else { return }
            let recorded = set.parseStatus()["currentRevision"]?.string ?? ""
            let plan = StatefulPlan(
                set, members, current: history.named(recorded) ?? update, update: update,
                in: state, context)
            plan.act(&result)
            plan.updateStatus(&result)
            if result.proposals.isEmpty { history.truncate(keeping: plan.liveRevisions, &result) }
        }
    }
}

/// A Pod of a StatefulSet by its number.
struct StatefulMember {
    let ordinal: Int
    let pod: PodRecord

    /// The number of a Pod's name, such as 2 of `web-2`.
    static func ordinal(of name: String, in set: String) -> Int? {
        guard name.hasBytePrefix(set + "-") else { return nil }
        let digits = name.dropFirstBytes(set.utf8.count + 1)
        guard let number = Int(digits), number >= 0, String(number) == digits else { return nil }
        return number
    }
}

/// The Pod of a number, and the claims of its own.
struct StatefulIdentity {
    private static let podNameLabel = "statefulset.kubernetes.io/pod-name"
    private static let indexLabel = "apps.kubernetes.io/pod-index"

    let set: ObjectRecord
    let spec: JSON
    let ordinal: Int

    var name: String { "\(set.key.name)-\(ordinal)" }

    private var claimTemplates: [JSON] { spec["volumeClaimTemplates"]?.array ?? [] }

    private func claimName(_ template: JSON) -> String {
        "\(template["metadata"]?["name"]?.string ?? "")-\(name)"
    }

    func claimKeys() -> [ObjectKey] {
        claimTemplates.map {
            ObjectKey(
                .persistentVolumeClaims, namespace: set.key.namespace, name: claimName($0))
        }
    }

    /// The Pod as a revision's template says.
    func pod(_ template: JSON, revision: String) -> JSON {
        var template = template
        for (label, value) in [
            (RevisionHistory.podLabel, revision), (Self.podNameLabel, name),
            (Self.indexLabel, String(ordinal)),
        ] {
            template[path: ["metadata", "labels", label]] = .string(value)
        }
        var podSpec = template["spec"] ?? [:]
        podSpec["hostname"] = .string(name)
        let service = spec["serviceName"]?.string ?? ""
        if !service.isEmpty { podSpec["subdomain"] = .string(service) }
        let claims = claimTemplates
        let names = Set(claims.compactMap { $0["metadata"]?["name"]?.string })
        let others = (podSpec["volumes"]?.array ?? []).filter {
            !names.contains($0["name"]?.string ?? "")
        }
        let volumes = claims.map { claim -> JSON in
            [
                "name": claim["metadata"]?["name"] ?? "",
                "persistentVolumeClaim": ["claimName": .string(claimName(claim))],
            ]
        }
        if !(volumes + others).isEmpty { podSpec["volumes"] = .array(volumes + others) }
        template["spec"] = podSpec
        return PodTemplate.pod(template, of: set, name: name)
    }

    /// Gives a Pod the labels of its number back, which somebody took off or which it never had.
    func restoreLabels(of pod: PodRecord, _ result: inout Reconciliation) {
        guard pod.labels[Self.podNameLabel] != name else { return }
        let labels: JSON = .object([
            Self.podNameLabel: .string(name), Self.indexLabel: .string(String(ordinal)),
        ])
        let text = "update Pod \(name) in StatefulSet \(set.key.name) successful"
        result.propose(
            .patchMetadata(pod.key, uid: pod.uid, ["labels": labels]),
            why: "by its labels Services find it",
            event: EventDraft(
                about: set.key, uid: set.uid, reason: "SuccessfulUpdate", message: text,
                component: StatefulSetController.component))
    }

    /// The claims of the Pod that are not there yet.
    func missingClaims(in state: ClusterState) -> [JSON] {
        claimTemplates.compactMap { template in
            let key = ObjectKey(
                .persistentVolumeClaims, namespace: set.key.namespace, name: claimName(template))
            guard state.record(key) == nil else { return nil }
            var claim = template
            claim["apiVersion"] = "v1"
            claim["kind"] = "PersistentVolumeClaim"
            claim["status"] = JSON?.none
            claim[path: ["metadata", "name"]] = .string(key.name)
            claim[path: ["metadata", "namespace"]] = .string(key.namespace)
            for (label, value) in spec["selector"]?["matchLabels"]?.object ?? JSONObject() {
                claim[path: ["metadata", "labels", label]] = value
            }
            if goesWithSet {
                claim[path: ["metadata", "ownerReferences"]] = [set.controllerReference]
            }
            return claim
        }
    }

    private func deletesClaims(_ occasion: String) -> Bool {
        spec["persistentVolumeClaimRetentionPolicy"]?[occasion]?.string == "Delete"
    }

    private var goesWithSet: Bool { deletesClaims("whenDeleted") }
    private var goesWithPod: Bool { deletesClaims("whenScaled") }

    /// Whether a claim still goes with a predecessor of the Pod.
    func hasStaleClaims(in state: ClusterState) -> Bool {
        claimKeys().compactMap { state.record($0) }.contains { claim in
            claim.isBeingDeleted
                || goesWithPod && claim.owners.contains { $0.kind == "Pod" && $0.name == name }
        }
    }
}

/// With whom the claims go.
extension StatefulIdentity {
    /// Has the claims go with the set, or with the Pod if that is one too many, or with nobody, as
    /// the retention policy says (`UpdatePodClaimForRetentionPolicy`).
    func retainClaims(
        of pod: PodRecord, isCondemned: Bool, in state: ClusterState,
        _ result: inout Reconciliation
    ) {
        let keys = claimKeys()
        guard !keys.isEmpty, let record = state.record(pod.key) else { return }
        let owner = isCondemned && goesWithPod ? record : (goesWithSet ? set : nil)
        for claim in keys.compactMap({ state.record($0) }) where !claim.isBeingDeleted {
            give(claim, to: owner, of: [set, record], &result)
        }
    }

    private func give(
        _ claim: ObjectRecord, to owner: ObjectRecord?, of candidates: [ObjectRecord],
        _ result: inout Reconciliation
    ) {
        let ours = claim.owners.filter { reference in
            candidates.contains {
                $0.key.resource.kind == reference.kind && $0.key.name == reference.name
            }
        }
        // What goes with a set or a Pod of an earlier life is not touched.
        guard ours.allSatisfy({ reference in candidates.contains { $0.uid == reference.uid } })
        else { return }
        var wanted = owner.map { [OwnerReference($0.controllerReference)] } ?? []
        if let controller = claim.controller, !ours.contains(controller) {
            if goesWithSet || goesWithPod { warn(of: claim, &result) }
            wanted = []
        }
        guard ours != wanted else { return }
        let lost = ours.filter { $0.uid != wanted.first?.uid }
        let deletions = lost.map { reference -> JSON in
            ["$patch": "delete", "uid": .string(reference.uid)]
        }
        let references = deletions + wanted.map(\.json)
        var changes: JSON = ["ownerReferences": .array(references)]
        if !wanted.isEmpty {
            // Kubernetes appends its reference, and a patch would put it first.
            let order: [OwnerReference] = claim.owners.filter { !ours.contains($0) } + wanted
            changes["$setElementOrder/ownerReferences"] =
                .array(order.map { ["uid": .string($0.uid)] })
        }
        result.propose(
            .patchMetadata(claim.key, uid: claim.uid, changes),
            why: "the retention policy says with whom it goes")
    }

    private func warn(of claim: ObjectRecord, _ result: inout Reconciliation) {
        // Kubernetes' words, as they are.
        let message =
            "PersistentVolumeClaim \(claim.key.name) has a conflicting OwnerReference that acts "
            + "as a manging controller, the retention policy is ignored for this claim"
        result.events.append(
            EventDraft(
                about: set.key, uid: set.uid, isWarning: true, reason: "ConflictingController",
                message: message, component: StatefulSetController.component))
    }
}
