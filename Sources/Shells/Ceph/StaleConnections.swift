package import Base
import HostSystem
package import Logging

/// Connections to Ceph from an address that this node no longer has.
///
/// TCP takes 15 minutes to give up on one, and its volume hangs meanwhile. A client whose socket is
/// closed reconnects under the identity that it had, so it can still be blocklisted.
package enum StaleConnections {
    /// Closes those from any other address. This blocks.
    package static func close(keeping addresses: Set<IPv4Address>, logger: Logger) {
        guard CephFiles.exists(CephFiles.run) else { return }
        let conditions: [String] =
            ["dport >= :\(CephFiles.monitorPort)", "dport <= :\(CephFiles.lastPort)"]
            + addresses.map { "not src \($0)" }
        let stale: [String] = [
            "--ipv4", "--tcp", "--numeric", "--no-header", "state", "established",
            conditions.joined(separator: " and "),
        ]
        // It also succeeds on a kernel that cannot close sockets.
        _ = try? SystemCommand.run("ss", ["--kill"] + stale)
        guard (try? SystemCommand.run("ss", stale))?.isEmpty != true else { return }
        logger.warning(
            """
            cannot close connections to Ceph from this node's former address (that needs \
            CONFIG_INET_DIAG_DESTROY); reboot it if its replicated volumes hang
            """)
    }
}
