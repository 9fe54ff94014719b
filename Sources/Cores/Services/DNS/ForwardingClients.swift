package import Base

/// The clients that DNS serves. The cluster's names and addresses are private, and a server that
/// forwards for everybody amplifies attacks on others (RFC 5358).
package struct ForwardingClients: Sendable {
    private let networks: [IPv4Network]
    /// The addresses of the nodes, which may be public.
    package var nodes: Set<IPv4Address> = []

    /// RFC 1918, and RFC 6598, which VPNs such as Tailscale use.
    private static let privateRanges: [IPv4Network] = [
        "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
    ].compactMap { IPv4Network($0) }

    /// - Parameter others: allowed besides Pods and nodes; nil means the private ranges.
    package init(podNetwork: IPv4Network?, others: [IPv4Network]?) {
        networks =
            [podNetwork, IPv4Network("127.0.0.0/8")].compactMap { $0 }
            + (others ?? Self.privateRanges)
    }

    package func contains(_ client: String?) -> Bool {
        client.flatMap { IPv4Address($0) }.map(contains(address:)) ?? false
    }

    package func contains(address: IPv4Address) -> Bool {
        networks.contains { $0.contains(address) } || nodes.contains(address)
    }
}
