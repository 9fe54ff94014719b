package import Base
package import Gossip
package import Leases
package import Raft
package import Wire

/// What the shell must do for ``LivenessCore``, in order.
package enum LivenessEffect: Sendable {
    case sendDatagram(to: MachineName, address: PeerAddress, payload: [UInt8])
    /// A message of gossip's exchange, over the link to that node.
    case sendState(to: MachineName, address: PeerAddress, payload: [UInt8])
    case sendLease(to: MachineName, address: PeerAddress, PeerFrame)
    /// `compresses` is set for an append in a large Raft group.
    case sendRaft(to: MachineName, address: PeerAddress, RaftMessage, compresses: Bool)
    /// Teach the member's certificate to the sealer, and close the links to one that is not live.
    indirect case memberChanged(GossipMember)
    /// These three are those of ``RaftEffect``; respond with `.disk`.
    case persist(RaftPersist)
    case writeSnapshot(Ticket, RaftSnapshotMetadata, offset: UInt64, bytes: [UInt8])
    case readSnapshot(Ticket, RaftSnapshotMetadata, offset: UInt64, countMax: Int)
    /// Replace the guard's deadlines, and respond with `.guardWritten`.
    case writeGuard(GuardKind, [GuardDeadline])
    /// Post it in the ``LivenessMailbox``.
    case tell(LivenessNews)
    /// The state loop has finished no turn for so many seconds.
    case stalled(seconds: Int)
    /// The state loop hangs: exit at once, so that the service manager restarts the daemon.
    case exit
    /// A rare branch was taken; tests and metrics count these.
    case mark(String)
}

/// What the state core hears from the liveness core, in order.
package enum LivenessNews: Sendable {
    /// The members as they are now, which may be ahead of the news that follow.
    indirect case members(GossipView)
    /// Only the newest is delivered, ahead of other news.
    indirect case leases(LeaseReport)
    /// Any effect but those that send.
    case gossip(GossipEffect)
    /// Raft's role, leader, term or membership has changed.
    indirect case raft(RaftStatus)
    /// These are those of ``RaftEffect``.
    case apply([RaftEntry])
    case readReady(Ticket, index: UInt64)
    case readRejected(Ticket)
    case proposalRejected(Ticket, RaftRejection)
    case membershipChangeRejected
    indirect case saveSnapshot(RaftSnapshotMetadata)
    indirect case installSnapshot(RaftSnapshotMetadata)
    /// This node's WAL holds the committed entries up to the index.
    case durable(index: UInt64)
    /// The node's lease is renewed no more; it began at that instant at the latest.
    case shunned(MachineName, Ticket, contact: Instant)
    indirect case surveyed(RaftSurvey, GossipView)
    /// The node was in contact with the cluster, and all that was decided about its Pods before has
    /// preceded this.
    case contact(Instant, tenure: UInt64)
    /// A frame of the feed from the node and role that its certificate names.
    case feed(from: MachineName, isWorker: Bool, frame: [UInt8])
    /// A worker's feed is behind the leader's log, so its lease could not begin again.
    case leaseAwaitsFeed
    /// Gives an idle state loop a turn in which to show that it runs.
    case ping
}
