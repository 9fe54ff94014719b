import Base

/// Renews a node's lease while no leader can, as when all disks are stalled. Like Patroni's
/// failsafe mode, it asks every voter, and writes nothing.
///
/// It keeps the promise of ``RaftContacts``, that every leader knows a later instant:
/// 1. A voter that leads notes the time of its grant. Any other is elected after its grant.
/// 2. No other node leads: each voter has the same committed voters, and has supported no other
///    node in a term whose entries could still be committed.
/// 3. Only a lease that has not ended is renewed, so no earlier leader has replaced a Pod.
struct RaftFailsafe: Sendable {
    var nextRequestAt: Instant = .zero
    /// When the newest request was sent that each voter has granted.
    private var grants: [MachineName: (sentAt: Instant, voters: [MachineName])] = [:]
    /// The last term in which this node followed each node, or voted for it.
    private var supported: [MachineName: UInt64] = [:]

    mutating func noteSupport(for node: MachineName, term: UInt64) { supported[node] = term }

    func hasSupportedOnlyVoters(of membership: RaftMembership, since term: UInt64) -> Bool {
        supported.allSatisfy { $0.value < term || membership.isVoter($0.key) }
    }

    mutating func noteGrant(of voter: MachineName, among voters: [MachineName], sentAt: Instant) {
        grants[voter] = (sentAt, voters)
    }

    /// The contact that all of them have granted.
    func contact(with voters: [MachineName]) -> Instant? {
        let times: [Instant] = voters.compactMap { grants[$0] }.filter { $0.voters == voters }
            .map(\.sentAt)
        return times.count == voters.count ? times.min() : nil
    }
}

extension RaftCore {
    /// Heartbeats normally renew the lease long before.
    var leaseRequestAt: Instant? {
        guard let lease = configuration.fencingLease, contact != .distantFuture else { return nil }
        let due: Instant = max(
            failsafe.nextRequestAt, (contact ?? .zero) + configuration.electionTimeoutMax)
        if let contact, due < contact + lease { return due }
        // After the lease's end, only the leader's echo helps.
        let awaitsDisk: Bool = durability.hasFailed || durability.writesInFlight > 0
        return awaitsDisk && role == .follower && leader != nil ? due : nil
    }

    mutating func requestLeaseIfDue(at now: Instant, into out: inout Outbox<RaftEffect>) {
        guard let due = leaseRequestAt, due <= now else { return }
        failsafe.nextRequestAt = now + configuration.electionTimeoutMin
        for voter in membership.allVoters where voter != name {
            out.append(.send(to: voter, .leaseRequest(stamp: contacts.stamp(at: now))))
        }
    }

    mutating func onLeaseRequest(
        _ stamp: UInt64, from node: MachineName, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        if role == .leader {
            // A grant to a node that hears nothing would only delay its failover.
            guard let position = position(of: node), !contacts.shunned.contains(node),
                now - peers[position].lastHeard < configuration.electionTimeoutMin
            else { return }
            let known: RaftMemberContact = peers[position].contact
            if known.from <= commitIndex {
                out.append(
                    .send(to: node, .leaseEcho(stamp: known.confirmed.stamp, index: known.from)))
            }
            peers[position].contact.grantedAt = now
        }
        guard knowsEveryPossibleLeader else { return }
        out.append(.send(to: node, .leaseGrant(stamp: stamp, voters: membership.allVoters)))
    }

    mutating func onLeaseGrant(
        _ stamp: UInt64, _ voters: [MachineName], from voter: MachineName, at now: Instant,
        into out: inout Outbox<RaftEffect>
    ) {
        guard holdsFencingLease(at: now), knowsEveryPossibleLeader, voters == membership.allVoters,
            let sentAt = contacts.time(ofStamp: stamp, at: now)
        else { return }
        for node in [voter, name] { failsafe.noteGrant(of: node, among: voters, sentAt: sentAt) }
        guard let granted = failsafe.contact(with: voters) else { return }
        out.append(.mark("raft.lease.failsafe"))
        note(contact: granted, into: &out)
    }

    func holdsFencingLease(at now: Instant) -> Bool {
        guard let lease = configuration.fencingLease, let contact else { return false }
        return now < contact + lease
    }

    /// A contact in this run shows that the terms of earlier runs are over, or their leader known.
    var knowsEveryPossibleLeader: Bool {
        contact != nil && memberships.latestIndex <= commitIndex
            && failsafe.hasSupportedOnlyVoters(
                of: membership, since: log.term(at: commitIndex) ?? 0)
    }
}
