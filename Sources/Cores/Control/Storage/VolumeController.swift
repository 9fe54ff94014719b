import Base
import JSON
package import Objects

/// Says of every volume whether it is free, bound or left by its claim. What is left stays, or is
/// removed with its data by the kubelet of its machine. What should go and nobody can remove has
/// failed. It goes on when the volume is being deleted, which waits for its claim.
package enum VolumeController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .persistentVolumes: [change.key]
        case .persistentVolumeClaims: state.volumes(for: change.key).map(\.key)
        default: []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key) else { return .nothing }
        let volume = VolumeRecord(record)
        if let patch = release(of: volume, in: state) {
            var result = Reconciliation()
            result.propose(.patch(key, patch), why: "its claim has another volume")
            return result
        }
        var phase = phase(of: volume, in: state)
        let failure = phase == "Released" ? reclaimFailure(of: volume) : nil
        if failure != nil { phase = "Failed" }
        guard phase != volume.phase else { return .nothing }
        var status: JSON = ["phase": .string(phase)]
        status["lastPhaseTransitionTime"] = .string(context.wall.rfc3339)
        // Null takes away what an earlier failure left.
        status["message"] = failure.map { .string($0) } ?? .null
        var result = Reconciliation()
        result.propose(
            .patchStatus(key, uid: record.uid, status), why: "its claim says so",
            event: failure.map {
                EventDraft(
                    about: key, uid: record.uid, isWarning: true,
                    reason: "VolumeFailed\(volume.reclaimPolicy)", message: $0,
                    component: ClaimController.component)
            })
        return result
    }

    /// Why nobody can do with a released volume what its policy says. Whoever made a volume removes
    /// it, and so do drivers.
    private static func reclaimFailure(of volume: VolumeRecord) -> String? {
        let maker = volume.record.parseMetadata().annotations[LocalProvisioner.provisionedBy] ?? ""
        switch volume.reclaimPolicy {
        case "Recycle": return "No recycler plugin found for the volume!"
        case "Delete" where maker.isEmpty && volume.record.parseSpec()["csi"] == nil:
            if let path = volume.record.parseSpec()["hostPath"]?["path"]?.string,
                !path.hasBytePrefix("/tmp/")
            {
                return "host_path deleter only supports /tmp/.+ but received provided \(path)"
            }
            return "error getting deleter volume plugin for volume \"\(volume.key.name)\": no "
                + "deletable volume plugin matched"
        default: return nil
        }
    }

    /// Whether the claim that the volume was for has another.
    private static func isPassedOver(_ volume: VolumeRecord, by claim: ClaimRecord) -> Bool {
        !claim.volumeName.isEmpty && claim.volumeName != volume.key.name
    }

    /// Frees a volume that its claim has no use for; one that was made for the claim goes instead.
    /// What a user reserved stays reserved for a claim of that name.
    private static func release(of volume: VolumeRecord, in state: ClusterState) -> JSON? {
        let isMadeForIt = volume.reclaimPolicy == "Delete" && volume.isProvisioned
        guard !isMadeForIt, let claim = volume.claim.flatMap(state.claim),
            claim.uid == volume.claimUID, isPassedOver(volume, by: claim)
        else { return nil }
        let mark = ClaimRecord.boundByController
        var patch: JSON = ["metadata": ["uid": .string(volume.record.uid)]]
        if volume.record.parseMetadata().annotations[mark] == nil {
            patch["spec"] = ["claimRef": ["uid": .null]]
        } else {
            patch[path: ["metadata", "annotations", mark]] = .null
            patch["spec"] = ["claimRef": .null]
        }
        return patch
    }

    private static func phase(of volume: VolumeRecord, in state: ClusterState) -> String {
        guard let key = volume.claim, !volume.claimUID.isEmpty else { return "Available" }
        guard let claim = state.claim(key), claim.uid == volume.claimUID,
            !isPassedOver(volume, by: claim)
        else { return "Released" }
        return "Bound"
    }
}
