import Base
import Gossip

/// Cluster DNS as egress rules see it. The daemon serves it, but policies are written for CoreDNS,
/// so it counts as a Pod with CoreDNS' namespace, label and port names.
struct ClusterDNSPeer {
    /// Of this node, where that Pod would have its address.
    let podNetwork: IPv4Network?
    /// The labels of the namespaces.
    let namespaces: [String: [String: String]]

    static let traits: PodTraits = PodTraits(
        namespace: "kube-system", labels: ["k8s-app": "kube-dns"],
        ports: [
            AssignmentPort(name: "dns", number: 53, protocol: .udp),
            AssignmentPort(name: "dns-tcp", number: 53, protocol: .tcp),
        ])

    /// Whether an egress rule allows connections to this one of its ports.
    func opens(_ port: AssignmentPort, by rule: NetworkPolicy.Rule) -> Bool {
        (rule.peers.isEmpty || rule.peers.contains(where: isAmong))
            && (rule.ports.isEmpty || rule.ports.contains { Self.covers($0, port) })
    }

    private func isAmong(_ peer: NetworkPolicy.Peer) -> Bool {
        switch peer {
        case .pods(let selection): return selection.selects(Self.traits, namespaces: namespaces)
        case .block(let network, let except):
            guard let address = podNetwork?.base else { return false }
            return network.contains(address) && !except.contains { $0.contains(address) }
        case .nobody: return false
        }
    }

    private static func covers(_ given: NetworkPolicy.Port, _ port: AssignmentPort) -> Bool {
        guard given.protocol == port.protocol else { return false }
        switch given.number {
        case .any: return true
        case .range(let range): return range.contains(port.number)
        case .named(let name): return name == port.name
        }
    }
}
