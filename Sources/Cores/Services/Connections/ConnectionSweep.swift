package import Base

/// One end of a TCP connection.
package struct TCPEndpoint: Sendable, Hashable {
    package let address: IPv4Address
    package let port: UInt16

    package init(_ address: IPv4Address, _ port: UInt16) {
        (self.address, self.port) = (address, port)
    }
}

/// A TCP connection as one of its sockets sees it. After NAT, the two sockets see different pairs.
package struct TCPSocket: Sendable, Equatable {
    package let local: TCPEndpoint
    package let remote: TCPEndpoint

    package init(local: TCPEndpoint, remote: TCPEndpoint) {
        (self.local, self.remote) = (local, remote)
    }
}

/// One pass of a node over the TCP connections that its kernel tracks.
///
/// A reset needs the right sequence number, which only the sockets know. So the node *probes* a
/// socket, which makes it send an ACK to its peer. If the peer is given up, a rule responds to
/// that ACK with a reset. Otherwise the ACK travels on: a live socket ignores it, and a kernel
/// without that socket resets it.
package struct ConnectionSweep: Sendable, Equatable {
    /// Connections to these addresses are reset.
    package var servers: Set<IPv4Address> = []
    /// Connections that these addresses have opened are reset.
    package var clients: Set<IPv4Address> = []
    /// Connections to these ports of nodes are reset.
    package var serverPorts: Set<TCPEndpoint> = []
    /// Connections from such an address to such a port of any node are reset.
    package var clientPorts: Set<TCPEndpoint> = []
    /// Connections with these networks are only probed.
    package var probed: [IPv4Network] = []
    /// This node's Pod CIDR, while other nodes may probe. It then resets connections to the
    /// addresses that no Pod has, where no kernel would.
    package var ownPods: IPv4Network?

    /// How long the kernel keeps resetting without another sweep. The daemon may die, and the
    /// addresses may come back.
    package static let lifetime: Span = .seconds(5)

    package init() {}

    /// Returns the socket of a connection to probe, if any, and whether that will reset it.
    package func target(client: TCPSocket, server: TCPSocket) -> (socket: TCPSocket, resets: Bool)?
    {
        if servers.contains(server.local.address) || serverPorts.contains(server.local) {
            return (client, true)
        }
        if clients.contains(client.local.address)
            || clientPorts.contains(TCPEndpoint(client.local.address, client.remote.port))
        {
            return (server, true)
        }
        if probed.contains(where: { $0.contains(server.local.address) }) { return (client, false) }
        return probed.contains { $0.contains(client.local.address) } ? (server, false) : nil
    }
}
