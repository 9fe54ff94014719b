package import Objects

/// Pods of that range are reached through that machine.
package struct PodRoute: Hashable, Sendable {
    package static let tunnelPort: Int = 4789

    package var podCIDR: String
    package var gateway: String
    /// Whether a router stands between, which knows nothing of Pods.
    package var isTunnelled: Bool
    /// Set when both machines encrypt; that takes the place of the tunnel.
    package var wireGuard: WireGuardEndpoint?
    /// The tunnel is set up beside the direct route, and carries only probes.
    package var triesTunnel: Bool = false

    package init(
        podCIDR: String, gateway: String, isTunnelled: Bool = false,
        wireGuard: WireGuardEndpoint? = nil
    ) {
        self.wireGuard = wireGuard
        self.podCIDR = podCIDR
        self.gateway = gateway
        self.isTunnelled = isTunnelled
    }
}
