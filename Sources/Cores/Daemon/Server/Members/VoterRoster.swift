import Base
import Raft

/// What a leader knows when it takes the vote from a node that has not failed.
struct VoterRoster: Sendable {
    enum Decision: Sendable {
        case keep
        case wait(until: Instant)
        case change(RaftMembershipChange)
    }

    let leader: MachineName
    let voters: [MachineName]
    let votersWanted: Int
    let zones: VoterZones
    /// Nodes that gossip does not even suspect.
    let alive: Set<MachineName>
    /// Other members that respond, and have every committed entry on their disks.
    let upToDate: Set<MachineName>

    func isHealthy(_ node: MachineName) -> Bool {
        node == leader || (alive.contains(node) && upToDate.contains(node))
    }

    /// The change, once a majority of its voters is known to write. Raft only requires that they
    /// respond, which a node with a full disk does too, and a change cannot be taken back.
    func decision(promoting: [MachineName], demoting: [MachineName], at now: Instant) -> Decision {
        let next: [MachineName] = voters.filter { !demoting.contains($0) } + promoting
        guard next.count(where: isHealthy) > next.count / 2 else {
            return .wait(until: now + MembershipPolicy.catchUpPause)
        }
        return .change(RaftMembershipChange(promoted: promoting, demoted: demoting))
    }
}
