import Base
import Objects

/// Connects ``CSIVolumeManager`` to the Pods and the Node.
extension KubeletCore {
    var csiNodeKey: ObjectKey { ObjectKey(.csiNodes, name: configuration.nodeName) }

    mutating func advanceCSI(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        // A Pod's turn may change its demand, such as when it has stopped for a lost attachment.
        while csi.isDue(now) {
            let document: Node? = node.document
            let csiNode: CSINode? = (sources.documents[csiNodeKey] ?? nil).map(CSINode.init)
            let areAdmitted: Bool = hasAdoptedPods
            var changed: [String] = []
            withCSI(now, &out) {
                changed = $0.advance(document, csiNode, knowsPods: areAdmitted, &$1)
            }
            for uid in changed { withPod(uid, now, &out) { $0.advance(&$1) } }
            let name: String = CSIRegistry.nodeIDAnnotation
            if let ids = csi.registry.nodeIDs, ids != node.annotations[name] {
                node.annotations[name] = ids
            }
        }
    }

    /// Lets the manager act, and carries out what it asks for.
    mutating func withCSI(
        _ now: Instant, _ out: inout Outbox<KubeletEffect>,
        _ body: (inout CSIVolumeManager, inout CSITurn) -> Void
    ) {
        var turn: CSITurn = CSITurn(configuration, tickets: tickets, at: now, wall: wall)
        body(&csi, &turn)
        tickets = turn.tickets
        for effect in turn.effects { out.append(effect) }
        for (uid, event) in turn.events {
            guard let uid, let pod = pods[uid], pod.isInAPI else {
                recordOnNode(event.reason, event.message, isWarning: event.isWarning, now)
                continue
            }
            let subject: EventRecorder.Subject = EventRecorder.Subject(
                kind: "Pod", namespace: pod.key.namespace, name: pod.key.name, uid: uid)
            events.record(event, on: subject, now: now, wall: wall, name: eventName())
        }
    }
}
