package import Raft

/// What goes over the authenticated links between machines: a message of one of the parts.
package struct PeerFrame: Hashable, Sendable {
    /// The part that it is for. Each has a connection of its own, so that a large state does not
    /// hold up the heartbeats of the log.
    package enum Kind: Int, Hashable, Sendable, CaseIterable {
        /// A Raft message of a few bytes: heartbeats, votes, leases and responses.
        case log
        /// Raft's bulk data: entries, proposals and snapshots. Raft tolerates any order between
        /// this connection and the other.
        case entries
        /// A message of the mesh's exchange.
        case state
        /// Between a worker and a server: its view, and its requests.
        case feed
        /// The same for its lease.
        case lease

        /// Whether the other end may be a worker. Raft's messages never go to one.
        package var admitsWorkers: Bool { self != .log && self != .entries }

        package init(_ message: RaftMessage) {
            switch message {
            // A commit notice shares a packet with the next append.
            case .append, .commit, .snapshotChunk, .forwardProposal: self = .entries
            case .preVoteRequest, .preVoteResponse, .voteRequest, .voteResponse, .appendResponse,
                .appendRejected, .appendReceived, .heartbeat, .heartbeatResponse,
                .snapshotProgress, .timeoutNow, .proposalRefused, .forwardMembership,
                .changeRefused, .readRequest, .readResponse, .readRefused, .leaseRequest,
                .leaseGrant, .leaseEcho:
                self = .log
            }
        }
    }

    /// The first byte of a frame with state; Raft's messages begin with lower ones, calls to the
    /// Store with ``StoreCallCodec/callKind``.
    package static let stateKind: UInt8 = 65
    /// The first byte of a frame of ``FeedCodec``.
    package static let feedKind: UInt8 = 70

    package var kind: Kind
    package var bytes: [UInt8]

    package init(_ kind: Kind, _ bytes: [UInt8]) {
        self.kind = kind
        self.bytes = bytes
    }
}
