package import Base

/// Reads that wait beside a machine's loop, in batches that share one barrier. The loop then works
/// once for a batch, and whoever took a read evaluates it.
package struct WaitingReads<Read> {
    private let countMax: Int
    private var count = 0
    /// These came after the last barrier was handed in, so it says nothing about them.
    private var open: [Read] = []
    private var closed: [Ticket: [Read]] = [:]
    private var tickets = TicketCounter()

    package init(countMax: Int) { self.countMax = countMax }

    /// - Returns: false when too many wait. The read must then take the road through the core,
    ///   where those who flood a machine are told from the others.
    package mutating func add(_ read: Read) -> Bool {
        guard count < countMax else { return false }
        count += 1
        open.append(read)
        return true
    }

    /// The barrier for all that were added since the last one; nil when there are none.
    package mutating func close() -> DaemonInput? {
        guard !open.isEmpty else { return nil }
        let ticket = tickets.next()
        closed[ticket] = open
        open = []
        return .barrier(ticket)
    }

    /// Those who waited for that barrier, in their order.
    package mutating func take(_ barrier: Ticket) -> [Read] {
        let reads = closed.removeValue(forKey: barrier) ?? []
        count -= reads.count
        return reads
    }
}
