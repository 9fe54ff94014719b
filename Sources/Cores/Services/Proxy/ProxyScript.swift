import Base

/// The chains of the table `podmesh` that all Services share. They never change; what they do
/// follows from the maps and sets of ``ProxyContents``.
struct ProxyScript {
    var configuration: ServiceProxy.Configuration

    /// The bit of a packet's mark that asks for the machine's address as source; kube-proxy's.
    private static let masqueradeMark = "0x4000"
    /// Sets it.
    static let mark = "meta mark set meta mark or \(masqueradeMark)"
    /// What a client asks for, as a key of maps.
    private static let destination = "ip daddr . meta l4proto . th dport"
    private static let reject = "reject with icmp port-unreachable"

    var chains: [(name: String, rules: [String])] {
        let refusals = ["forward", "output"].map { hook in
            (
                "refuse-\(hook)",
                ["type filter hook \(hook) priority filter; policy accept;"] + refusal
            )
        }
        let hooks = [
            (
                "prerouting",
                ["type nat hook prerouting priority dstnat; policy accept;", "jump services"]
            ),
            ("output", ["type nat hook output priority -100; policy accept;", "jump services"]),
            ("postrouting", sourceTranslation),
            ("localhost", Self.localhost),
        ]
        return Self.plainChains + [("services", dispatch)] + hooks + refusals
    }

    // MARK: From a Service to its endpoints

    /// Plain Services share chains, since the kernel takes seconds to load thousands: one for each
    /// number of endpoints, which draws a position, and one for each position, whose map has the
    /// endpoints that stand there.
    private static let plainChains: [(String, [String])] =
        ProxyContents.Collection.endpoints.enumerated().flatMap { position, map in
            let choices = (0...position).map { "\($0) : goto endpoint-\($0)" }
            let translate =
                "meta l4proto { tcp, udp, sctp } dnat ip addr . port to \(destination) "
                + "map @\(map.name)"
            let draw =
                "numgen random mod \(choices.count) vmap { \(choices.joined(separator: ", ")) }"
            return [("endpoint-\(position)", [translate]), ("spread-\(choices.count)", [draw])]
        }

    // MARK: From an address to a Service

    /// One map lookup finds the Service, however many there are.
    private var dispatch: [String] {
        // Networks outside may have a route to the Services through this machine, and its own
        // programs begin with the address of the way out, not of the way to the endpoint.
        [
            "ip saddr != \(configuration.clusterCIDR) ip daddr \(configuration.serviceCIDR) "
                + Self.mark,
            "\(Self.destination) vmap @services",
            "fib daddr type local meta l4proto . th dport vmap @node-ports",
        ]
    }

    // MARK: Around the Services

    /// A Pod that reaches itself through a Service, clients that are no Pods, and Pods that reach
    /// the world outside need the machine's address as source, or the answer would not come back
    /// this way.
    private var sourceTranslation: [String] {
        // Connections that begin at once must not be given the same port.
        let masquerade = "masquerade fully-random"
        return [
            "type nat hook postrouting priority srcnat; policy accept;",
            "ip saddr . ip daddr @hairpins \(masquerade)",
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
        [
            // The kernel sends a client one ICMP error a second, and a retry would wait for it.
            "meta l4proto tcp \(Self.destination) @unserved reject with tcp reset",
            "\(Self.destination) @unserved \(Self.reject)",
            "ip daddr \(configuration.serviceCIDR) \(Self.reject)",
        ]
    }
}
