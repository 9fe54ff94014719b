import JSON
package import Objects

/// Makes the claims of generic ephemeral volumes (`volumes[].ephemeral`). They belong to their
/// Pod and go with it.
package enum EphemeralClaimController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .pods:
            return state.pod(change.key)?.hasEphemeralClaims == true ? [change.key] : []
        case .persistentVolumeClaims:
            return change.record?.controller.flatMap { owner in
                owner.kind == "Pod"
                    ? [ObjectKey(.pods, namespace: change.key.namespace, name: owner.name)] : nil
            } ?? []
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), !record.isBeingDeleted else { return .nothing }
        let pod = Pod(record.parse())
        guard !pod.isFinished else { return .nothing }
        var result = Reconciliation()
        for volume in pod.volumes {
            guard let template = volume["ephemeral"]?["volumeClaimTemplate"],
                let claim = ClaimRecord.key(of: volume, in: pod)
            else { continue }
            let prefix = "ephemeral volume \(volume["name"]?.string ?? ""): "
            if let present = state.claim(claim) {
                if let refusal = present.refusal(of: pod) {
                    result.events.append(failure(of: pod, prefix + refusal))
                }
                continue
            }
            var metadata = template["metadata"] ?? [:]
            metadata["name"] = .string(claim.name)
            metadata["namespace"] = .string(claim.namespace)
            metadata["ownerReferences"] = [record.controllerReference]
            result.propose(
                .create(
                    .persistentVolumeClaims,
                    [
                        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                        "metadata": metadata, "spec": template["spec"] ?? [:],
                    ]),
                why: "a volume of the Pod asks for it",
                failureEvent: failure(
                    of: pod, prefix + "create PVC \(claim.name): ", ending: .refusal))
        }
        return result
    }

    private static func failure(
        of pod: Pod, _ message: String, ending: EventDraft.Ending = .none
    ) -> EventDraft {
        EventDraft(
            about: pod.key, uid: pod.uid, isWarning: true, reason: "FailedBinding",
            message: message, ending: ending, component: "ephemeral_volume")
    }
}
