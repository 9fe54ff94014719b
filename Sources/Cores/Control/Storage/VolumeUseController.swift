import Base
import JSON
package import Objects

/// Sets ``LocalProvisioner/createdAnnotation`` once a container has run on a local volume. The API
/// keeps that fact, because a node loses its own records together with its disk.
package enum VolumeUseController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .pods, state.pod(change.key)?.claims.isEmpty == false
        else { return [] }
        return [change.key]
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let pod = state.pod(key) else { return .nothing }
        var result: Reconciliation = Reconciliation()
        for claim in pod.claims.compactMap(state.claim) {
            guard let volume = state.volume(of: claim)?.record,
                let node = LocalProvisioner.node(of: volume.parse()), node == pod.nodeName,
                volume.parseMetadata().annotations[LocalProvisioner.createdAnnotation] == nil,
                hasRun(pod.parse(), on: claim)
            else { continue }
            let mark: JSON = [LocalProvisioner.createdAnnotation: "true"]
            result.propose(
                .patch(
                    volume.key, ["metadata": ["uid": .string(volume.uid), "annotations": mark]]),
                why: "a Pod has used it")
        }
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
