package import Base

/// The nftables rules that share port 53 of the node's address between cluster DNS and others.
///
/// The daemon listens on another port, so that a host resolver can bind 53 at any time. Pods and
/// nodes always reach the daemon. Other clients do unless a `hostPort`, a Service or a socket of
/// the host has the port.
///
/// The port is rewritten without state, after the input filters and before connection tracking
/// sees the response. Unlike DNAT, that leaves firewalls with the port that their rules name, works
/// for packets that `kube-dns` has translated already, and applies to flows that began earlier.
package struct DNSRedirectScript: Sendable, Equatable {
    private let address: String
    private let port: Int
    private let podCIDR: String
    package var nodes: Set<IPv4Address> = []
    /// Of this node. Pods that were started then have them in their `resolv.conf`.
    package var formerAddresses: [IPv4Address] = []

    package static let table: String = "ip podmesh-dns"
    /// Declaring the table first makes its deletion succeed where there is none.
    package static let removal: String = "table \(table)\ndelete table \(table)\n"
    /// The mark of the daemon's own queries, which are for whoever else has port 53.
    package static let bypassMark: Int = 53

    /// - Parameter port: on which the daemon listens.
    package init(address: String, port: Int, podCIDR: String) {
        self.address = address
        self.port = port
        self.podCIDR = podCIDR
    }

    /// - Parameter servesOthers: false leaves out clients that are neither Pods nor nodes, and with
    ///   them the need for the kernel module `nft_socket`.
    package func text(servesOthers: Bool) -> String {
        let clients: [String] = [podCIDR, address] + nodes.sorted().map(\.description)
        let query: String =
            "ip daddr \(address) meta l4proto { tcp, udp } th dport 53 "
            + "meta mark != \(Self.bypassMark)"
        // Only the first translation of a connection counts, so one that changes nothing keeps
        // those of hostPorts and Services (priority -100) away.
        let keep: String = "\(query) ip saddr @clients dnat to \(address)"
        let moved: [String] = formerAddresses.filter { $0.description != address }.map {
            "; ip saddr \(podCIDR) ip daddr \($0) meta l4proto { tcp, udp } th dport 53 "
                + "dnat to \(address)"
        }
        return """
            table \(Self.table) {
              set clients { type ipv4_addr; flags interval; auto-merge; }
            }
            flush table \(Self.table)
            flush set \(Self.table) clients
            add element \(Self.table) clients { \(clients.joined(separator: ", ")) }
            table \(Self.table) {
              chain prerouting {
                type nat hook prerouting priority -110; policy accept;
                \(keep)\(moved.joined())
              }
              chain output {
                type nat hook output priority -110; policy accept;
                \(keep)
              }
              chain deliver {
                ip saddr != @clients \(servesOthers ? "socket transparent 0 " : "")accept
                # Rewriting the port would turn a missing checksum into a wrong one.
                udp checksum 0 udp dport set \(port) udp checksum set 0 accept
                udp dport 53 udp dport set \(port)
                tcp dport 53 tcp dport set \(port)
              }
              chain queries {
                type filter hook input priority 200; policy accept;
                \(query) goto deliver
              }
              chain responses {
                type filter hook output priority -310; policy accept;
                ip saddr \(address) udp sport \(port) udp sport set 53
                ip saddr \(address) tcp sport \(port) tcp sport set 53
              }
            }

            """
    }
}
