import Base
import Control
import Objects
import Raft

/// How many nodes the cluster can take, and why no more.
struct NodeLimit {
    let membersMax: Int
    private let podNetwork: IPv4Network
    /// How many nodes get a range of Pod addresses.
    private let rangesMax: Int

    init(_ configuration: DaemonConfiguration) {
        membersMax = configuration.raft.limits.membersMax
        podNetwork = configuration.control.clusterCIDR
        rangesMax = 1 << max(0, configuration.control.nodePrefix - podNetwork.prefix)
    }

    /// Why a cluster of so many nodes has no room for one more in Raft; nil when it has.
    func obstacle(beside count: Int) -> String? {
        guard count >= membersMax else { return nil }
        return "the cluster has reached its limit of \(membersMax) nodes; remove one with "
            + "\"podmesh members remove\""
    }

    /// The same for a node that asks to join, which also needs addresses for its Pods.
    func rejection(beside count: Int) -> StatusError? {
        if let obstacle = obstacle(beside: count) { return StatusError(.forbidden, obstacle) }
        guard count >= rangesMax else { return nil }
        return StatusError(
            .forbidden,
            "network.podCIDR \(podNetwork) has Pod addresses for \(rangesMax) nodes; shorten its "
                + "prefix on every node, or remove a node with \"podmesh members remove\"")
    }
}
