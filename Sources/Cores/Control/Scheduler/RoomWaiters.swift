import Objects

/// The pending Pods that some Node would take if other Pods left it.
///
/// Room that frees up is mostly taken by the first of them. So they are not queued, but offered the
/// room one at a time in scheduling order, and each only while it could use what is left.
struct RoomWaiters: Sendable {
    private struct Waiter: Comparable, Sendable {
        let rank: Scheduler.Rank
        let request: NodeTable.Amounts

        static func < (left: Waiter, right: Waiter) -> Bool { left.rank < right.rank }
    }

    private var order: SortedSet<Waiter> = SortedSet()
    private var waiters: [ObjectKey: Waiter] = [:]
    /// By Node with new room, the last Pod that was offered it or had no use for it.
    private var offers: [String: Waiter?] = [:]

    var hasOffers: Bool { !offers.isEmpty }

    /// The Pod must not be a member.
    mutating func insert(_ pod: PodRecord) {
        let waiter: Waiter = Waiter(rank: .init(pod.key, pod), request: .init(pod.requests))
        waiters[pod.key] = waiter
        order.insert(waiter)
    }

    mutating func remove(_ key: ObjectKey) {
        if let waiter = waiters.removeValue(forKey: key) { order.remove(waiter) }
    }

    mutating func offerRoom(on node: String) {
        if !order.isEmpty { offers.updateValue(nil, forKey: node) }
    }

    /// The next Pod to try, unless `limit` comes before it.
    mutating func next(before limit: Scheduler.Rank?, in state: ClusterState) -> ObjectKey? {
        var found: [String: Waiter] = [:]
        for node in Array(offers.keys) { found[node] = advance(on: node, in: state) }
        guard let first = found.values.min(), limit.map({ first.rank < $0 }) ?? true
        else { return nil }
        for (node, waiter) in found where waiter == first { offers[node] = first }
        return first.rank.key
    }

    /// Finds the next Pod that fits the Node or may preempt there, and ends the offer if none does.
    private mutating func advance(on node: String, in state: ClusterState) -> Waiter? {
        guard var last = offers.removeValue(forKey: node),
            let position = state.nodeTable.positions[node]
        else { return nil }
        let load: NodeTable.Load = state.nodeTable.loads[position]
        let lowest: Int64 = state.ledger(node).lowestPriority ?? .max
        for waiter in order.elements(after: last) {
            if load.hasRoom(for: waiter.request) || lowest < waiter.rank.priority {
                offers.updateValue(last, forKey: node)
                return waiter
            }
            last = waiter
        }
        return nil
    }
}

extension ControlCore {
    /// The next item of the queue, or a pending Pod whose turn it is to be offered room.
    mutating func popItem() -> WorkItem? {
        guard roomWaiters.hasOffers else { return queue.pop(in: state) }
        let next: WorkItem? = queue.peek(in: state)
        let isPlacing: Bool = next?.controller == .scheduler
        // A Pod in the queue may be more important than those that wait.
        guard isPlacing || !queue.hasItems(upTo: .scheduler) else { return queue.pop(in: state) }
        let limit: Scheduler.Rank? =
            isPlacing ? next.map { Scheduler.Rank($0.key, state.pod($0.key)) } : nil
        return roomWaiters.next(before: limit, in: state).map { WorkItem(.scheduler, $0) }
            ?? queue.pop(in: state)
    }
}
