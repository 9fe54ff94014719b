package import Base

// Contact: see ``RaftContacts``.
extension RaftCore {
    /// When this machine was last in contact with the cluster; nil before the first of this run.
    /// The only voter is so for ever, because nobody else can lead.
    package var contact: Instant? { contacts.latest }

    /// Of a leader: an instant after that machine's last contact, whether it is a member or not.
    package func contact(of machine: MachineName) -> Instant {
        position(of: machine).map { peers[$0].contact.latest }
            ?? workerPosition(of: machine).map { workers[$0].contact.latest }
            ?? contacts.strangersSince
    }

    // MARK: A leader

    /// The next round is sent now; what was heard by now is true when a majority has answered it.
    mutating func beginContactRound(at now: Instant) {
        guard contacts.round == nil else { return }
        contacts.round = (reads.round, now)
        for position in peers.indices {
            peers[position].contact.candidate = peers[position].contact.heard
        }
        for position in workers.indices {
            workers[position].contact.candidate = workers[position].contact.heard
        }
    }

    mutating func confirmContacts(into out: inout Outbox<RaftEffect>) {
        guard let round = contacts.round, let confirmed = majority(own: reads.round, { $0.round }),
            confirmed >= round.number
        else { return }
        contacts.round = nil
        for position in peers.indices where !contacts.shunned.contains(peers[position].name) {
            peers[position].contact.confirmed = peers[position].contact.candidate
        }
        for position in workers.indices where !contacts.shunned.contains(workers[position].name) {
            workers[position].contact.confirmed = workers[position].contact.candidate
        }
        // What earlier leaders decided about this machine's own Pods is known from here on.
        guard log.term(at: commitIndex) == term else { return }
        // After a crash others may vote again where the change that ended that was not committed.
        let isAlone = isOnlyVoter && memberships.latestIndex <= commitIndex
        note(contact: isAlone ? .distantFuture : round.sentAt, into: &out)
    }

    /// The stamp that a member is told, which is to apply the log up to `commit` first.
    func stampHeard(position: Int, applied commit: UInt64) -> UInt64 {
        let contact = peers[position].contact
        return commit < contact.from || contacts.shunned.contains(peers[position].name)
            ? 0 : contact.confirmed.stamp
    }

    mutating func onShun(_ member: MachineName) {
        if !contacts.shunned.contains(member) { contacts.shunned.append(member) }
    }

    mutating func onReadmit(_ member: MachineName) {
        contacts.shunned.removeAll { $0 == member }
        if let worker = workerPosition(of: member) { workers[worker].contact.from = log.lastIndex }
        guard let position = position(of: member) else { return }
        peers[position].contact.from = log.lastIndex
    }

    // MARK: A follower

    /// The leader heard this machine's answer with that stamp, and had committed that much. A lease
    /// that has not ended is renewed without those entries: they have replaced no Pod.
    mutating func onHeard(
        _ stamp: UInt64, applied commit: UInt64, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        guard stamp > 0, appliedIndex >= commit || holdsFencingLease(at: now),
            let time = contacts.time(ofStamp: stamp, at: now)
        else { return }
        note(contact: time, into: &out)
    }

    // MARK: Both

    mutating func note(contact instant: Instant, into out: inout Outbox<RaftEffect>) {
        guard contacts.latest.map({ $0 < instant }) ?? true else { return }
        contacts.latest = instant
        out.append(.contact(instant))
    }

    /// Another machine votes from now on.
    mutating func endSoleContact(at now: Instant, into out: inout Outbox<RaftEffect>) {
        guard contacts.latest == .distantFuture, !isOnlyVoter else { return }
        contacts.latest = now
        out.append(.contact(now))
    }
}
