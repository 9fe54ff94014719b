import Base
import JSON
import Objects

/// When and how a Pod leaves a Node that is tainted or lost (`taint-eviction-controller`).
struct Eviction {
    enum Kind {
        /// Its kubelet stops it, now or when it is back.
        case graceful
        /// It leaves the API at once, although it may still run.
        case forced
        /// It leaves the API at once: its node has stopped it.
        case fenced
    }

    let pod: PodRecord
    let kind: Kind
    /// Zero or less when it is due.
    let wait: Span

    func propose(in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation)
    {
        let isGraceful = kind == .graceful
        if isGraceful || state.isHeld(pod) { mark(context, &result) }
        result.move(
            pod, as: kind == .fenced ? state.origin(after: pod) : nil,
            gracePeriodSeconds: isGraceful ? nil : 0,
            why: isGraceful
                ? "it does not tolerate a taint of its Node" : "its node is unreachable")
        if kind == .fenced {
            let message =
                "Node \(pod.nodeName ?? "") did not renew its lease, so the Pod was fenced and "
                + "is replaced on another node"
            result.events.append(
                EventDraft(
                    about: pod.key, uid: pod.uid, isWarning: true, reason: "Fenced",
                    message: message, component: "node-controller"))
        }
        result.events.append(
            EventDraft(
                about: pod.key, uid: pod.uid, reason: "TaintManagerEviction",
                message: "Marking for deletion Pod \(pod.key.namespace)/\(pod.key.name)",
                component: "taint-eviction-controller"))
    }

    /// Says why the Pod goes, and that it failed when its kubelet will not say so.
    private func mark(_ context: ControlContext, _ result: inout Reconciliation) {
        var status: JSON = .object([:])
        if pod.parse().condition("DisruptionTarget")?.isTrue != true {
            var condition = Condition(
                type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager",
                message: "Taint manager: deleting due to NoExecute taint")
            condition.json["lastTransitionTime"] = .string(context.wall.rfc3339)
            status["conditions"] = [condition.json]
        }
        if kind != .graceful, !pod.isFinished { status["phase"] = "Failed" }
        guard status != .object([:]) else { return }
        result.propose(
            .patch(pod.key, ["status": status], subresource: "status"),
            why: "it is about to be evicted")
    }
}

extension Eviction {
    /// Nil when the Pod stays for as long as nothing changes.
    ///
    /// - Parameter taints: the Node's NoExecute taints.
    init?(
        of pod: PodRecord, from node: NodeRecord, _ taints: [Taint], in state: ClusterState,
        _ context: ControlContext
    ) {
        guard !state.isDeletionUnderWay(uid: pod.uid) else { return nil }
        let isLost = state.isMachineLost(node.name)
        // An operator vouches that nothing runs on the lost node.
        let isOutOfService = isLost && taints.contains { $0.key == WellKnownTaint.outOfService }
        let failover: FailoverClass = FailoverClass(of: pod, in: state)
        // A node whose daemon said goodbye fences like one that is cut off.
        if state.isMachineAway(node.name), !isOutOfService, failover.policy == .fence,
            failover.isFenced
        {
            guard let wait = state.fenceTime(of: pod, context) else { return nil }
            self.init(pod: pod, kind: .fenced, wait: wait)
            return
        }
        // A Pod that is not fenced keeps its name and volumes until its kubelet has stopped it.
        let isForced = isOutOfService || (isLost && !failover.mustStopBeforeRemoval)
        guard isForced || !pod.isBeingDeleted else { return nil }
        var wait = taints.compactMap { Self.wait(of: pod, for: $0, on: node, in: state, context) }
            .min()
        // What was to go goes, whatever it tolerates (`gcTerminating`).
        if isOutOfService, pod.isBeingDeleted { wait = .zero }
        guard let wait else { return nil }
        self.init(pod: pod, kind: isForced ? .forced : .graceful, wait: wait)
    }

    /// How much longer the Pod tolerates the taint; nil for ever.
    private static func wait(
        of pod: PodRecord, for taint: Taint, on node: NodeRecord, in state: ClusterState,
        _ context: ControlContext
    ) -> Span? {
        guard var age = state.age(of: taint, on: node, context),
            let tolerated = toleration(of: pod, for: taint, in: state, context)
        else { return nil }
        // A Pod that comes to a tainted Node has its time, too. One of the future was created
        // before the clock was set back.
        if pod.createdAt < context.wall + .minutes(1) {
            age = min(age, max(.zero, context.wall - pod.createdAt))
        }
        return tolerated - age
    }

    /// How long the Pod tolerates the taint; nil for ever.
    static func toleration(
        of pod: PodRecord, for taint: Taint, in state: ClusterState, _ context: ControlContext
    ) -> Span? {
        if state.hasDefaultToleration(pod, of: taint) {
            return pod.isBeingDeleted && FailoverClass(of: pod, in: state).mayRunTwice
                ? state.evictionDelay(onNode: pod.nodeName, context)
                : .seconds(Toleration.defaultSeconds)
        }
        // Of several that match the first decides (`GetMatchingTolerations`).
        if let match = pod.parse().tolerations.first(where: { $0.tolerates(taint) }) {
            return match.tolerationSeconds.map { .seconds(max(0, $0)) }
        }
        let configured = context.configuration.defaultTolerationSeconds
        return .seconds(pod.defaultTolerations.covers(taint) ? configured ?? 0 : 0)
    }
}
