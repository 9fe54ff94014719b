import Base
import JSON
import Objects

/// Whether a Pod that is new here may start (`canAdmitPod`).
extension KubeletCore {
    /// Why it may not; nil when it may. Others may have to end for a critical one.
    mutating func refusal(
        of new: PodLifecycle, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> PodLifecycle.Failure? {
        guard shutdown == nil else {
            // Its controller would replace a rejected Pod at once, perhaps on this node again.
            guard !new.outlivesShutdown(configuration) else {
                pods[new.uid]?.suspension = now
                return nil
            }
            return PodLifecycle.Failure(
                reason: "NodeShutdown", message: "Pod was rejected as the node is shutting down.")
        }
        if !new.isCritical, let message = pressureRefusal(of: new.pod, now) {
            return PodLifecycle.Failure(reason: "Evicted", message: message)
        }
        guard let machine = node.machine else { return nil }
        if let refusal = PodAdmission.refusal(of: new.pod, machine, configuration) {
            return refusal
        }
        var others: [Pod] = []
        for uid in order where uid != new.uid {
            guard let pod = pods[uid] else { continue }
            if pod.isHoldingRoom, pod.failure == nil {
                others.append(pod.grantedPod)
            } else if pod.isHoldingPorts, NodeFit.isPortTaken(of: new.pod, by: [pod.pod]) {
                makingRoom[new.uid, default: []].append(uid)
            }
        }
        let fit = NodeFit(machine: machine, podsMax: limits.podsMax, node: node.document)
        let shortages = fit.shortages(of: new.pod, beside: others)
        let mismatch = fit.mismatch(of: new.pod, isStatic: new.isStatic, beside: others)
        guard new.isCritical else { return shortages.first?.refusal ?? mismatch }
        return mismatch ?? makeRoom(for: new, shortages, now, &out)
    }

    /// Ends less important Pods. The critical one waits until they have.
    private mutating func makeRoom(
        for new: PodLifecycle, _ shortages: [NodeFit.Shortage], _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) -> PodLifecycle.Failure? {
        guard !shortages.isEmpty else { return nil }
        let candidates = order.compactMap { uid -> Pod? in
            guard uid != new.uid, let pod = pods[uid], pod.stage == .active,
                new.mayPreempt(pod)
            else { return nil }
            return pod.grantedPod
        }
        let needs = shortages.map { (resource: $0.resource, amount: $0.missing) }
        guard let victims = Preemption(candidates: candidates).victims(for: needs) else {
            let list = needs.map { "(res: \($0.resource), q: \($0.amount)), " }.joined()
            return PodLifecycle.Failure(
                reason: "UnexpectedAdmissionError",
                message: "Unexpected error while attempting to recover from admission failure: "
                    + "preemption: error finding a set of pods to preempt: "
                    + "no set of running pods found to reclaim resources: [\(list)]")
        }
        for victim in victims {
            out.append(.mark("pod preempted for a critical one"))
            withPod(victim.uid, now, &out) { $0.giveWay(&$1) }
        }
        makingRoom[new.uid, default: []] += victims.map(\.uid)
        return nil
    }

    /// Lets Pods start when those have ended whose resources or host ports they take over.
    mutating func settleRoom(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard !makingRoom.isEmpty else { return }
        for uid in makingRoom.keys.sorted() {
            let isMade = (makingRoom[uid] ?? []).allSatisfy { victim in
                guard let pod = pods[victim] else { return true }
                return !pod.hasRunningContainers && !pod.isStarting && !pod.isHoldingPorts
            }
            guard isMade || pods[uid] == nil else { continue }
            makingRoom[uid] = nil
            withPod(uid, now, &out) { $0.advance(&$1) }
        }
    }
}

extension PodLifecycle {
    /// A host port leads to a sandbox until that is stopped.
    fileprivate var isHoldingPorts: Bool {
        sandbox.phase != .none && sandbox.phase != .stopped && NodeFit.hasHostPorts(pod)
    }

    /// The machine does not take the Pod (`rejectPod`).
    mutating func refuse(_ refusal: Failure, _ turn: inout PodTurn) {
        isRefused = true
        startTime = startTime ?? turn.wall
        turn.warn(refusal.reason, refusal.message)
        fail(refusal.reason, "Pod was rejected: \(refusal.message)", &turn)
    }

    fileprivate func mayPreempt(_ other: PodLifecycle) -> Bool {
        if !other.isCritical { return true }
        guard let own = pod.spec["priority"]?.integer,
            let others = other.pod.spec["priority"]?.integer
        else { return false }
        return own > others
    }

    fileprivate mutating func giveWay(_ turn: inout PodTurn) {
        let message = "Preempted in order to admit critical pod"
        disruption = "Pod was preempted by Kubelet to accommodate a critical pod."
        turn.warn("Preempting", message)
        fail("Preempting", message, &turn)
    }
}
