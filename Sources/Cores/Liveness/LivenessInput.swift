package import Base
package import Gossip
package import Leases
package import Raft

/// What happened, for ``LivenessCore``.
package enum LivenessInput: Sendable {
    /// The deadline has come.
    case wake
    /// An opened datagram; `from` is whom its seal proves.
    case datagram(from: MachineName, address: PeerAddress, payload: [UInt8])
    /// A message of gossip's exchange from the server that its certificate names.
    case state(from: MachineName, payload: [UInt8])
    /// Either from a node whose certificate is a worker's; without an address over a link.
    case workerGossip(from: MachineName, address: PeerAddress?, payload: [UInt8])
    /// A frame of a worker's lease or feed, from the node and role that its certificate names.
    case feed(from: MachineName, isWorker: Bool, frame: [UInt8])
    /// A Raft message from the server that its certificate names.
    case raft(from: MachineName, RaftMessage)
    /// The result of work on the WAL or on a snapshot.
    indirect case disk(RaftInput)
    /// What a guard's file holds at the start.
    case guardInherited(GuardKind, [GuardDeadline])
    /// The result of `.writeGuard`.
    case guardWritten(GuardKind, GuardResult)
    indirect case request(LivenessRequest)
}

/// What the state core wants of the liveness core. Requests arrive in order, and none is lost.
package enum LivenessRequest: Sendable {
    case gossip(GossipInput)
    /// `term` is set if the state core took this node for the leader. Unless it still leads in that
    /// term, proposals are rejected and other inputs dropped.
    indirect case raft(RaftInput, term: UInt64?)
    /// While leading in that term: renew the node's lease no more, and respond with `.shunned`.
    case shun(MachineName, Ticket, term: UInt64)
    /// Respond with `.surveyed`.
    case survey
    /// Of a server: the nodes that have a worker's identity.
    case workers(Set<MachineName>)
    /// Of a worker: the nodes that may grant it a lease.
    case servers([MachineName])
    /// Of a worker: its Store has the log's effects up to this index.
    case fed(index: UInt64)
    case guardOrders(GuardKind, GuardOrders)
}
