import Objects

extension ClusterState {
    /// Tells a Pod on a lost node why it is not moved.
    func waitingEvent(for pod: PodRecord, component: String) -> EventDraft? {
        guard isActive(pod), !pod.belongsToNode,
            let obstacle = FailoverClass(of: pod, in: self).obstacle(in: self)
                ?? ([.pinned, .pending].contains(pod.mobility) ? .unconfirmed : nil)
        else { return nil }
        let message: String =
            "Waiting for node \(pod.nodeName ?? "") to return: \(obstacle.reason). For a faster "
            + "failover, \(obstacle.fix)"
        return EventDraft(
            about: pod.key, uid: pod.uid, isWarning: true, reason: "FailoverWaiting",
            message: EventDraft.brief(message), component: component)
    }

    /// Tells a Pod that it cannot run because all nodes that reach one of its volumes are lost.
    func strandedVolumeEvent(for pod: PodRecord, component: String) -> EventDraft? {
        for claim in lastingClaims(of: pod) {
            guard let volume = volume(of: claim) else { continue }
            let homes: [String] = nodes.values.filter(volume.isReachable).map(\.name).sorted()
            guard !homes.isEmpty, homes.allSatisfy(isMachineLost) else { continue }
            let message: String =
                "Waiting for node \(homes.joined(separator: " or ")) to return: no other node can "
                + "reach the volume of PVC \"\(claim.key.name)\". To start elsewhere without its "
                + "data, delete the PVC and force-delete the Pod"
            return EventDraft(
                about: pod.key, uid: pod.uid, isWarning: true, reason: "VolumeNodeUnreachable",
                message: EventDraft.brief(message), component: component)
        }
        return nil
    }
}

extension PodRecord {
    /// A DaemonSet's Pod or a static one, which nobody expects to move.
    var belongsToNode: Bool {
        controller?.kind == Resource.daemonSets.kind || controller?.kind == Resource.nodes.kind
    }
}
