import Base
import Objects

/// Connects ``FenceTrack`` and ``RestartNotice`` to the Pods, the guard and the API.
extension KubeletCore {
    mutating func onRenewal(
        _ contact: Instant, _ now: Instant, _ out: inout Outbox<KubeletEffect>
    ) {
        for uid in fences.renew(from: contact, at: now) {
            withPod(uid, now, &out) { $0.advance(&$1) }
        }
    }

    mutating func onStopping(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        guard shutdown == nil, fences.mayExtend(at: now), let document = node.document else {
            return out.append(.mayStop)
        }
        let write = restart.announce(on: document, token: String(random.next(), radix: 16), at: now)
        out.append(.write(tickets.next(), write))
    }

    mutating func advanceFencing(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        let step = restart.deadline == nil ? nil : restart.advance(node.document, at: now)
        if step == .extend { fences.extend(at: now) }
        tellGuard(now, &out)
        if step != nil { out.append(.mayStop) }
    }

    private mutating func tellGuard(_ now: Instant, _ out: inout Outbox<KubeletEffect>) {
        // The first list of Pods may be of containers that an earlier daemon has under guard.
        guard knowsPods, relist.last != nil, let guarded = fences.takeNews(at: now) else { return }
        out.append(.guardPods(guarded))
        // These writes let the leader rely on the guard, so they follow its orders. One that fails
        // is repeated with the next news.
        for uid in fences.unconfirmed.sorted() {
            guard let pod = pods[uid]?.pod else { continue }
            out.append(.write(tickets.next(), Mobility.movable.write(on: pod, at: wall.rfc3339)))
        }
        if let write = restart.withdrawal(from: node.document) {
            out.append(.write(tickets.next(), write))
        }
    }
}
