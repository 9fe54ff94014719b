package import Base

/// What other threads may know of a node's Raft, as of one instant.
package struct RaftStatus: Sendable {
    package let role: RaftRole
    package let leader: MachineName?
    package let term: UInt64
    package let membership: RaftMembership
    /// Nobody else's vote counts.
    package let isOnlyVoter: Bool
    package let lastIndex: UInt64
    package let commitIndex: UInt64
    package let hasDiskFailed: Bool
    /// Since when the disk has owed a response, with an allowance for its load.
    package let writeDueAt: Instant?
}

/// What a leader knew of its members and workers at one instant. However late it is read, it shows
/// no silence that was not there.
package struct RaftSurvey: Sendable {
    package let takenAt: Instant
    /// See ``RaftCore/caughtUpLearners(at:)``.
    package let caughtUpLearners: [MachineName]
    /// See ``RaftCore/upToDateMembers(at:)``.
    package let upToDateMembers: [MachineName]
    fileprivate let nodes: [MachineName: (heardAt: Instant, contact: Instant)]
    fileprivate let strangersSince: Instant

    /// See ``RaftCore/contact(of:)``.
    package func contact(of name: MachineName) -> Instant { nodes[name]?.contact ?? strangersSince }

    /// The last response of a member or worker in this term; nil for another node.
    package func lastHeard(_ name: MachineName) -> Instant? { nodes[name]?.heardAt }

    /// The members and workers that had not responded for so long, sorted.
    package func silentMembers(for span: Span) -> [MachineName] {
        nodes.filter { takenAt - $0.value.heardAt >= span }.keys.sorted()
    }
}

extension RaftCore {
    package var status: RaftStatus {
        RaftStatus(
            role: role, leader: leader, term: term, membership: membership,
            isOnlyVoter: isOnlyVoter, lastIndex: lastIndex, commitIndex: commitIndex,
            hasDiskFailed: hasDiskFailed, writeDueAt: writeDueAt)
    }

    package func survey(at now: Instant) -> RaftSurvey {
        var nodes: [MachineName: (heardAt: Instant, contact: Instant)] = [:]
        for worker in workers {
            nodes[worker.name] = (worker.contact.heard.heardAt, worker.contact.latest)
        }
        for peer in peers { nodes[peer.name] = (peer.lastHeard, peer.contact.latest) }
        return RaftSurvey(
            takenAt: now, caughtUpLearners: caughtUpLearners(at: now),
            upToDateMembers: upToDateMembers(at: now), nodes: nodes,
            strangersSince: contacts.strangersSince)
    }
}
