package import Base
import Gossip
import Raft

/// Where `raft.neverVote` is not in effect, or leaves the cluster without a voter to spare.
package enum VoterWarning: Sendable, Equatable {
    /// This node has the setting, and has not been demoted yet.
    case stillVoting
    /// There are nodes for three voters, but too many have the setting.
    case soleVoter(MachineName)

    package static func all(of core: ServerCore) -> [VoterWarning] {
        var warnings: [VoterWarning] = []
        let membership: RaftMembership = core.raft.membership
        if core.configuration.neverVotes, membership.isVoter(core.configuration.name) {
            warnings.append(.stillVoting)
        }
        let members: [MachineName] = membership.members
        let excluded: Set<MachineName> = Set(
            core.node.gossip.sortedMembers.filter(\.neverVotes).map(\.name))
        if membership.allVoters.count == 1, let voter = membership.voters.first,
            core.configuration.votersWanted > 1, members.count >= 3,
            members.count(where: { !excluded.contains($0) }) < 3
        {
            warnings.append(.soleVoter(voter))
        }
        return warnings
    }

    package var message: String {
        switch self {
        case .stillVoting:
            "this node has raft.neverVote, but votes until other nodes can form a quorum without it"
        case .soleVoter(let voter):
            "\(voter) is the only voter, because fewer than three nodes are without "
                + "raft.neverVote; the cluster has no quorum while it is down"
        }
    }

    package var fix: String {
        switch self {
        case .stillVoting: "if this lasts more than a minute, start or join nodes that may vote"
        case .soleVoter: "join more nodes, or remove the setting until three may vote"
        }
    }
}
