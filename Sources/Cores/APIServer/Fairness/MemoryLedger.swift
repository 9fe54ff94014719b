/// Accounts for the memory that waits on clients, and decides whose connections to close when it
/// runs out. The oldest reservations go first: rejecting the newest would let whoever fills the
/// budget lock everybody else out.
///
/// Invariants:
/// 1. `bytes` is the sum of the reservations, and at most `limit` after every call.
/// 2. A reservation counts for at most an eighth of the limit, because one list may be larger than
///    the whole budget and a few of them must get through.
/// 3. A reservation ends once, by release or eviction. Later calls for it do nothing.
package struct MemoryLedger: Sendable {
    /// The memory of one request or response. Later ones have higher numbers.
    package typealias Reservation = UInt64

    private let limit: Int
    private var sizes: [Reservation: Int] = [:]
    private var newest: Reservation = 0
    package private(set) var bytes: Int = 0

    package init(limit: Int) { self.limit = limit }

    /// Begins an empty reservation.
    package mutating func reserve() -> Reservation {
        newest += 1
        sizes[newest] = 0
        return newest
    }

    /// Returns the evicted reservations, oldest first, whose connections the caller must close.
    /// The one that grew may be among them.
    package mutating func grow(_ reservation: Reservation, by count: Int) -> [Reservation] {
        guard let held = sizes[reservation] else { return [] }
        let counted: Int = min(count, limit / 8 - held)
        sizes[reservation] = held + counted
        bytes += counted
        return bytes > limit ? evictOldest() : []
    }

    package mutating func release(_ reservation: Reservation) {
        bytes -= sizes.removeValue(forKey: reservation) ?? 0
    }

    /// Frees a quarter of the budget, so that the reservations are seldom sorted.
    private mutating func evictOldest() -> [Reservation] {
        var evicted: [Reservation] = []
        for reservation in sizes.keys.sorted() where bytes > limit / 4 * 3 {
            release(reservation)
            evicted.append(reservation)
        }
        return evicted
    }
}
