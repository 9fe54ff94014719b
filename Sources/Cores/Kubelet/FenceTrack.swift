import Base
import Objects

/// Until when the fenced Pods of this machine may run (``Fencing``).
///
/// A lease counts only as far as the guard has confirmed it, so that the kubelet never starts what
/// the guard does not know, or ends.
struct FenceTrack: Sendable {
    private struct Fence: Equatable {
        var toleration: Span
        var cgroup: String
        /// Nil before the first contact of this run.
        var end: Instant?
    }

    private let fencing: Fencing
    private var fences: [String: Fence] = [:]
    /// The ends that the guard has confirmed.
    private var guarded: [String: Instant] = [:]
    private var guardProblem: String?
    var watchdogProblem: String?
    /// The contact from which the ends are counted.
    private var contact: Instant?
    /// The guard does not know all of this. At first it may have orders of an earlier daemon.
    private var isStale = true
    /// The watchdog does not know all of this.
    private var isWatchdogStale: Bool = true
    var watchdog: WatchdogTrack = WatchdogTrack()
    /// What is added to every lease because this daemon is about to restart.
    private var grace = Span.zero
    /// The guard's orders for the Pods of an earlier daemon, until this one has adopted them.
    var inherited: [GuardedPod] = []
    /// Pods of which the leader waits to hear that they are fenced (``Mobility/pending``).
    private(set) var unconfirmed: Set<String> = []
    /// Running Pods that become ``unconfirmed`` with the next good lease.
    private var postponed: [String: Fence] = [:]
    /// From when to when a Pod last had no lease, for those that have one again.
    private var lapses: [String: ClosedRange<Instant>] = [:]

    /// The guard is told when contact has won this part of a lease.
    private static let renewalsPerLease: Int64 = 16
    /// How long the runtime may take to report the containers that the guard has killed.
    private static let lapseMemory = Span.minutes(1)

    init(_ configuration: KubeletConfiguration) {
        fencing = configuration.fencing
    }

    /// A Pod came, or is another than before.
    mutating func note(_ pod: Pod, cgroup: String?) {
        let fence = pod.fencedAfter.map { toleration in
            Fence(
                toleration: toleration, cgroup: cgroup ?? "",
                end: contact.map { fencing.end(after: $0, toleration: toleration + grace) })
        }
        unconfirmed.remove(pod.uid)
        postponed[pod.uid] = nil
        isWatchdogStale = true
        if pod.mobility == .pending {
            unconfirmed.insert(pod.uid)
            isStale = true
        }
        guard fences[pod.uid] != fence else { return }
        fences[pod.uid] = fence
        isStale = true
    }

    /// A Pod that this daemon knows has changed. When the only voter returns, a node can hear that
    /// it shall fence a Pod before its lease is renewed, and that must not stop the Pod.
    mutating func noteChange(_ pod: Pod, cgroup: String?, at now: Instant) {
        let wasFenced: Bool = fences[pod.uid] != nil
        note(pod, cgroup: cgroup)
        guard !wasFenced, !hasGoodLease(at: now), unconfirmed.remove(pod.uid) != nil else { return }
        postponed[pod.uid] = fences.removeValue(forKey: pod.uid)
    }

    private func hasGoodLease(at now: Instant) -> Bool {
        contact.map { now - min($0, now) < fencing.lease / 2 } ?? false
    }

    mutating func forget(_ uid: String) {
        postponed[uid] = nil
        lapses[uid] = nil
        isWatchdogStale = true
        unconfirmed.remove(uid)
        if fences.removeValue(forKey: uid) != nil { isStale = true }
    }

    func lease(of uid: String, at now: Instant) -> PodLease {
        guard fences[uid] != nil else { return .held(until: .distantFuture) }
        guard let end = end(of: uid) else { return .awaited }
        guard end > now else { return .lost }
        let isGuarded: Bool = guarded[uid] != nil && (guardProblem ?? watchdogProblem) == nil
        return isGuarded || end == .distantFuture ? .held(until: end) : .awaited
    }

    private func end(of uid: String) -> Instant? {
        fences[uid]?.end.map { min($0, guarded[uid] ?? .distantFuture) }
    }

    /// Nil also where nothing needs the guard.
    var problem: String? {
        let isNeeded: Bool = !guarded.isEmpty || (hasFences && contact != .distantFuture)
        return watchdogProblem ?? (isNeeded ? guardProblem : nil)
    }

    mutating func onGuarded(_ result: GuardResult, at now: Instant) {
        guardProblem = result.problem
        guard let orders = result.orders else { return }
        noteLapses(at: now)
        for order in inherited where order.end <= now { lapses[order.uid] = order.end...now }
        inherited = []
        guarded = Dictionary(orders.map { ($0.uid, $0.end) }, uniquingKeysWith: min)
    }

    private mutating func noteLapses(at now: Instant) {
        for uid in fences.keys { lapses[uid] = lapse(of: uid, at: now) }
    }

    /// Sorted. A lease that only got longer is not among them.
    func changedLeases(since before: FenceTrack, at now: Instant) -> [String] {
        fences.keys.filter { uid in
            switch (before.lease(of: uid, at: now), lease(of: uid, at: now)) {
            case (.held(let old), .held(let new)): new < old
            case (let old, let new): old != new || before.end(of: uid) == nil
            }
        }.sorted()
    }

    /// The Pod's current or recent time without a lease, in which the guard may have killed it.
    func lapse(of uid: String, at now: Instant) -> ClosedRange<Instant>? {
        for case let at? in [inherited.first { $0.uid == uid }?.end, end(of: uid)] where at <= now {
            return at...now
        }
        return lapses[uid].flatMap { now - $0.upperBound < Self.lapseMemory ? $0 : nil }
    }

    var hasFences: Bool { !fences.isEmpty }

    /// Whether the node's lease would end if this daemon stopped now, and has not ended yet.
    func mayExtend(at now: Instant) -> Bool {
        guard let contact, contact < .distantFuture else { return false }
        return now < fencing.end(after: contact, toleration: .zero)
    }

    /// Adds ``Fencing/restartGrace`` to every lease. The leader must know of it already.
    mutating func extend(at now: Instant) {
        guard mayExtend(at: now), let contact else { return }
        grace = Fencing.restartGrace
        renew(from: contact, at: now)
    }

    /// Asks for ``takeNews()`` to report although no lease has changed.
    mutating func invalidate() { (isStale, isWatchdogStale) = (true, true) }

    func end(of uid: String, after now: Instant) -> Instant? {
        end(of: uid).flatMap { $0 > now ? $0 : nil }
    }

    /// Whether fenced Pods gain by this contact, or lose: the only voter's is endless until another
    /// one votes.
    mutating func isRenewal(_ new: Instant) -> Bool {
        if let contact, new >= contact, new - contact < fencing.lease / Self.renewalsPerLease {
            return false
        }
        guard fences.isEmpty, postponed.isEmpty, inherited.isEmpty, !fencing.hasWatchdog else {
            return true
        }
        contact = new
        return false
    }

    mutating func renew(from new: Instant, at now: Instant) {
        noteLapses(at: now)
        contact = new
        for (uid, fence) in postponed where hasGoodLease(at: now) {
            (fences[uid], postponed[uid]) = (fence, nil)
            unconfirmed.insert(uid)
        }
        fences = fences.mapValues { fence in
            var fence = fence
            fence.end = fencing.end(after: new, toleration: fence.toleration + grace)
            return fence
        }
        (isStale, isWatchdogStale) = (true, true)
    }

    /// ``inherited`` with longer leases for those of the Pods that have not lost theirs; nil if
    /// none gains.
    func renewedOrders(for pods: [Pod], at now: Instant) -> [GuardedPod]? {
        guard let contact, contact < .distantFuture else { return nil }
        var orders: [GuardedPod] = inherited
        for (index, order) in inherited.enumerated() where order.end > now {
            guard let wait = pods.first(where: { $0.uid == order.uid })?.fencedAfter else {
                continue
            }
            orders[index].end = max(order.end, fencing.end(after: contact, toleration: wait))
        }
        return orders == inherited ? nil : orders
    }

    /// What the watchdog must guard from now on.
    mutating func takeMounts(of pods: [Pod], on node: Node?) -> [GuardedMount] {
        isWatchdogStale = false
        guard let contact else { return [] }
        return watchdog.mounts(of: pods, on: node) {
            fencing.end(after: contact, toleration: $0 + grace)
        }
    }

    /// Until the first contact, the watchdog goes by an earlier daemon's orders.
    var hasNewsForWatchdog: Bool { fencing.hasWatchdog && isWatchdogStale && contact != nil }

    /// What the guard must know, in order, when that has changed.
    mutating func takeNews() -> [GuardedPod]? {
        // Until then a guard knows of an earlier daemon what it has to.
        guard isStale, contact != nil else { return nil }
        isStale = false
        return fences.sorted { $0.key < $1.key }.compactMap { uid, fence in
            guard let end = fence.end, end < .distantFuture else { return nil }
            return GuardedPod(uid: uid, cgroup: fence.cgroup, end: end)
        }
    }
}
