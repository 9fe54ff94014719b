import Base
import Objects

extension ClusterState {
    /// Whether the Pod has a number in a StatefulSet, and a name that must not be there twice. One
    /// that the set has released keeps the name that the set will use again. Replicas with a
    /// ``Mobility`` are treated alike.
    func isNumbered(_ pod: PodRecord) -> Bool {
        pod.mobility != nil || record(pod.key)?.controller?.kind == Resource.statefulSets.kind
    }

    /// Whether the Pod must stay in the API for as long as it may run: its presence is what keeps
    /// others from its name or its volumes.
    func mustStopBeforeRemoval(_ pod: PodRecord) -> Bool {
        isNumbered(pod) || (!pod.isFinished && !exclusiveVolumes(of: pod).isEmpty)
    }

    /// Whether the Pod is a replica that only fencing can move quickly, because of its volumes.
    func needsFencingForVolumes(_ pod: PodRecord) -> Bool {
        !pod.claims.isEmpty && record(pod.key)?.controller?.keepsReplicas == true
            && !exclusiveVolumes(of: pod).isEmpty
    }

    /// Whether the Pod's node is known to stop it when its lease ends. Version 0.13 stops only
    /// StatefulSet Pods, and starts none with a CSI volume.
    func isFenced(_ pod: PodRecord) -> Bool {
        guard isNumbered(pod), pod.mobility != .pending else { return false }
        let document: Pod = pod.pod
        return document.fencedAfter != nil
            && (document.isOfStatefulSet || needsFencingForVolumes(pod))
    }

    /// How long the lost machine of a numbered Pod may still run it (``Fencing``); nil when nobody
    /// can say, as of a machine that is there, and when the Pod is not fenced.
    func fenceTime(of pod: PodRecord, _ context: ControlContext) -> Span? {
        guard let toleration = pod.pod.fencedAfter, let name = pod.nodeName else { return nil }
        return fenceTime(
            ofNode: name, toleration: toleration, hasVolumes: !exclusiveVolumes(of: pod).isEmpty,
            context)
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
