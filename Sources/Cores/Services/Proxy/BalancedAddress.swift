package import Base
package import Gossip

/// An address from a Service's `status.loadBalancer`.
package struct BalancedAddress: Sendable, Equatable {
    package var address: IPv4Address
    package var service: AssignmentKey
    /// The only nodes that can serve it, under `externalTrafficPolicy: Local`; nil for all.
    package var nodes: Set<MachineName>?

    package init(_ address: IPv4Address, service: AssignmentKey, nodes: Set<MachineName>?) {
        self.address = address
        self.service = service
        self.nodes = nodes
    }
}
