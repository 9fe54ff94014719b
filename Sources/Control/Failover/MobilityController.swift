import Base
import JSON
package import Objects

/// Keeps the condition `podmesh.io/Movable` (``Mobility``) of StatefulSet Pods and of replicas with
/// an exclusive CSI volume, which decides whether they are fenced. It does not change while the
/// Pod's node is away and could not learn of it.
package enum MobilityController: Controller {
    /// How often a Pod is checked whose mobility depends on Pods outside its StatefulSet.
    private static let recheckPeriod: Span = .seconds(30)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .pods:
            let pod = state.pod(change.key)
            guard let known = pod ?? change.oldPod, known.nodeName != nil else { return [] }
            guard let set = change.record?.controller, set.kind == Resource.statefulSets.kind else {
                return known.mobility == nil && known.claims.isEmpty ? [] : [change.key]
            }
            let hasMoved = change.old != nil && change.oldPod?.nodeName != pod?.nodeName
            guard hasMoved, Pinning.dependsOnOtherPods(known) else { return [change.key] }
            return state.pods(controlledBy: set.uid).map(\.key)
        case .nodes:
            if let old = change.old, let new = change.new,
                Pinning.areAlike(NodeRecord(old), NodeRecord(new))
            {
                return []
            }
            return subjects(in: state)
        case .csiNodes:
            func drivers(_ record: ObjectRecord?) -> [String] {
                CSINode(record?.json ?? [:]).drivers.map(\.name)
            }
            return drivers(change.old) == drivers(change.new) ? [] : subjects(in: state)
        case .persistentVolumes:
            let claim = change.record.flatMap { VolumeRecord($0).claim }
            return claim.map { state.pods(using: $0).map(\.key) } ?? []
        case .persistentVolumeClaims: return state.pods(using: change.key).map(\.key)
        default: return []
        }
    }

    /// All Pods that may need the condition.
    private static func subjects(in state: ClusterState) -> [ObjectKey] {
        state.records(.statefulSets).flatMap { state.pods(controlledBy: $0.uid) }.map(\.key)
            + state.csiVolumesByName.keys.flatMap(state.users(ofVolume:)).map(\.pod.key)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.pod(key), state.isActive(record),
            state.isNumbered(record) || state.needsFencingForVolumes(record),
            let node = record.nodeName, state.isMachineAlive(node)
        else { return .nothing }
        let pod = record.withDocument
        var result = Reconciliation()
        if Pinning.dependsOnOtherPods(pod) { result.requeue(after: recheckPeriod) }
        let obstacle =
            pod.pod.isOfStatefulSet || state.needsFencingForVolumes(pod)
            ? Pinning.obstacle(of: pod, in: state) : "no controller would replace it"
        let wanted: Mobility =
            switch pod.mobility {
            case _ where obstacle != nil: .pinned
            case .pinned, .pending: .pending
            case .movable: .movable
            case nil: pod.pod.isOfStatefulSet ? .movable : .pending
            }
        guard wanted != pod.mobility else { return result }
        result.propose(
            wanted.write(on: pod.pod, obstacle: obstacle ?? "", at: context.wall.rfc3339),
            why: obstacle ?? "it can run on another node")
        return result
    }
}
