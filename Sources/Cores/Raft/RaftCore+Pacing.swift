import Base

// Each append costs the leader a message for every member, and a response. In a large cluster the
// learners therefore get entries in batches, at a pace that keeps the leader's messages a second
// the same at any size. Voters never wait, nor does a learner whose own write or read is under way.
extension RaftCore {
    var isPacing: Bool { peers.count >= configuration.limits.unpacedMembersMax }

    /// Whether the member waits for the next batch, which is scheduled if it lacks something.
    mutating func defersToBatch(position: Int, at now: Instant) -> Bool {
        guard isPacing, peers[position].seat.isEmpty, case .replicate = peers[position].state,
            peers[position].commitSent >= peers[position].awaitedIndex
        else { return false }
        if batchDeadline == nil,
            peers[position].next <= log.lastIndex || peers[position].commitSent < commitIndex
        {
            batchDeadline = now + limits.batchPausePerMember * Int64(peers.count + 1)
        }
        return true
    }

    mutating func sendBatchIfDue(at now: Instant, into out: inout Outbox<RaftEffect>) {
        guard let due = batchDeadline, due <= now else { return }
        batchDeadline = nil
        for position in peers.indices { sendNews(at: now, position: position, into: &out) }
    }

    /// The member needs to apply the log up to that index before it can respond to a client.
    mutating func expedite(
        _ member: MachineName, through index: UInt64, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        guard isPacing, let position = position(of: member) else { return }
        peers[position].awaitedIndex = max(peers[position].awaitedIndex, index)
        // An entry that is yet to come takes the others with it.
        if index <= log.lastIndex { sendNews(at: now, position: position, into: &out) }
    }

    /// Sends the entries and the commit index that the member lacks.
    mutating func sendNews(at now: Instant, position: Int, into out: inout Outbox<RaftEffect>) {
        // An append carries the commit index, so it goes first.
        sendAppend(at: now, position: position, isEmptyAllowed: false, into: &out)
        sendCommit(position: position, into: &out)
    }
}
