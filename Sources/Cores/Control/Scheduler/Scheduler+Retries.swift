import Objects

/// Which pending Pods a change of another Pod or of a volume may help. A cluster can have
/// thousands, and each attempt parses the Pod and filters every Node.
extension Scheduler {
    /// The pending Pods whose rules speak of a Pod that has come, gone or changed. Those that only
    /// lack room are left to ``RoomWaiters``.
    static func pendingPods(
        concernedByPod change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard state.hasParkedPods, makesRoom(change, in: state) else { return [] }
        var keys: [ObjectKey] = [change.key] + state.index[.spreading(in: change.key.namespace)]
        for pod in [change.oldPod, state.pod(change.key)].compactMap({ $0 }) {
            keys += state.podsWithAffinity(for: pod).map(\.key)
        }
        guard let before = change.oldPod, case let nodes = vacatedNodes(change, in: state),
            !nodes.isEmpty
        else { return keys.filter(state.isParked) }
        keys += nodes.flatMap { state.nominees(of: $0) }.map(\.key)
        keys += before.claims.flatMap { state.keys(.pods, referringTo: $0) }
        for term in before.affinity?.requiredAway ?? [] {
            keys += term.candidates(from: before.key.namespace, in: state).map(\.key)
        }
        // A nominee keeps free volumes from others, and a writer on a silent node its own.
        if !before.claims.isEmpty,
            before.nominatedNode != nil
                || nodes.contains(where: { state.isMachineAway($0) || limitsVolumes($0, state) })
        {
            keys += podsWithClaims(in: state)
        }
        return keys.filter(state.isParked)
    }

    private static func limitsVolumes(_ node: String, _ state: ClusterState) -> Bool {
        guard let record = state.record(ObjectKey(.csiNodes, name: node)) else { return false }
        return CSINode(record.parse()).drivers.contains { $0.volumesMax != nil }
    }

    /// The Nodes on which the Pod took room that may be free now.
    static func vacatedNodes(_ change: ObjectChange, in state: ClusterState) -> [String] {
        guard let before = change.oldPod, !before.isFinished || !before.claims.isEmpty,
            makesRoom(change, in: state)
        else { return [] }
        return [before.nodeName, before.nominatedNode].compactMap { $0 }
    }

    /// A Pod that ended, is gone from its Node or asks for other resources there, or whose labels
    /// changed what others may do.
    private static func makesRoom(_ change: ObjectChange, in state: ClusterState) -> Bool {
        guard change.old != nil else { return change.new != nil && !state.isWaiting(change.key) }
        guard let before = change.oldPod else { return false }
        guard change.new != nil, let after = state.pod(change.key) else {
            return before.nodeName != nil || before.nominatedNode != nil
        }
        return before.isFinished != after.isFinished || before.labels != after.labels
            || before.nodeName != after.nodeName || before.nominatedNode != after.nominatedNode
            || before.requests != after.requests || before.uid != after.uid
    }

    /// The pending Pods that a change of a claim, or of what provides volumes, may concern.
    static func pendingPods(
        concernedByStorage change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard state.hasParkedPods else { return [] }
        let claims: [ObjectKey]
        switch change.key.resource {
        case .persistentVolumeClaims, .persistentVolumes, .storageClasses:
            claims = ClaimController.keys(affectedBy: change, in: state)
        case .csiStorageCapacities:
            claims = [change.old, change.new].flatMap { $0?.references ?? [] }
                .flatMap { state.unboundClaims(mayHaveClass: $0.name) }
        default: return podsWithClaims(in: state)
        }
        return claims.flatMap { state.keys(.pods, referringTo: $0) }.filter(state.isParked)
    }

    private static func podsWithClaims(in state: ClusterState) -> [ObjectKey] {
        state.parkedPods.filter { state.pod($0)?.claims.isEmpty == false }
    }
}
