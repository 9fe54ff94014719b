package import Base
package import NodeConfiguration

/// What a node tells a machine that is about to join through it.
package struct ClusterNetwork: Codable, Sendable {
    package static let path: String = "/podmesh/v1/network"

    /// Of that node, which may differ from the one by which its API was reached.
    package let address: String
    package let raftPort: Int
    package let podCIDR: String
    package let serviceCIDR: String

    package init(_ node: MachineConfiguration) {
        (address, raftPort) = (node.address, node.raft.port)
        (podCIDR, serviceCIDR) = (node.network.podCIDR, node.network.serviceCIDR)
    }

    /// The first field in which a joining node contradicts it. One range may contain the other,
    /// as it does while a cluster's is enlarged.
    func mismatch(with node: MachineConfiguration) -> String? {
        let ranges: [(field: String, own: String, cluster: String)] = [
            ("podCIDR", node.network.podCIDR, podCIDR),
            ("serviceCIDR", node.network.serviceCIDR, serviceCIDR),
        ]
        return ranges.first { IPv4Network($0.own)?.overlaps(IPv4Network($0.cluster)) == false }.map
        {
            "the cluster uses \($0.cluster), not \($0.own); set network.\($0.field) to that "
                + "in this node's configuration"
        }
    }
}

extension IPv4Network {
    package func overlaps(_ other: IPv4Network?) -> Bool {
        other.map { contains($0.base) || $0.contains(base) } ?? false
    }
}
