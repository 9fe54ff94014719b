import Base
package import Gossip
package import Raft

/// What one node's ``LivenessCore`` is configured with.
package struct LivenessConfiguration: Sendable {
    /// The node's first record in gossip.
    package let local: GossipMember
    package let gossip: GossipConfiguration
    package let raft: RaftConfiguration
    package let limits: LivenessLimits

    package init(
        local: GossipMember, gossip: GossipConfiguration, raft: RaftConfiguration,
        limits: LivenessLimits
    ) {
        (self.local, self.gossip, self.raft, self.limits) = (local, gossip, raft, limits)
    }
}

/// The bounds between the two cores, each with what happens when it is reached. A *weight* is a
/// message's size in bytes, plus ``messageWeight`` for the work that even a small one causes.
package struct LivenessLimits: Sendable, Equatable {
    package var messageWeight: Int = 4 << 10
    /// The weight that either core takes in one turn; the rest waits for the next.
    package var turnWeightMax: Int = 2 << 20
    /// The weight of the entries that a leader has yet to apply, from which on it holds back what
    /// other nodes propose. Its controllers would otherwise fall behind ever further.
    package var leaderBacklogMax: Int = 2 << 20
    /// The weight of the proposals that it holds back; further ones are rejected.
    package var heldWeightMax: Int = 64 << 20
    /// The weight of the entries that a follower has yet to apply; beyond it, appends are dropped.
    package var followerBacklogMax: Int = 256 << 20
    /// The weight of the waiting frames of one node's feed, and of all; further ones are dropped.
    package var feedWeightMax: Int = 16 << 20
    package var feedsWeightMax: Int = 128 << 20
    /// Seconds without a turn of the state loop, after which the node is not ready and hands its
    /// leadership over.
    package var stallSecondsMax: Int = 10
    /// Seconds without a turn after which the daemon exits.
    package var hangSecondsMax: Int = 60
    /// Members from which on the log is compressed. Among three, that costs more than it saves.
    package var compressionMembersMin: Int = 4

    package init() {}
}
