import Base
import Objects

extension ClusterState {
    /// Whether the Pod has a number in a StatefulSet, and a name that must not be there twice. One
    /// that the set has released keeps the name that the set will use again.
    func isNumbered(_ pod: PodRecord) -> Bool {
        pod.mobility != nil || record(pod.key)?.controller?.kind == Resource.statefulSets.kind
    }

    /// Whether the Pod's node is known to stop it when its lease ends.
    func isFenced(_ pod: PodRecord) -> Bool {
        isNumbered(pod) && pod.mobility != .pending && pod.pod.fencedAfter != nil
    }

    /// How long the lost machine of a numbered Pod may still run it (``Fencing``); nil when nobody
    /// can say, as of a machine that is there, and when the Pod is not fenced.
    func fenceTime(of pod: PodRecord, _ context: ControlContext) -> Span? {
        guard var toleration = pod.pod.fencedAfter, let name = pod.nodeName,
            let contact = lastContact(of: name)
        else { return nil }
        // A Node that was deleted may have announced a restart.
        if node(named: name)?.isRestarting ?? true {
            toleration = toleration + Fencing.restartGrace
        }
        let end = context.configuration.fencing.replacement(
            after: contact, toleration: toleration)
        return end - context.now
    }
}
