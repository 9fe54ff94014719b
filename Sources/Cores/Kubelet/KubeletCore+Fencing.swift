import Base
import JSON
import Objects

/// Connects ``FenceTrack`` and ``RestartNotice`` to the Pods, the guard and the API.
extension KubeletCore {
    mutating func onRenewal(
        _ contact: Instant, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        changeLeases(now, &out) { $0.renew(from: contact, at: now) }
        // A new daemon's runtime may take longer than a lease to list the containers.
        guard !hasAdoptedPods,
            let orders = fences.renewedOrders(for: waitingPods.values.map(Pod.init), at: now)
        else { return }
        out.append(.guardPods(orders))
    }

    /// Why fenced Pods cannot start, and may be stopped although the node has its lease.
    package var guardProblem: String? { fences.problem }

    /// Advances the Pods whose lease the change begins, ends or shortens.
    mutating func changeLeases(
        _ now: Instant, _ out: inout Outbox<KubeletEffect>, _ change: (inout FenceTrack) -> Void
    ) {
        let before: FenceTrack = fences
        change(&fences)
        for uid in fences.changedLeases(since: before, at: now) {
            withPod(uid, now, &out) { $0.advance(&$1) }
        }
    }

    mutating func onStopping(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        // Volumes in use are detached when the lease ends, also those whose Pods are gone.
        guard shutdown == nil, fences.mayExtend(at: now), let document = node.document,
            fences.hasFences || !document.volumesInUse.isEmpty
        else { return out.append(.mayStop) }
        let write = restart.announce(on: document, token: String(random.next(), radix: 16), at: now)
        out.append(.write(tickets.next(), write))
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
        out.append(.guardMounts(fences.takeMounts(of: bound, on: node.document)))
    }

    private mutating func tellGuard(_ out: inout Outbox<KubeletEffect>) {
        // The first list of Pods may be of containers that an earlier daemon has under guard.
        guard knowsPods, relist.last != nil, let guarded = fences.takeNews() else { return }
        out.append(.guardPods(guarded))
    }

    mutating func onPodsGuarded(
        _ result: GuardResult, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        guard hasAdoptedPods else {
            fences.inherited = result.orders ?? fences.inherited
            return
        }
        changeLeases(now, &out) { $0.onGuarded(result, at: now) }
        guard result.problem == nil else { return }
        // These writes let the leader rely on the guard, so they follow its orders. One that fails
        // is repeated with the next news.
        for uid in fences.unconfirmed.sorted() where fences.lease(of: uid, at: now) != .awaited {
            guard let pod = pods[uid]?.pod else { continue }
            out.append(.write(tickets.next(), Mobility.movable.write(on: pod, at: wall.rfc3339)))
        }
        if let write = restart.withdrawal(from: node.document) {
            out.append(.write(tickets.next(), write))
        }
    }
}
