import Base
import Control
import Gossip
import Objects
import Raft

/// How many nodes the cluster can take now, and why no more.
///
/// A leader of version 0.13 rejects every change of a membership of more than 128, so it could not
/// even replace a dead voter. A cluster therefore grows beyond that only without such nodes, and
/// takes none from then on.
struct NodeLimit {
    private let configured: Int
    private let besideOld: Int
    private let podNetwork: IPv4Network
    /// How many nodes get a range of Pod addresses.
    private let rangesMax: Int
    private let members: Set<MachineName>
    /// A node that holds the cluster at the old limit.
    private let outdated: MachineName?

    /// - Parameter peers: gossip's records, sorted by name.
    init(_ configuration: DaemonConfiguration, membership: RaftMembership, peers: [GossipMember]) {
        configured = configuration.raft.limits.membersMax
        besideOld = configuration.limits.membersBesideOldNodesMax
        podNetwork = configuration.control.clusterCIDR
        rangesMax = 1 << max(0, configuration.control.nodePrefix - podNetwork.prefix)
        let members: Set<MachineName> = Set(membership.members)
        self.members = members
        let mayAddOld: Bool = members.count < besideOld
        let old: GossipMember? = peers.first {
            !$0.release.supports(.largeClusters)
                && (members.contains($0.name) || (mayAddOld && $0.isLive))
        }
        // A member that gossip does not know may be old, unless the cluster has outgrown those.
        let unknown: MachineName? =
            members.count > besideOld ? nil : members.subtracting(peers.map(\.name)).min()
        outdated = old?.name ?? unknown
    }

    var membersMax: Int { outdated == nil ? configured : min(configured, besideOld) }

    /// Whether the node's version allows it to be a member.
    func allows(_ peer: GossipMember) -> Bool {
        members.count < besideOld || members.contains(peer.name)
            || peer.release.supports(.largeClusters)
    }

    /// Why a cluster of so many nodes has no room for one more in Raft; nil when it has.
    func obstacle(beside count: Int, isUpgraded: Bool) -> String? {
        if count >= configured {
            return "the cluster has reached its limit of \(configured) nodes; remove one with "
                + "\"podmesh members remove\""
        }
        guard count >= besideOld else { return nil }
        let limit: String = "version 0.13 supports at most \(besideOld) nodes"
        guard isUpgraded else { return "\(limit); upgrade podmesh on this node" }
        return outdated.map {
            "\(limit), and node \"\($0)\" is not known to run a later one; upgrade or remove it"
        }
    }

    /// The same for a node that asks to join, which also needs addresses for its Pods.
    func rejection(beside count: Int, isUpgraded: Bool) -> StatusError? {
        if let obstacle = obstacle(beside: count, isUpgraded: isUpgraded) {
            return StatusError(.forbidden, obstacle)
        }
        guard count >= rangesMax else { return nil }
        return StatusError(
            .forbidden,
            "network.podCIDR \(podNetwork) has Pod addresses for \(rangesMax) nodes; shorten its "
                + "prefix on every node, or remove a node with \"podmesh members remove\"")
    }
}
