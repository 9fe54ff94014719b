package import Base

/// The nftables rules that keep the Pods of a rehearsal from reaching anything outside of it.
///
/// They are in a table of their own, so no NetworkPolicy can accept what they reject. The hook
/// `forward` sees a packet after a Service has translated it, and never sees the node's own, such
/// as those of image pulls.
package struct RehearsalRules: Sendable, Equatable {
    private let bridge: String
    /// The rehearsal's nodes and their Pods.
    package let inside: [IPv4Network]
    package let allowed: [IPv4Network]

    package static let table: String = "inet podmesh-rehearsal"
    /// Declaring the table first makes its deletion succeed where there is none.
    package static let removal: String = "table \(table)\ndelete table \(table)\n"

    package init(bridge: String, inside: [IPv4Network], allowed: [IPv4Network]) {
        (self.bridge, self.inside, self.allowed) = (bridge, inside, allowed)
    }

    /// Replaces the table in one transaction. A Pod's packet to another node's NodePort is judged
    /// there too, where a Service may lead it outside.
    package var script: String {
        func set(_ name: String, _ networks: [IPv4Network]) -> String {
            let list: String = networks.map(\.description).joined(separator: ", ")
            return "set \(name) { type ipv4_addr; flags interval; auto-merge; "
                + (networks.isEmpty ? "}" : "elements = { \(list) }; }")
        }
        return Self.removal + """
            table \(Self.table) {
              \(set("inside", inside))
              \(set("reachable", inside + allowed))
              chain confine {
                ip daddr @reachable accept
                meta l4proto tcp reject with tcp reset
                reject with icmpx admin-prohibited
              }
              chain forward {
                type filter hook forward priority filter - 10; policy accept;
                ct direction reply accept
                oifname "\(bridge)" accept
                iifname "\(bridge)" goto confine
                ip saddr @inside goto confine
              }
            }

            """
    }
}
