import Base
import Gossip

/// Writes the rules of the table `podmesh` as a script, which the kernel takes as one transaction:
/// a packet sees either the old rules or the new ones.
///
/// All rules are written anew, but the table itself stays, and with it the map that remembers
/// where clients with session affinity were. Chains that nothing leads to any more stay as well,
/// without rules: no more of them than there were once at the same time.
struct ProxyScript {
    var ports: [ProxiedPort]
    var configuration: ServiceProxy.Configuration

    /// The bit of a packet's mark that asks for the machine's address as source; kube-proxy's.
    private static let masqueradeMark = "0x4000"
    /// Sets it.
    private static let mark = "meta mark set meta mark or \(masqueradeMark)"
    /// What a client asks for, as a key of maps.
    private static let destination = "ip daddr . meta l4proto . th dport"
    private static let reject = "reject with icmp port-unreachable"

    var text: String {
        var lines = ["table ip podmesh", "flush table ip podmesh", "table ip podmesh {"]
        if ports.contains(where: { $0.affinitySeconds != nil }) {
            lines += [
                "  map clients {",
                "    type ipv4_addr . ipv4_addr . inet_proto . mark : mark",
                "    flags dynamic, timeout",
                "  }",
            ]
        }
        for (index, port) in ports.enumerated() where port.isServed && !port.isPlain {
            lines += chains(port, index)
        }
        lines += plainChains
        lines += dispatch
        lines += Self.chain(
            "prerouting",
            ["type nat hook prerouting priority dstnat; policy accept;", "jump services"])
        lines += Self.chain(
            "output", ["type nat hook output priority -100; policy accept;", "jump services"])
        lines += Self.chain("postrouting", sourceTranslation)
        for hook in ["forward", "output"] {
            lines += Self.chain(
                "refuse-\(hook)",
                ["type filter hook \(hook) priority filter; policy accept;"] + refusal)
        }
        lines += Self.chain("localhost", Self.localhost)
        lines.append("}")
        return lines.joined(separator: "\n") + "\n"
    }

    private static func chain(_ name: String, _ rules: [String]) -> [String] {
        ["  chain \(name) {"] + rules.map { "    \($0)" } + ["  }"]
    }

    // MARK: From a Service to its endpoints

    /// Plain Services share chains, since the kernel takes seconds to load thousands: one for each
    /// number of endpoints, which draws a position, and one for each position, whose map has the
    /// endpoints that stand there.
    private var plainChains: [String] {
        let plain = ports.filter { $0.isServed && $0.isPlain }
        let counts = Set(plain.map(\.anywhere.count)).sorted()
        var lines: [String] = []
        for position in 0..<(counts.last ?? 0) {
            let targets = plain.filter { $0.anywhere.count > position }.map { port in
                let target = port.anywhere[position]
                return "\(port.clusterIP) . \(port.protocol) . \(port.number) : "
                    + "\(target.address) . \(target.port)"
            }
            lines += Self.chain(
                "endpoint-\(position)",
                [
                    "meta l4proto { tcp, udp, sctp } dnat ip addr . port to \(Self.destination) "
                        + "map { \(targets.joined(separator: ", ")) }"
                ])
        }
        for count in counts {
            let choices = (0..<count).map { "\($0) : goto endpoint-\($0)" }
            lines += Self.chain(
                "spread-\(count)",
                ["numgen random mod \(count) vmap { \(choices.joined(separator: ", ")) }"])
        }
        return lines
    }

    private func chains(_ port: ProxiedPort, _ index: Int) -> [String] {
        var lines: [String] = []
        if !port.keepsInternalTraffic || port.isExternal {
            lines += Self.balance(port, port.anywhere, "service-\(index)")
        }
        if port.keepsInternalTraffic || (port.keepsExternalTraffic && port.isExternal) {
            lines += Self.balance(port, port.local, "local-\(index)")
        }
        if port.isExternal { lines += Self.chain("external-\(index)", external(port, index)) }
        if port.isGuarded {
            let sources = port.external.sourceRanges.joined(separator: ", ")
            lines += Self.chain(
                "guarded-\(index)",
                ["ip saddr != { \(sources) } drop", "goto external-\(index)"])
        }
        return lines
    }

    /// Spreads connections evenly.
    private static func balance(
        _ port: ProxiedPort, _ targets: [ProxiedPort.Target], _ name: String
    ) -> [String] {
        guard let first = targets.first else { return [] }
        if let seconds = port.affinitySeconds {
            return remember(port, targets, name, seconds: seconds)
        }
        let translate = "meta l4proto \(port.protocol) dnat"
        if targets.count == 1 {
            return chain(name, ["\(translate) to \(first.address):\(first.port)"])
        }
        let choices = targets.enumerated()
            .map { "\($0.offset) : \($0.element.address) . \($0.element.port)" }
            .joined(separator: ", ")
        return chain(
            name,
            [
                "\(translate) ip addr . port to numgen random mod \(targets.count) "
                    + "map { \(choices) }"
            ])
    }

    /// Leads a client that comes back in time where it was, whichever of the Service's addresses
    /// it used. The connection's mark holds that endpoint until it is compared with those that
    /// there are now.
    private static func remember(
        _ port: ProxiedPort, _ targets: [ProxiedPort.Target], _ name: String, seconds: Int32
    ) -> [String] {
        // Nothing is left of the packet's own destination: `nft` takes no constants here. The
        // port poses as a mark, since nft 1.1 forgets the type of a port that is computed.
        let client =
            "ip saddr . (ip daddr and 0.0.0.0 xor \(port.clusterIP)) . meta l4proto . "
            + "(meta mark and 0 xor \(port.number))"
        var lines: [String] = []
        var marks: Set<UInt32> = []
        var known: [String] = []
        for (index, target) in targets.enumerated() {
            guard let mark = IPv4Address(target.address)?.number else { continue }
            if marks.insert(mark).inserted { known.append("\(mark) : goto \(name)-\(index)") }
            lines += chain(
                "\(name)-\(index)",
                [
                    "ct mark set 0",
                    "update @clients { \(client) timeout \(seconds)s : \(mark) }",
                    "meta l4proto \(port.protocol) dnat to \(target.address):\(target.port)",
                ])
        }
        let choices = targets.indices.map { "\($0) : goto \(name)-\($0)" }
        return lines + chain(
            name,
            [
                "ct mark set \(client) map @clients",
                "ct mark vmap { \(known.joined(separator: ", ")) }",
                "numgen random mod \(targets.count) vmap { \(choices.joined(separator: ", ")) }",
            ])
    }

    /// What comes from outside. Where it may go to another machine, the answer has to come back
    /// through this one; where it stays, the endpoint sees the client's address. Clients on this
    /// machine and Pods are not bound to local endpoints: they might as well have left the
    /// cluster and come back elsewhere.
    private func external(_ port: ProxiedPort, _ index: Int) -> [String] {
        guard port.keepsExternalTraffic else { return [Self.mark, "goto service-\(index)"] }
        return [
            "ip saddr \(configuration.clusterCIDR) goto service-\(index)",
            "fib saddr type local \(Self.mark)",
            "fib saddr type local goto service-\(index)",
            port.local.isEmpty ? "drop" : "goto local-\(index)",
        ]
    }

    // MARK: From an address to a Service

    /// One map lookup finds the Service, however many there are.
    private var dispatch: [String] {
        var services: [String] = []
        var nodePorts: [String] = []
        for (index, port) in ports.enumerated() where port.isServed {
            func lead(_ address: String, to verdict: String) {
                services.append("\(address) . \(port.protocol) . \(port.number) : \(verdict)")
            }
            lead(port.clusterIP, to: internalVerdict(port, index))
            for address in port.external.fixed { lead(address, to: "goto external-\(index)") }
            for address in port.external.balanced {
                lead(address, to: "goto \(port.isGuarded ? "guarded" : "external")-\(index)")
            }
            guard port.nodePort > 0 else { continue }
            nodePorts.append("\(port.protocol) . \(port.nodePort) : goto external-\(index)")
        }
        // Networks outside may have a route to the Services through this machine, and its own
        // programs begin with the address of the way out, not of the way to the endpoint.
        var rules = [
            "ip saddr != \(configuration.clusterCIDR) ip daddr \(configuration.serviceCIDR) "
                + Self.mark
        ]
        if !services.isEmpty {
            rules.append("\(Self.destination) vmap { \(services.joined(separator: ", ")) }")
        }
        if !nodePorts.isEmpty {
            rules.append(
                "fib daddr type local meta l4proto . th dport vmap { "
                    + nodePorts.joined(separator: ", ") + " }")
        }
        return Self.chain("services", rules)
    }

    private func internalVerdict(_ port: ProxiedPort, _ index: Int) -> String {
        if port.isPlain { return "goto spread-\(port.anywhere.count)" }
        guard port.keepsInternalTraffic else { return "goto service-\(index)" }
        return port.local.isEmpty ? "drop" : "goto local-\(index)"
    }

    // MARK: Around the Services

    /// A Pod that reaches itself through a Service, clients that are no Pods, and Pods that reach
    /// the world outside need the machine's address as source, or the answer would not come back
    /// this way.
    private var sourceTranslation: [String] {
        // Connections that begin at once must not be given the same port.
        let masquerade = "masquerade fully-random"
        let addresses = Set(ports.flatMap { ($0.anywhere + $0.local).map(\.address) })
        let hairpins = addresses.sorted().map { "\($0) . \($0)" }
        var rules = ["type nat hook postrouting priority srcnat; policy accept;"]
        if !hairpins.isEmpty {
            rules.append(
                "ip saddr . ip daddr { \(hairpins.joined(separator: ", ")) } \(masquerade)")
        }
        return rules + [
            // The mark is cleared, or the VXLAN packet around this one would be masqueraded too.
            "meta mark and \(Self.masqueradeMark) == \(Self.masqueradeMark) "
                + "meta mark set meta mark xor \(Self.masqueradeMark) \(masquerade)",
            "ip saddr \(configuration.clusterCIDR) ip daddr != \(configuration.clusterCIDR) "
                + "fib daddr type != local \(masquerade)",
        ]
    }

    /// The kernel routes the addresses of `localhost`, so that node ports answer there. Neighbours
    /// must not reach what listens only there.
    private static let localhost = [
        "type filter hook input priority filter; policy accept;",
        "iifname != \"lo\" ip daddr 127.0.0.0/8 ct state != { established, related } "
            + "ct status and dnat == 0 drop",
    ]

    /// A Service without endpoints refuses at once instead of letting clients wait, as do the
    /// unused addresses of the configured range.
    private var refusal: [String] {
        var unserved: [String] = []
        for port in ports where !port.isServed {
            for text in [port.clusterIP] + port.external.fixed + port.external.balanced {
                guard let address = IPv4Address(text), !configuration.serviceCIDR.contains(address)
                else { continue }
                unserved.append("\(text) . \(port.protocol) . \(port.number)")
            }
        }
        let addresses = unserved.joined(separator: ", ")
        return (unserved.isEmpty ? [] : ["\(Self.destination) { \(addresses) } \(Self.reject)"])
            + ["ip daddr \(configuration.serviceCIDR) \(Self.reject)"]
    }
}
