import Base
import HostSystem
import ReplicatedStorage

/// Finds out whether this node can connect to another node's OSD.
enum OSDProbe {
    /// An OSD listens on the lowest ports that are free. A firewall may close the others.
    private static let listeners: Int = 4
    /// Enough for one lost SYN.
    private static let patience: Span = .seconds(2)

    /// This blocks.
    static func ports(at address: String) throws -> OSDPorts {
        guard let peer = IPv4Address(address) else { return .open }
        var open: Int = 0
        for port in CephFiles.monitorPort + 1...CephFiles.lastPort where open < listeners {
            let start: Instant = .now
            let socket: BlockingSocket = try BlockingSocket(.tcp, at: .init(IPv4Address(number: 0)))
            if socket.connect(to: .init(peer, port: port), by: start + patience) {
                open += 1
            } else if .now - start > patience / 2 {
                return .timedOut
            }
        }
        return open > 0 ? .open : .closed
    }
}
