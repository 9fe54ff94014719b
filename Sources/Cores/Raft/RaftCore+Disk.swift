import Base

// A node whose disk is stalled or has failed acknowledges nothing, but follows the log in memory,
// so that its API and its kubelet keep working. It never trusts what a failed write has left: it
// replaces the whole WAL with what it has in memory.
extension RaftCore {
    package var hasDiskFailed: Bool { durability.hasFailed }

    func fitsInMemory(_ message: RaftMessage) -> Bool {
        guard case .append = message else { return false }
        return log.byteCount < limits.unwrittenLogBytesMax
    }

    mutating func acknowledge(
        _ index: UInt64, to leader: MachineName, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        promise(.send(to: leader, .appendResponse(term: term, match: index)), at: now, into: &out)
        guard durability.hasFailed || isDiskSlow(at: now) else { return }
        out.append(.send(to: leader, .appendReceived(term: term, index: index)))
    }

    mutating func onAppendReceived(
        _ index: UInt64, at now: Instant, position: Int, into out: inout Outbox<RaftEffect>
    ) {
        if case .snapshot = peers[position].state { return }
        guard index <= log.lastIndex else { return }
        peers[position].state = .replicate
        peers[position].next = max(peers[position].next, index + 1)
        peers[position].inFlight.acknowledge(upTo: index)
        sendAppend(at: now, position: position, isEmptyAllowed: false, into: &out)
    }

    /// Each attempt encodes the whole log, so a long one is tried less often.
    var rewritePause: Span { .seconds(2 + Int64(log.byteCount >> 25)) }

    mutating func rewriteLogIfDue(at now: Instant, into out: inout Outbox<RaftEffect>) {
        guard let due = durability.rewriteAt, due <= now else { return }
        guard log.byteCount < limits.logBytesMax || appliedIndex == snapshot.index else {
            durability.fail(rewriteAt: now + rewritePause)
            return saveSnapshot(into: &out)
        }
        durability.beginRewrite()
        out.append(.persist(makePersist(at: now)))
    }
}
