import Base
import Objects

/// The end of a machine that is about to be switched off.
struct Shutdown: Sendable {
    /// Until then all Pods end but the critical ones, which follow until the end.
    var othersDeadline: Instant
    var deadline: Instant
    var isTurnOfCritical = false
    var hasEnded = false
}

/// Ends all Pods in order, so that they are missed neither by their clients nor by their
/// controllers (`pkg/kubelet/nodeshutdown`). The Node takes no more from the beginning on.
extension KubeletCore {
    var shutdownDeadline: Instant? {
        guard let shutdown, !shutdown.isTurnOfCritical else { return nil }
        return shutdown.othersDeadline
    }

    mutating func onShutdown(_ grace: Span, _ criticalGrace: Span, _ now: Instant) {
        guard shutdown == nil else { return }
        shutdown = Shutdown(othersDeadline: now + (grace - criticalGrace), deadline: now + grace)
        node.isShuttingDown = true
        recordOnNode("Shutdown", "Shutdown manager detected shutdown event", now)
    }

    mutating func advanceShutdown(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard let shutdown, !shutdown.hasEnded else { return }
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
            withPod(uid, now, &out) { $0.endWithMachine(by: deadline, &$1) }
        }
    }

    /// Something of the Pod runs, or the API was not told of its end yet.
    private func isEnding(_ uid: String) -> Bool {
        guard let pod = pods[uid] else { return false }
        return ![.finished, .removed].contains(pod.stage) || pod.report.isWriting
    }
}

extension PodLifecycle {
    func mustHurry(to deadline: Instant) -> Bool {
        switch stage {
        case .active: true
        case .terminating: terminationDeadline.map { $0 > deadline } ?? false
        case .finishing, .finished, .removed: false
        }
    }

    /// Ends the Pod as Failed, or hastens its deletion.
    mutating func endWithMachine(by deadline: Instant, _ turn: inout PodTurn) {
        let left = max(0, (deadline - turn.instant).nanoseconds / 1_000_000_000)
        if stage == .terminating {
            shortenGrace(to: left, &turn)
        } else {
            let message = "Pod was terminated in response to imminent node shutdown."
            beginFailure(Failure(reason: "Terminated", message: message))
            disruption = message
            finishingGrace = min(pod.terminationGracePeriodSeconds, left)
        }
        advance(&turn)
    }
}
