import Base
import NodeConfiguration
import Objects
import PodRoutes

/// What `wg`, `ip` and `nft` are told, so that Pod traffic to the nodes that have a key goes
/// through WireGuard and no other way.
struct WireGuardRules {
    static let device: String = "podmesh-wg"
    /// The IPv4, UDP and WireGuard headers.
    static let overhead: Int = 60

    private let encrypted: [PodRoute]
    private let plain: [PodRoute]
    /// The range of this node's Pods.
    private let podCIDR: String
    /// This node's.
    private let address: String

    init(routes: [PodRoute], podCIDR: String, address: String) {
        self.address = address
        encrypted = routes.filter { $0.wireGuard != nil }
        plain = routes.filter { $0.wireGuard == nil }
        self.podCIDR = podCIDR
    }

    /// For `wg syncconf`, which drops the peers that are not listed and keeps the others' sessions.
    var peers: String {
        encrypted.compactMap { route in
            // With a keepalive, a node that has rebooted makes its handshakes at once. Its peers
            // would use their old sessions for 15 s.
            route.wireGuard.map { peer in
                """
                [Peer]
                PublicKey = \(peer.publicKey)
                Endpoint = \(route.gateway):\(peer.port)
                AllowedIPs = \(route.podCIDR)
                PersistentKeepalive = 25

                """
            }
        }.joined()
    }

    /// For `ip`, one a line.
    var paths: [String] {
        ["addr replace \(PodTunnel.end(of: podCIDR))/32 dev \(Self.device)"]
            + encrypted.map { route in
                "route replace \(route.podCIDR) via \(PodTunnel.end(of: route.podCIDR)) "
                    + "dev \(Self.device) onlink proto \(PodRoute.mark)"
            }
    }

    /// Fails closed: without the device, packets would follow the default route in plain. Plain
    /// packets with Pod addresses are accepted only from nodes that have no key.
    ///
    /// WireGuard's own packets skip connection tracking, which has seen their content already.
    func script(_ network: MachineConfiguration.Network) -> String {
        let (device, port): (String, Int) = (Self.device, network.wireGuardPort)
        return """
            table ip \(device)
            delete table ip \(device)
            table ip \(device) {
                set encrypted { \(Self.set(of: encrypted)) }
                set plain { \(Self.set(of: plain)) }
                chain prerouting {
                    type filter hook prerouting priority raw;
                    iifname { "\(device)", "\(network.bridge)", "lo" } accept
                    ip saddr \(network.podCIDR) ip saddr != @plain counter drop
                    ip daddr \(address) udp dport \(port) notrack
                }
                chain output {
                    type filter hook output priority raw;
                    udp sport \(port) notrack
                }
                chain postrouting {
                    type filter hook postrouting priority filter;
                    oifname != "\(device)" ip daddr @encrypted counter drop
                }
                chain forward {
                    type filter hook forward priority mangle;
                    oifname "\(device)" tcp flags syn tcp option maxseg size set rt mtu
                }
                chain source {
                    type nat hook postrouting priority srcnat + 10;
                    oifname "\(device)" ip saddr != \(podCIDR) masquerade
                }
            }

            """
    }

    private static func set(of routes: [PodRoute]) -> String {
        let ranges: String = routes.map(\.podCIDR).joined(separator: ", ")
        return "type ipv4_addr; flags interval; auto-merge;"
            + (routes.isEmpty ? "" : " elements = { \(ranges) }")
    }
}
