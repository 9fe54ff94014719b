import Base
import Leases
import Objects

/// Which Pods of this machine are fenced (``Fencing``), and whether they may run. ``LeaseKeeper``
/// takes the orders, keeps the deadlines, and reports what the guard has.
struct FenceTrack: Sendable {
    private struct Fence: Equatable {
        var toleration: Span
        var cgroup: String
    }

    private let fencing: Fencing
    private var fences: [String: Fence] = [:]
    private(set) var report: LeaseReport = LeaseReport()
    /// The last contact that the kubelet has heard of, in order with the log.
    private var contact: Instant?
    private var tenure: UInt64 = 0
    /// Grows whenever a report must show that the guard has the orders.
    private var version: UInt64 = 0
    /// The guard does not know all of this. At first it may have orders of an earlier daemon.
    private var isStale = true
    /// The watchdog does not know all of this.
    private var isWatchdogStale: Bool = true
    var watchdog: WatchdogTrack = WatchdogTrack()
    /// What is added to every lease because this daemon is about to restart.
    private var grace = Span.zero
    /// Pods of which the leader waits to hear that they are fenced (``Mobility/pending``).
    private(set) var unconfirmed: Set<String> = []
    /// Running Pods that become ``unconfirmed`` with the next good lease.
    private var postponed: [String: Fence] = [:]

    /// How long the runtime may take to report the containers that the guard has killed.
    private static let lapseMemory = Span.minutes(1)

    init(_ configuration: KubeletConfiguration) {
        fencing = configuration.fencing
    }

    /// A Pod came, or is another than before.
    mutating func note(_ pod: Pod, cgroup: String?) {
        let fence = pod.fencedAfter.map { Fence(toleration: $0, cgroup: cgroup ?? "") }
        unconfirmed.remove(pod.uid)
        postponed[pod.uid] = nil
        isWatchdogStale = true
        if pod.mobility == .pending { unconfirmed.insert(pod.uid) }
        guard fences[pod.uid] != fence || pod.mobility == .pending else { return }
        fences[pod.uid] = fence
        invalidate()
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
        isWatchdogStale = true
        unconfirmed.remove(uid)
        if fences.removeValue(forKey: uid) != nil { invalidate() }
    }

    // MARK: Reports

    /// Returns whether the report says more than that the node has had another contact.
    mutating func take(_ new: LeaseReport) -> Bool {
        report.contact = new.contact
        return exchange(&report, with: new) != new
    }

    /// Whether the guard goes by the present orders.
    var isGuarded: Bool { report.pods.version == version && report.pods.problem == nil }

    func lease(of uid: String, at now: Instant) -> PodLease {
        guard fences[uid] != nil else { return .held(until: .distantFuture) }
        guard report.pods.version != nil, let lease = report.pods.leases[uid] else {
            return .awaited
        }
        guard !lease.isOver else { return .lost }
        let isGuarded: Bool = lease.end > now && isGuardSound
        return isGuarded || lease.end == .distantFuture ? .held(until: lease.end) : .awaited
    }

    private var isGuardSound: Bool { (report.pods.problem ?? report.watchdogProblem) == nil }

    /// Nil also where nothing needs the guard.
    var problem: String? {
        let isNeeded: Bool = report.pods.leases.values.contains { $0.end < .distantFuture }
        return report.watchdogProblem ?? (isNeeded ? report.pods.problem : nil)
    }

    /// Sorted. A lease that only got longer is not among them.
    func changedLeases(since before: FenceTrack, at now: Instant) -> [String] {
        fences.keys.filter { uid in
            switch (before.lease(of: uid, at: now), lease(of: uid, at: now)) {
            case (.held(let old), .held(let new)): new < old
            case (let old, let new): old != new
            }
        }.sorted()
    }

    /// The Pod's current or recent time without a lease, in which the guard may have killed it.
    func lapse(of uid: String, at now: Instant) -> ClosedRange<Instant>? {
        guard let lease = report.pods.leases[uid] else { return nil }
        if lease.isOver { return min(lease.end, now)...now }
        return lease.lapse.flatMap { now - $0.upperBound < Self.lapseMemory ? $0 : nil }
    }

    // MARK: Contact

    var hasFences: Bool { !fences.isEmpty }

    /// Whether the node's lease would end if this daemon stopped now, and has not ended yet.
    func mayExtend(at now: Instant) -> Bool {
        isEnding(after: report.contact, at: now) || hasHeardLately(at: now)
    }

    /// The same by the contacts that the kubelet has heard of.
    func hasHeardLately(at now: Instant) -> Bool { isEnding(after: contact, at: now) }

    private func isEnding(after contact: Instant?, at now: Instant) -> Bool {
        guard let contact, contact < .distantFuture else { return false }
        return now < fencing.end(after: contact, toleration: .zero)
    }

    /// Adds ``Fencing/restartGrace`` to every lease. The leader must know of it already.
    mutating func extend(at now: Instant) {
        guard mayExtend(at: now) else { return }
        grace = Fencing.restartGrace
        invalidate()
    }

    /// The same for the notice of an earlier daemon.
    mutating func setExtended(_ isExtended: Bool) {
        if exchange(&grace, with: isExtended ? Fencing.restartGrace : .zero) != grace {
            invalidate()
        }
    }

    /// Asks for new orders, and for a report on them, although nothing has changed.
    mutating func invalidate() {
        version += 1
        (isStale, isWatchdogStale) = (true, true)
    }

    /// Returns whether orders follow, which begin the leases that have ended again.
    mutating func renew(from new: Instant, tenure: UInt64, at now: Instant) -> Bool {
        (contact, self.tenure) = (new, tenure)
        for (uid, fence) in postponed where hasGoodLease(at: now) {
            (fences[uid], postponed[uid]) = (fence, nil)
            unconfirmed.insert(uid)
            version += 1
        }
        if hasFences { isStale = true }
        isWatchdogStale = true
        return isStale || fencing.hasWatchdog
    }

    // MARK: Orders

    private func span(tolerating toleration: Span) -> Span {
        fencing.end(after: .zero, toleration: toleration + grace) - .zero
    }

    /// An earlier daemon's orders, for a kubelet that knows its Pods and has yet to adopt them. The
    /// guard ends those that are gone.
    func inheritedOrders(for pods: [Pod]) -> GuardOrders? {
        let leases: [(String, GuardState.Lease)] = report.pods.leases.sorted { $0.key < $1.key }
        let orders: [GuardOrders.Order] = leases.compactMap { uid, lease in
            guard let pod = pods.first(where: { $0.uid == uid }) else {
                return GuardOrders.Order(id: uid, path: lease.path, span: .zero)
            }
            return pod.fencedAfter.map {
                GuardOrders.Order(id: uid, path: lease.path, span: span(tolerating: $0))
            }
        }
        return leases.isEmpty ? nil : GuardOrders(orders, tenure: tenure, version: version)
    }

    /// What the watchdog must guard from now on.
    mutating func takeMounts(of pods: [Pod], on node: Node?) -> GuardOrders {
        isWatchdogStale = false
        let orders: [GuardOrders.Order] = watchdog.mounts(
            of: pods, on: node, span: span(tolerating:))
        return GuardOrders(orders, tenure: tenure, version: version)
    }

    /// Until the first contact, the watchdog goes by an earlier daemon's orders.
    var hasNewsForWatchdog: Bool { fencing.hasWatchdog && isWatchdogStale && contact != nil }

    /// What the guard must know, in order, when that has changed.
    mutating func takeNews() -> GuardOrders? {
        // Until then a guard knows of an earlier daemon what it has to.
        guard isStale, contact != nil else { return nil }
        isStale = false
        let orders: [GuardOrders.Order] = fences.sorted { $0.key < $1.key }.map {
            GuardOrders.Order(id: $0, path: $1.cgroup, span: span(tolerating: $1.toleration))
        }
        return GuardOrders(orders, tenure: tenure, version: version)
    }
}
