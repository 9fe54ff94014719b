package import Base
import Control
import Kubelet
import Objects

extension DaemonCore {
    /// Whether the node has caught up since its start, and has had contact within its lease.
    package func isInContact(at now: Instant) -> Bool {
        let node: NodeCore = role.node
        guard node.currentRegistry != nil, upstream != nil, !node.isLeaving,
            let contact = node.contact
        else { return false }
        return now - min(contact, now) < node.configuration.control.fencing.lease
    }

    /// Why this daemon is not ready. The Node's condition may be that of the one before.
    package func unreadiness(at now: Instant) -> String? {
        isInContact(at: now) ? role.node.kubelet.unreadiness : "it has no contact with a leader"
    }
}
