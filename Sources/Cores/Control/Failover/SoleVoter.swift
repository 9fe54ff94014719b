import JSON
import Objects

/// The leader of a cluster in which no other node votes. Without it, every lease ends.
///
/// A node cannot tell a dead voter from a partition behind which that voter replaces its Pods. So a
/// Pod outlives the voter's absence only if it was pinned (``Mobility``) beforehand.
package struct SoleVoter: Sendable, Equatable {
    let name: String
    /// Its daemon is about to exit, so even the Pods that ask to be fenced are pinned.
    let isStopping: Bool

    package init(name: String, isStopping: Bool) {
        (self.name, self.isStopping) = (name, isStopping)
    }
}

extension ClusterState {
    /// Whether a Pod that must not run twice waits for its node because there is one voter.
    func lacksVotersToFence(_ pod: PodRecord) -> Bool {
        // The removal of a third server must not end the fencing of the Pods that it leaves behind.
        failover.soleVoter != nil && pod.failover.override != .fence
            && pod.nodeName.flatMap(node(named:)) != nil
            && !ClusterSettings(record(ClusterSettings.key)?.parse() ?? [:])
                .isEnabled(.fenceWithOneVoter)
    }

    func isPinnedForRestart(_ pod: PodRecord) -> Bool {
        failover.soleVoter.map { $0.isStopping && $0.name != pod.nodeName } ?? false
    }

    /// The Pods that live nodes would stop when their leases end.
    package func parseFencedPods() -> [PodRecord] {
        failover.classified.compactMap(pod).filter {
            isActive($0) && $0.nodeName.map(isMachineAlive) == true && $0.parse().fencedAfter != nil
        }
    }
}
