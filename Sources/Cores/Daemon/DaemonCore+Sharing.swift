package import Base
package import Gossip
package import Store

// For the simulator, in which hundreds of nodes would not fit into one process with a copy each.
extension DaemonCore {
    /// Before `.start`: takes the assignment table as if gossip had brought all of it.
    ///
    /// - Parameter served: the rows that go into the DNS zone and the Service rules; at least one
    ///   Service, or the node would read all rows from its Store.
    package mutating func preload(
        _ table: AssignmentTable, serving served: [AssignmentEntry], at now: Instant
    ) {
        role.node.assignments = table
        for row in served { role.node.services.update(row, pause: .zero, at: now) }
        _ = role.node.services.wake(at: now)
    }

    /// Replaces the Store with another node's that has applied the same entries.
    package mutating func share(_ other: StoreCore) {
        guard other.appliedIndex == role.node.store.appliedIndex,
            other.revision == role.node.store.revision
        else {
            return
        }
        role.node.store = other
    }
}
