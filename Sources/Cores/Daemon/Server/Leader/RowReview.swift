package import Gossip

/// A leader's comparison of the assignment table with the Store, a page in each step. All rows of a
/// large cluster at once would hold up its heartbeats for longer than an election timeout.
///
/// The keys come in no order, so rows are published only after the last page, whatever that order.
package struct RowReview: Sendable {
    private var unchecked: [AssignmentKey] = []
    private var differing: Set<AssignmentKey> = []

    package init() {}

    package var isDone: Bool { unchecked.isEmpty }

    package mutating func begin(_ keys: [AssignmentKey]) { (unchecked, differing) = (keys, []) }

    /// Returns the keys to publish, which are none before the last page.
    package mutating func checkPage(limit: Int, differs: (AssignmentKey) -> Bool) -> Set<
        AssignmentKey
    > {
        let count: Int = min(unchecked.count, limit)
        differing.formUnion(unchecked.suffix(count).filter(differs))
        unchecked.removeLast(count)
        guard isDone else { return [] }
        defer { self = RowReview() }
        return differing
    }
}
