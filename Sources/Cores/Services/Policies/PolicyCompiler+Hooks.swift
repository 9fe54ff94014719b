import Base
import Gossip

/// The two chains that the kernel calls.
extension PolicyCompiler {
    /// The way of every packet that the machine passes on, also from one of its Pods to another.
    /// What the machine itself says to its Pods, and they to it, does not come here. The first is
    /// always allowed, as Kubernetes requires for probes.
    var forward: [String] {
        var lines: [String] = [
            "type filter hook forward priority filter; policy accept;",
            "ct state established,related accept",
        ]
        if judgements.values.contains(where: { !$0.chains.isEmpty }) {
            // Neighbours also have addresses that no policy speaks of, and may call many at once.
            let neighbours: String = "iifname \"\(sources.bridge)\" oifname \"\(sources.bridge)\""
            lines += [
                "\(neighbours) meta nfproto ipv6 drop",
                "\(neighbours) ip daddr { 224.0.0.0/4, 255.255.255.255 } drop",
            ]
        }
        // A Pod reaches itself, through a Service too.
        let addresses: [IPv4Address] = local.keys.sorted()
        if !addresses.isEmpty {
            let pairs: String = addresses.map { "\($0) . \($0)" }.joined(separator: ", ")
            lines.append("ip saddr . ip daddr { \(pairs) } accept")
        }
        // A Pod that has just begun waits for the rules that are made for it.
        if let podNetwork = sources.podNetwork {
            lines += ["ip saddr", "ip daddr"].map { dropStrangers($0, in: podNetwork) }
        }
        for direction in [PolicyDirection.egress, .ingress] {
            if let dispatch = dispatch(direction) { lines.append(dispatch) }
        }
        return lines
    }

    /// The way from a Pod to its own node, and so to the API and DNS, also through their Services.
    var input: [String] {
        var lines: [String] = [
            "type filter hook input priority filter; policy accept;",
            "iifname != \"\(sources.bridge)\" accept",
            "ct state established,related accept",
        ]
        if let podNetwork = sources.podNetwork {
            lines.append(dropStrangers("ip saddr", in: podNetwork))
        }
        guard let egress = dispatch(.egress) else { return lines }
        // The node has a link-local address on the bridge, where its ports are open too.
        lines.append("meta nfproto ipv6 drop")
        for port in ClusterDNSPeer.traits.ports {
            let allowed: [IPv4Address] = local.filter {
                judgements[$0.value]?.dnsPorts.contains(port) == true
            }.keys.sorted()
            guard !allowed.isEmpty else { continue }
            lines.append(
                "ip saddr { \(allowed.map(\.description).joined(separator: ", ")) } "
                    + "\(port.protocol.text.lowercased()) dport \(port.number) accept")
        }
        return lines + [egress]
    }

    /// The rule that leads to each Pod's chain; nil if no Pod has one.
    private func dispatch(_ direction: PolicyDirection) -> String? {
        let jumps: [String] = local.sorted { $0.key < $1.key }.compactMap { address, traits in
            judgements[traits]?.chains[direction].map { "\(address) : jump \($0.name)" }
        }
        guard !jumps.isEmpty else { return nil }
        return "\(direction.ownField) vmap { \(jumps.joined(separator: ", ")) }"
    }

    private func dropStrangers(_ field: String, in podNetwork: IPv4Network) -> String {
        let known: String = local.keys.sorted().map(\.description).joined(separator: ", ")
        return "\(field) \(podNetwork)\(known.isEmpty ? "" : " \(field) != { \(known) }") drop"
    }
}
