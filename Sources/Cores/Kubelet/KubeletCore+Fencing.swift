import Base
import JSON
import Leases
import Objects

/// Connects ``FenceTrack`` and ``RestartNotice`` to the Pods, the guard and the API.
extension KubeletCore {
    /// Returns whether anything follows. It comes several times a second, and mostly nothing does.
    mutating func onContact(
        _ contact: Instant, tenure: UInt64, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        let isAwaited: Bool = csi.onContact(contact, configuration.fencing, at: now)
        // A status that could not be written without a quorum does not wait for its back-off.
        let unreported: [String] =
            fences.hasHeardLately(at: now) ? [] : order.filter { pods[$0]?.report.retry.at != nil }
        let hasOrders: Bool = fences.renew(from: contact, tenure: tenure, at: now)
        for uid in unreported {
            withPod(uid, now, &out) { pod, _ in pod.report.retry.noteSuccess() }
        }
        // A new daemon's runtime may take long to list the containers.
        if knowsPods, !hasAdoptedPods,
            let orders = fences.inheritedOrders(for: waitingPods.values.map(Pod.init))
        {
            out.append(.guardOrders(.pods, orders))
        }
        return isAwaited || hasOrders || !unreported.isEmpty
    }

    /// Why fenced Pods cannot start, and may be stopped although the node has its lease.
    package var guardProblem: String? { fences.problem }

    mutating func onStopping(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        // Volumes in use are detached when the lease ends, also those whose Pods are gone.
        guard shutdown == nil, fences.mayExtend(at: now), let document = node.document,
            fences.hasFences || !document.volumesInUse.isEmpty
        else { return out.append(.mayStop) }
        let write = restart.announce(on: document, token: String(random.next(), radix: 16), at: now)
        out.append(.write(tickets.next(), write))
    }

    /// Nil once the kubelet has adopted its containers, and could start others.
    package var unreadiness: String? {
        node.notReadyMessage ?? (hasAdoptedPods ? nil : "it has not adopted its containers")
    }

    /// Keeps an earlier daemon's notice in force, or asks for the report that precedes its end.
    mutating func followRestartNotice() {
        if let isKept = restart.isKept(on: node.document) { fences.setExtended(isKept) }
        if restart.withdrawal(from: node.document) != nil { fences.invalidate() }
    }

    mutating func advanceFencing(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        let step = restart.deadline == nil ? nil : restart.advance(node.document, at: now)
        if step == .extend { fences.extend(at: now) }
        tellWatchdog(&out)
        tellGuard(&out)
        if step != nil { out.append(.mayStop) }
    }

    /// Unlike the guard it does not wait for the runtime: a node is not reset because containerd is
    /// down.
    private mutating func tellWatchdog(_ out: inout Outbox<KubeletEffect>) {
        guard knowsPods, fences.hasNewsForWatchdog else { return }
        let bound: [Pod] =
            pods.values.filter(\.isInAPI).map(\.pod) + waitingPods.values.map(Pod.init)
        out.append(.guardOrders(.mounts, fences.takeMounts(of: bound, on: node.document)))
    }

    private mutating func tellGuard(_ out: inout Outbox<KubeletEffect>) {
        // The first list of Pods may be of containers that an earlier daemon has under guard.
        guard knowsPods, relist.last != nil, let guarded = fences.takeNews() else { return }
        out.append(.guardOrders(.pods, guarded))
    }

    /// Returns whether anything follows.
    mutating func onLeases(
        _ report: LeaseReport, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        if let contact = report.contact { restart.noteContact(contact) }
        let before: FenceTrack = fences
        guard fences.take(report), hasAdoptedPods else { return false }
        for uid in fences.changedLeases(since: before, at: now) {
            withPod(uid, now, &out) { $0.advance(&$1) }
        }
        guard fences.isGuarded else { return true }
        // These writes let the leader rely on the guard, so they follow its orders. One that fails
        // is repeated with the next news.
        for uid in fences.unconfirmed.sorted() where fences.lease(of: uid, at: now) != .awaited {
            guard let pod = pods[uid]?.pod else { continue }
            out.append(.write(tickets.next(), Mobility.movable.write(on: pod, at: wall.rfc3339)))
        }
        if let write = restart.withdrawal(from: node.document) {
            out.append(.write(tickets.next(), write))
        }
        return true
    }
}
