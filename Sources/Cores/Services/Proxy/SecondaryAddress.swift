package import Base

/// An address that a node has besides the one its peers use, such as a VPN's.
package struct SecondaryAddress: Sendable, Equatable {
    let address: IPv4Address
    /// Those of host processes, such as `22/TCP`, which no Service may take.
    let busyPorts: Set<String>

    package init(_ address: IPv4Address, busyPorts: Set<String>) {
        self.address = address
        self.busyPorts = busyPorts
    }
}
