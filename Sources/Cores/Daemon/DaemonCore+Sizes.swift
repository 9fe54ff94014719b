import Base
import Kubelet
package import Objects
import Store

// For checkers.
extension DaemonCore {
    /// Changes nothing. It is `mutating` so that the Store is read where it stands, and not copied.
    package mutating func glance() -> (appliedIndex: UInt64, revision: UInt64) {
        (role.node.store.appliedIndex, role.node.store.revisionNumber())
    }

    /// The queues of this machine's cores that a `…Limits` bounds, each with its length now.
    package mutating func queueSizes() -> [(name: String, size: Int, bound: Int)] {
        var sizes = role.queueSizes
        sizes += role.node.store.queueSizes
        sizes += role.node.kubelet.queueSizes
        sizes.append(
            ("requests", role.node.pending.clientCount, self.configuration.limits.pendingMax))
        return sizes
    }

    /// Traps on a broken invariant of a core.
    package func checkInvariants() {
        role.checkInvariants()
        role.node.store.checkInvariants()
        role.node.kubelet.checkInvariants()
    }

    /// The objects that the kubelet has asked for.
    package var observedObjects: Set<ObjectKey> { role.node.observed.documents }
}
