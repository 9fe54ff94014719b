import Base
import Objects

/// The end of a machine that is about to be switched off.
struct Shutdown: Sendable {
    /// Until then all Pods end but the critical ones, which follow until the end.
    var othersDeadline: Instant
    var deadline: Instant
    let start: Instant
    /// See ``KubeletConfiguration/keepsPodsOnShutdown``.
    let keepsPods: Bool
    var isTurnOfCritical = false
    var hasEnded = false
    /// When the next Pod stops waiting for its replacement.
    var handoverDeadline: Instant?

    /// How long the leader may take to say which replicas are being replaced.
    private static let noticeTime: Span = .seconds(3)

    private func end(of pod: PodLifecycle) -> Instant { pod.isCritical ? deadline : othersDeadline }

    func mayDrain(_ pod: PodLifecycle, at now: Instant) -> Bool {
        keepsPods && end(of: pod) - now >= PodLifecycle.drainTime * 2
    }

    /// Until when a replica runs on, for the leader to delete it once its replacement is Ready. A
    /// quarter of its time is left for it to stop.
    func handover(of lifecycle: PodLifecycle) -> Instant? {
        let pod: Pod = lifecycle.pod
        guard keepsPods, lifecycle.stage == .active, pod.isReady, pod.mobility == nil,
            pod.metadata.controller?.keepsReplicas == true
        else { return nil }
        let time: Span = end(of: lifecycle) - start
        let notice: Span = min(Self.noticeTime, time.scaled(by: 0.25))
        return start + (pod.isHandingOver ? time.scaled(by: 0.75) : notice)
    }
}

/// Ends all Pods in order, so that they are missed neither by their clients nor by their
/// controllers (`pkg/kubelet/nodeshutdown`). The Node takes no more from the beginning on.
extension KubeletCore {
    var shutdownDeadline: Instant? {
        guard let shutdown else { return nil }
        return shutdown.handoverDeadline
            ?? (shutdown.isTurnOfCritical ? nil : shutdown.othersDeadline)
    }

    mutating func onShutdown(_ grace: Span, _ criticalGrace: Span, _ now: Instant) {
        guard shutdown == nil else { return }
        shutdown = Shutdown(
            othersDeadline: now + (grace - criticalGrace), deadline: now + grace, start: now,
            keepsPods: configuration.keepsPodsOnShutdown)
        node.isShuttingDown = true
        recordOnNode("Shutdown", "Shutdown manager detected shutdown event", now)
    }

    mutating func advanceShutdown(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard let shutdown, !shutdown.hasEnded else { return }
        self.shutdown?.handoverDeadline = nil
        if !shutdown.isTurnOfCritical {
            let others = order.filter { pods[$0]?.isCritical == false }
            end(others, by: shutdown.othersDeadline, now, &out)
            // CSI drivers are critical Pods as a rule, and must outlive their mounts.
            let isBusy: Bool = others.contains(where: isEnding) || csi.isUnmounting
            guard now >= shutdown.othersDeadline || !isBusy else { return }
            self.shutdown?.isTurnOfCritical = true
        }
        end(order, by: shutdown.deadline, now, &out)
        guard !order.contains(where: isEnding) else { return }
        self.shutdown?.hasEnded = true
        out.append(.podsEnded)
    }

    private mutating func end(
        _ uids: [String], by deadline: Instant, _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        for uid in uids where pods[uid]?.mustHurry(to: deadline) == true {
            if let pod = pods[uid], let until = shutdown?.handover(of: pod), until > now {
                let earliest: Instant = min(until, shutdown?.handoverDeadline ?? until)
                shutdown?.handoverDeadline = earliest
                continue
            }
            withPod(uid, now, &out) { $0.endWithMachine(by: deadline, &$1) }
        }
    }

    /// Something of the Pod runs, or the API was not told of its end yet.
    private func isEnding(_ uid: String) -> Bool {
        guard let pod = pods[uid] else { return false }
        if pod.stage == .active, pod.suspension != nil {
            return !pod.hasStopped || pod.report.isWriting
        }
        return ![.finished, .removed].contains(pod.stage) || pod.report.isWriting
    }
}

extension PodLifecycle {
    func mustHurry(to deadline: Instant) -> Bool {
        switch stage {
        case .active: suspension == nil
        case .terminating: terminationDeadline.map { $0 > deadline } ?? false
        case .finishing, .finished, .removed: false
        }
    }

    /// Suspends the Pod, ends it as Failed, or hastens its deletion.
    mutating func endWithMachine(by deadline: Instant, _ turn: inout PodTurn) {
        let left = max(0, (deadline - turn.instant).nanoseconds / 1_000_000_000)
        if stage == .terminating {
            shortenGrace(to: left, &turn)
        } else if outlivesShutdown(turn.configuration) {
            beginDrain(turn)
            suspension = deadline
        } else {
            let message = Pod.shutdownMessage
            beginFailure(Failure(reason: "Terminated", message: message))
            disruption = message
            finishingGrace = min(pod.terminationGracePeriodSeconds, left)
        }
        advance(&turn)
    }
}
