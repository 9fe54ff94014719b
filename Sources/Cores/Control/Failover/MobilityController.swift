import Base
import JSON
package import Objects

/// Keeps the condition `podmesh.io/Movable` (``Mobility``) of Pods that must not run twice, which
/// decides whether they are fenced. It does not change while the Pod's node is away and could not
/// learn of it.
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
                return known.failover.override != nil
                    || FailoverClass(of: known, in: state).needsMobility ? [change.key] : []
            }
            let hasMoved = change.old != nil && change.oldPod?.nodeName != pod?.nodeName
            guard hasMoved, Pinning.dependsOnOtherPods(known) else { return [change.key] }
            return state.pods(controlledBy: set.uid).map(\.key)
        case .deployments where change.old?.isRecreated == false && change.new?.isRecreated == true:
            return state.records(.replicaSets, controlledBy: change.new?.uid ?? "")
                .flatMap { state.pods(controlledBy: $0.uid) }.map(\.key)
        case .nodes:
            if let old = change.old, let new = change.new,
                Pinning.areAlike(NodeRecord(old), NodeRecord(new))
            {
                return []
            }
            return Array(state.failover.classified)
        case .csiDrivers: return state.failover.classified.sorted()
        case .configMaps where change.key == ClusterSettings.key:
            return state.failover.classified.sorted()
        case .csiNodes:
            func drivers(_ record: ObjectRecord?) -> [String] {
                CSINode(record?.parse() ?? [:]).drivers.map(\.name)
            }
            return drivers(change.old) == drivers(change.new)
                ? [] : Array(state.failover.classified)
        case .persistentVolumes:
            let claim = change.record.flatMap { VolumeRecord($0).claim }
            return claim.map { state.pods(using: $0).map(\.key) } ?? []
        case .persistentVolumeClaims: return state.pods(using: change.key).map(\.key)
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let pod = state.pod(key)?.parsed(), state.isActive(pod),
            let node = pod.nodeName, state.isMachineAlive(node)
        else { return .nothing }
        let failover: FailoverClass = FailoverClass(of: pod, in: state)
        var result = Reconciliation()
        if let override = pod.failover.override, override != failover.policy {
            let reason: String = failover.obstacle(in: state)?.reason ?? "it must not run twice"
            result.events.append(
                EventDraft(
                    about: key, uid: pod.uid, isWarning: true, reason: "FailoverOverrideIgnored",
                    message: "The Pod's failover class is \(failover.policy.rawValue), not "
                        + "\(override.rawValue): \(reason)", component: "node-controller"))
        }
        guard failover.needsMobility else { return result }
        if Pinning.dependsOnOtherPods(pod) { result.requeue(after: recheckPeriod) }
        let lasting: FailoverObstacle? = failover.obstacle(in: state)
        let obstacle: String? =
            lasting?.reason
            ?? (state.isPinnedForRestart(pod) ? "the only voter has announced a restart" : nil)
        let wanted: Mobility =
            switch pod.mobility {
            case _ where obstacle != nil: .pinned
            case .pinned, .pending: .pending
            case .movable: .movable
            case nil: pod.parse().isOfStatefulSet ? .movable : .pending
            }
        let isOutdated: Bool = obstacle.map { !pod.parse().isPinned(because: $0) } ?? false
        guard wanted != pod.mobility || isOutdated else { return result }
        result.propose(
            wanted.write(
                on: pod.parse(), obstacle: obstacle ?? "",
                isHeldByVolume: lasting != nil && lasting == failover.lateWrites,
                at: context.wall.rfc3339),
            why: obstacle ?? "it can run on another node")
        return result
    }
}
