package import Base
import Gossip
import Kubelet
package import Objects
package import Raft
import Store

/// What a step may have changed that checkers look at.
package struct DaemonGlance: Equatable, Sendable {
    package var raft: RaftGlance?
    package var appliedIndex: UInt64
    package var revision: UInt64
}

// For checkers.
extension DaemonCore {
    /// Changes nothing; see `RaftCore.glance`.
    package mutating func glance() -> DaemonGlance {
        DaemonGlance(
            raft: role.glance(), appliedIndex: role.node.store.appliedIndex,
            revision: role.node.store.revisionNumber())
    }

    /// See `GossipCore.healthIfLive`.
    package mutating func healthIfLive(_ name: MachineName) -> Int? {
        role.node.gossip.healthIfLive(name)
    }

    /// The queues of this machine's cores that a `…Limits` bounds, each with its length now.
    package mutating func queueSizes() -> [(name: String, size: Int, bound: Int)] {
        var sizes = role.queueSizes
        sizes += role.node.store.queueSizes
        sizes += role.node.gossip.queueSizes
        sizes += role.node.kubelet.queueSizes
        sizes.append(
            ("requests", role.node.pending.clientCount, self.configuration.limits.pendingMax))
        return sizes
    }

    /// Traps on a broken invariant of a core; tells the first one of the mesh.
    package func checkInvariants() -> String? {
        role.checkInvariants()
        role.node.store.checkInvariants()
        role.node.kubelet.checkInvariants()
        return role.node.gossip.invariantViolation
    }

    /// The objects that the kubelet has asked for.
    package var observedObjects: Set<ObjectKey> { role.node.observed.documents }
}
