import Base
import JSON
package import Objects

/// Binds claims to volumes, and makes volumes for claims of the built-in class.
///
/// One write of a claim is under way at a time, and each is worked out from what the objects say:
///
///     no volume ──► reserved (claimRef of the volume) ──► named (volumeName of claim) ──► Bound
package enum ClaimController: Controller {
    static let component = "persistentvolume-controller"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .persistentVolumeClaims: return [change.key]
        case .persistentVolumes:
            let (old, new): (VolumeRecord?, VolumeRecord?) =
                (change.old.map(VolumeRecord.init), change.new.map(VolumeRecord.init))
            var keys: [ObjectKey] = [old?.claim, new?.claim].compactMap { $0 }
            keys += state.keys(.persistentVolumeClaims, referringTo: change.key)
            // One that is free, or gone, changes what the claims that wait can have.
            guard new?.claim == nil, let volume = new ?? old else { return keys }
            return keys
                + state.unboundClaims(ofClass: volume.className)
                .filter { state.claim($0).map(volume.satisfies) ?? false }
        case .storageClasses: return state.unboundClaims(mayHaveClass: change.key.name)
        case .pods:
            // A claim that waits says for whom.
            return change.old == nil ? state.pod(change.key)?.claims ?? [] : []
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let claim = state.claim(key), !claim.record.isBeingDeleted else { return .nothing }
        guard let volume = state.volume(of: claim) else {
            return claim.volumeName.isEmpty
                ? search(claim, in: state, context) : lose(claim, "ClaimLost")
        }
        guard volume.claim == nil || volume.isReserved(for: claim) else {
            return lose(claim, "ClaimMisbound")
        }
        if !claim.isBound, volume.claim == nil, let mismatch = volume.mismatch(with: claim) {
            return wait(
                claim, isWarning: true, "VolumeMismatch",
                "Cannot bind to requested volume \"\(volume.key.name)\": \(mismatch)")
        }
        return bind(claim, volume)
    }

    // MARK: A volume that is there

    private static func bind(_ claim: ClaimRecord, _ volume: VolumeRecord) -> Reconciliation {
        var result = Reconciliation()
        if volume.claimUID != claim.uid {
            var document = volume.record.parse()
            document[path: ["spec", "claimRef"]] = claim.reference
            if volume.claim == nil {
                document[path: ["metadata", "annotations", ClaimRecord.boundByController]] = "yes"
            }
            // With the version that was seen, so that no volume is given to two claims.
            result.propose(
                .update(.persistentVolumes, document), why: "the claim fits the volume")
        } else if !claim.isBound {
            var annotations: JSON = [ClaimRecord.bindCompleted: "yes"]
            var patch: JSON = ["metadata": ["uid": .string(claim.uid)]]
            if claim.volumeName.isEmpty {
                annotations[ClaimRecord.boundByController] = "yes"
                patch["spec"] = ["volumeName": .string(volume.key.name)]
            }
            // It tells those who make volumes, and this one was there.
            if claim.selectedNode != nil, !volume.isProvisioned {
                annotations[ClaimRecord.selectedNode] = .null
            }
            patch["metadata"]?["annotations"] = annotations
            result.propose(.patch(claim.key, patch), why: "the volume is the claim's")
        } else if claim.phase != "Bound" {
            var status: JSON = [
                "phase": "Bound", "accessModes": .array(volume.accessModes.map { .string($0) }),
                "capacity": volume.record.parseSpec()["capacity"] ?? [:],
            ]
            // The kubelet grows the file system only of a claim that is smaller than its volume.
            if let size = volume.sizeBeforeResize { status["capacity"]?["storage"] = .string(size) }
            if !volume.attributesClass.isEmpty {
                status["currentVolumeAttributesClassName"] = .string(volume.attributesClass)
            }
            result.propose(
                .patchStatus(claim.key, uid: claim.uid, status),
                why: "claim and volume name each other")
        } else if claim.request > claim.capacity {
            result.events = [
                event(
                    claim, "ExternalExpanding",
                    "waiting for an external controller to expand this PVC")
            ]
        }
        return result
    }

    /// The volume that the claim names is gone or another claim's.
    private static func lose(_ claim: ClaimRecord, _ reason: String) -> Reconciliation {
        guard claim.isBound else {
            var result = Reconciliation.refused("its volume is not there or not free")
            if reason == "ClaimMisbound" {
                result.events = [
                    event(
                        claim, isWarning: true, "FailedBinding",
                        "volume \"\(claim.volumeName)\" already bound to a different claim.")
                ]
            }
            return result
        }
        guard claim.phase != "Lost" else { return .nothing }
        let message = reason == "ClaimLost"
            ? "Bound claim has lost its PersistentVolume. Data on the volume is lost!"
            : "Two claims are bound to the same volume, this one is bound incorrectly"
        let status: JSON = [
            "phase": "Lost", "accessModes": .null, "capacity": .null,
            "currentVolumeAttributesClassName": .null,
        ]
        var result = Reconciliation()
        result.propose(
            .patch(claim.key, ["status": status], subresource: "status"),
            why: "its volume is gone", event: event(claim, isWarning: true, reason, message))
        return result
    }

    // MARK: A volume to be found or made

    private static func search(
        _ claim: ClaimRecord, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let className = claim.className else { return settle(claim, in: state) }
        let storage = ClassRecord.named(className, in: state)
        if storage?.waitsForConsumer == true, claim.selectedNode == nil {
            return waitForPod(claim, in: state)
        }
        let node = claim.selectedNode.flatMap(state.node(named:))
        if let volume = state.freeVolume(for: claim, on: node) { return bind(claim, volume) }
        guard let storage else { return settle(claim, in: state) }
        guard storage.makesVolumes else {
            return refuse(claim, "no volume plugin matched name: \(storage.provisioner)")
        }
        guard storage.provisioner == LocalProvisioner.name else {
            return waitForProvisioner(claim, storage.provisioner)
        }
        return provision(claim, storage, node, in: state)
    }

    private static func waitForPod(
        _ claim: ClaimRecord, in state: ClusterState
    ) -> Reconciliation {
        let names = state.pods(using: claim.key).filter { $0.nodeName == nil }.map(\.key.name)
        guard !names.isEmpty else {
            return wait(
                claim, "WaitForFirstConsumer",
                "waiting for first consumer to be created before binding")
        }
        return wait(
            claim, "WaitForPodScheduled",
            "waiting for \(names.count == 1 ? "pod" : "pods") \(names.joined(separator: ",")) to "
                + "be scheduled")
    }

    private static func adopt(_ claim: ClaimRecord, _ storage: ClassRecord) -> Reconciliation {
        var result = Reconciliation()
        result.propose(
            .patch(
                claim.key,
                [
                    "metadata": ["uid": .string(claim.uid)],
                    "spec": ["storageClassName": .string(storage.name)],
                ]),
            why: "it names no class, and this one is the default")
        return result
    }

    /// Nothing makes a volume for the claim; one that is there must do.
    private static func settle(_ claim: ClaimRecord, in state: ClusterState) -> Reconciliation {
        if let volume = state.freeVolume(for: claim, on: nil) { return bind(claim, volume) }
        if claim.className == nil, let found = ClassRecord.chosenByDefault(in: state) {
            return adopt(claim, found)
        }
        if claim.className == aliasClassName { return createAliasClass() }
        if let name = claim.className, !name.isEmpty {
            return refuse(claim, "storageclass.storage.k8s.io \"\(name)\" not found")
        }
        return wait(
            claim, "FailedBinding",
            "no persistent volumes available for this claim and no storage class is set")
    }

    private static func refuse(_ claim: ClaimRecord, _ message: String) -> Reconciliation {
        wait(claim, isWarning: true, "ProvisioningFailed", message)
    }

    /// The claim stays as it is, and an Event says why.
    private static func wait(
        _ claim: ClaimRecord, isWarning: Bool = false, _ reason: String, _ message: String
    ) -> Reconciliation {
        var result = Reconciliation.refused(message)
        result.events = [event(claim, isWarning: isWarning, reason, message)]
        return result
    }

    /// Another program makes the volume; annotations tell it so.
    private static func waitForProvisioner(
        _ claim: ClaimRecord, _ provisioner: String
    ) -> Reconciliation {
        var result = Reconciliation.refused("the provisioner \(provisioner) has made no volume yet")
        result.events = [
            event(
                claim, "ExternalProvisioning",
                "Waiting for a volume to be created either by the external provisioner "
                    + "'\(provisioner)' or manually by the system administrator. If volume "
                    + "creation is delayed, please verify that the provisioner is running and "
                    + "correctly registered.")
        ]
        let (names, present) = (ClaimRecord.provisionerAnnotations, claim.annotations)
        guard names.contains(where: { present[$0] != provisioner }) else { return result }
        var annotations: JSON = [:]
        for name in names { annotations[name] = .string(provisioner) }
        result.propose(
            .patchMetadata(claim.key, uid: claim.uid, ["annotations": annotations]),
            why: "its provisioner waits for the annotations")
        return result
    }

    static func event(
        _ claim: ClaimRecord, isWarning: Bool = false, _ reason: String, _ message: String
    ) -> EventDraft {
        EventDraft(
            about: claim.key, uid: claim.uid, isWarning: isWarning, reason: reason,
            message: message, component: component)
    }
}
