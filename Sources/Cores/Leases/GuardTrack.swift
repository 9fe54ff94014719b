import Base

/// The deadlines of one guard: what they are to be, and what the guard has.
struct GuardTrack: Sendable {
    private struct Entry: Sendable {
        let order: GuardOrders.Order
        var end: Instant
    }

    private var entries: [Entry] = []
    private var version: UInt64?
    /// The deadlines that the guard was last sent, and those that it has.
    private var sent: [GuardDeadline] = []
    private var written: [GuardDeadline] = []
    private var writesPending: Int = 0
    private var problem: String?
    private(set) var state: GuardState = GuardState()
    /// When the next lease of ``state`` ends.
    private(set) var deadline: Instant?

    /// Takes over an earlier daemon's deadlines, each of which lasts at least a whole lease.
    mutating func inherit(_ deadlines: [GuardDeadline], lease: Span) {
        entries = deadlines.map {
            Entry(order: GuardOrders.Order(id: $0.id, path: $0.path, span: lease), end: $0.end)
        }
        (sent, written) = (deadlines, deadlines)
    }

    /// Extends the deadlines that have not passed.
    mutating func renew(from contact: Instant, at now: Instant) {
        for (index, entry) in entries.enumerated() where entry.end > now {
            let end: Instant = contact + entry.order.span
            let mayBeLonger: Bool = version == nil && entry.end < .distantFuture
            entries[index].end = mayBeLonger ? max(end, entry.end) : end
        }
    }

    /// - Parameter isCurrent: whether the kubelet has heard of every replacement so far.
    mutating func take(
        _ orders: GuardOrders, from contact: Instant, isCurrent: Bool, at now: Instant
    ) {
        let ends: [String: Instant] = Dictionary(
            entries.map { ($0.order.id, $0.end) }, uniquingKeysWith: min)
        entries = orders.orders.map { order in
            let known: Instant = ends[order.id] ?? min(now, contact)
            return Entry(order: order, end: isCurrent || known > now ? contact + order.span : known)
        }
        version = orders.version
    }

    /// The deadlines, if the guard must be sent them.
    mutating func takeWrite() -> [GuardDeadline]? {
        let wanted: [GuardDeadline] = entries.filter { $0.end < .distantFuture }.map {
            GuardDeadline(id: $0.order.id, path: $0.order.path, end: $0.end)
        }
        guard wanted != sent || problem != nil else { return nil }
        sent = wanted
        writesPending += 1
        return wanted
    }

    mutating func onWritten(_ result: GuardResult) {
        writesPending = max(0, writesPending - 1)
        written = result.deadlines ?? written
        problem = result.problem
    }

    /// A lease counts only as far as the guard has it, so that the kubelet never starts what the
    /// guard does not know, or ends.
    mutating func review(at now: Instant) {
        deadline = nil
        guard writesPending == 0 else { return }
        let guarded: [String: Instant] = Dictionary(
            written.map { ($0.id, $0.end) }, uniquingKeysWith: min)
        var leases: [String: GuardState.Lease] = [:]
        for entry in entries {
            let end: Instant = min(entry.end, guarded[entry.order.id] ?? .distantFuture)
            let old: GuardState.Lease? = state.leases[entry.order.id]
            var lease: GuardState.Lease = GuardState.Lease(
                path: entry.order.path, end: end, isOver: end <= now, lapse: old?.lapse)
            if let old, old.end <= now, end > now { lease.lapse = old.end...now }
            leases[entry.order.id] = lease
            if end > now, end < deadline ?? .distantFuture { deadline = end }
        }
        (state.leases, state.problem, state.version) = (leases, problem, version)
    }
}
