import Base
import Objects

extension ClusterState {
    /// How long the lost machine of a numbered Pod may still run it (``Fencing``); nil when nobody
    /// can say, as of a machine that is there, and when the Pod is not fenced.
    func fenceTime(of pod: PodRecord, _ context: ControlContext) -> Span? {
        guard let toleration = pod.parse().fencedAfter, let name = pod.nodeName else { return nil }
        let hasVolumes: Bool = !FailoverClass(of: pod, in: self).exclusiveVolumes.isEmpty
        return fenceTime(ofNode: name, toleration: toleration, hasVolumes: hasVolumes, context)
    }

    /// - Parameter hasVolumes: whether the node's watchdog must have fired, too.
    func fenceTime(
        ofNode name: String, toleration: Span, hasVolumes: Bool, _ context: ControlContext
    ) -> Span? {
        guard let contact = lastContact(of: name) else { return nil }
        var delay: Span = toleration
        // A Node that was deleted may have announced a restart, or had a watchdog.
        if node(named: name)?.isRestarting ?? true { delay = delay + Fencing.restartGrace }
        if hasVolumes, node(named: name)?.hasWatchdog ?? true {
            delay = delay + Fencing.watchdogTimeout
        }
        return context.configuration.fencing.replacement(after: contact, toleration: delay)
            - context.now
    }
}
