package import Base

/// A worker's contact with the cluster, on which it fences its Pods as a Raft member does.
///
/// It responds to each echo of a leader with a stamp, and a later echo returns that stamp once a
/// majority has confirmed the leader. While no echo does, all voters together can grant a renewal.
/// They need not be the voters that the worker knows: some voter of a superseded set holds the
/// entry that changes it, and grants nothing for that set.
package struct WorkerLease: Sendable {
    package enum ServerMessage: Sendable, Equatable {
        /// The stamp begins a lease once the worker has the log's effects up to the index; 0 is
        /// none. It renews one without them, since no Pod is replaced before its lease has ended.
        case echo(stamp: UInt64, index: UInt64)
        case grant(stamp: UInt64, voters: [MachineName])
    }

    package enum WorkerMessage: Sendable, Equatable {
        /// To the sender of an echo.
        case response(stamp: UInt64)
        /// To every server, for a grant.
        case request(stamp: UInt64)
    }

    private let configuration: RaftConfiguration
    private var contacts: RaftContacts
    private var failsafe: RaftFailsafe = RaftFailsafe()

    package init(_ configuration: RaftConfiguration, random: inout Random, at now: Instant) {
        self.configuration = configuration
        contacts = RaftContacts(startedAt: now, random: &random)
    }

    /// Nil before the first of this run.
    package var contact: Instant? { contacts.latest }

    /// When ``takeRequest(at:)`` is due.
    package var deadline: Instant? {
        guard let contact, let lease = configuration.fencingLease else { return nil }
        let due: Instant = max(failsafe.nextRequestAt, contact + configuration.electionTimeoutMax)
        return due < contact + lease ? due : nil
    }

    package mutating func takeRequest(at now: Instant) -> WorkerMessage? {
        guard let deadline, deadline <= now else { return nil }
        failsafe.nextRequestAt = now + configuration.electionTimeoutMin
        return .request(stamp: contacts.stamp(at: now))
    }

    /// Returns what to send back.
    ///
    /// - Parameter applied: the log index that the worker's feed has reached.
    package mutating func receive(
        _ message: ServerMessage, from server: MachineName, applied: UInt64, at now: Instant
    ) -> WorkerMessage? {
        switch message {
        case .echo(let stamp, let index):
            if applied >= index || isHeld(at: now) { renew(contacts.time(ofStamp: stamp, at: now)) }
            return .response(stamp: contacts.stamp(at: now))
        case .grant(let stamp, let voters):
            guard isHeld(at: now), let sentAt = contacts.time(ofStamp: stamp, at: now) else {
                return nil
            }
            failsafe.noteGrant(of: server, among: voters, sentAt: sentAt)
            renew(failsafe.contact(with: voters))
            return nil
        }
    }

    private func isHeld(at now: Instant) -> Bool {
        guard let contact, let lease = configuration.fencingLease else { return false }
        return now < contact + lease
    }

    private mutating func renew(_ instant: Instant?) {
        if let instant { contacts.latest = max(instant, contacts.latest ?? instant) }
    }
}
