import Base
import JSON
package import Objects

/// Sets ``LocalProvisioner/createdAnnotation`` once a container has run on a local volume. The API
/// keeps that fact, because a node loses its own records together with its disk.
package enum VolumeUseController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        if change.key.resource == .persistentVolumes { return [change.key] }
        guard change.key.resource == .pods, state.pod(change.key)?.claims.isEmpty == false
        else { return [] }
        return [change.key]
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard key.resource == .pods else { return adopt(key, in: state, at: context.wall) }
        guard let pod = state.pod(key) else { return .nothing }
        var result: Reconciliation = Reconciliation()
        for claim in pod.claims.compactMap(state.claim) {
            guard let volume = state.volume(of: claim)?.record,
                let node = LocalProvisioner.node(of: volume.json), node == pod.nodeName,
                volume.metadata.annotations[LocalProvisioner.createdAnnotation] == nil,
                hasRun(pod.pod, on: claim)
            else { continue }
            let mark: JSON = [LocalProvisioner.createdAnnotation: "true"]
            result.propose(
                .patch(
                    volume.key, ["metadata": ["uid": .string(volume.uid), "annotations": mark]]),
                why: "a Pod has used it")
        }
        return result
    }

    /// A volume from before version 0.17 was provisioned for a Pod that had been scheduled. So it
    /// counts as used, once that Pod has had time to start. Its age counts either way, since the
    /// leader's clock may be behind.
    private static func adopt(_ key: ObjectKey, in state: ClusterState, at now: WallTime)
        -> Reconciliation
    {
        guard let volume = state.record(key), LocalProvisioner.node(of: volume.json) != nil,
            volume.metadata.annotations[LocalProvisioner.trackedAnnotation] == nil
        else { return .nothing }
        var result: Reconciliation = Reconciliation()
        guard max(now - volume.createdAt, volume.createdAt - now) > .minutes(10) else {
            result.requeue(after: .minutes(1))
            return result
        }
        var marks: JSON = [LocalProvisioner.trackedAnnotation: "true"]
        let claim: ClaimRecord? = VolumeRecord(volume).claim.flatMap(state.claim)
        if claim?.record.metadata.controller?.kind != "Pod" {
            marks[LocalProvisioner.createdAnnotation] = "true"
        }
        result.propose(
            .patch(key, ["metadata": ["uid": .string(volume.uid), "annotations": marks]]),
            why: "an earlier version has provisioned it")
        return result
    }

    /// Generic ephemeral volumes do not count: they may start empty again, as an emptyDir does.
    private static func hasRun(_ pod: Pod, on claim: ClaimRecord) -> Bool {
        let mounted: [JSON?] = (pod.initContainers + pod.containers)
            .flatMap { $0.json["volumeMounts"]?.array ?? [] }.map { $0["name"] }
        let isMounted: Bool = pod.volumes.contains {
            $0["persistentVolumeClaim"]?["claimName"]?.string == claim.key.name
                && mounted.contains($0["name"])
        }
        guard isMounted else { return false }
        if pod.containerStatuses.contains(where: { $0["state"]?["running"] != nil }) { return true }
        // A finished Pod outlives its PVC, so it may have used an earlier one of that name.
        return pod.phase == "Succeeded"
            && pod.status["startTime"].time.map { $0 >= claim.record.createdAt } == true
    }
}
