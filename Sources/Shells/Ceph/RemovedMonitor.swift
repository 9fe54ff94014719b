import Base
import HostSystem
import Objects
import ReplicatedStorage

/// Responds for a while at the address of a monitor that has left the cluster.
///
/// Ceph's client takes a monitor as its own once it is authenticated, but times it out only after
/// the handshake. If the monitor exits in between, the client retries that address forever, and an
/// OSD in that state stalls all volumes. A removal invites this: the monitor exits just when the
/// others reset their sessions. A rejected handshake makes the client look for another monitor.
enum RemovedMonitor {
    /// msgr2's greeting: the length of the rest, no supported features, and a required one that no
    /// client has. The numbers are little-endian.
    private static let banner: [UInt8] =
        Array("ceph v2\n".utf8) + [16, 0] + Array(repeating: 0, count: 15) + [0x80]

    /// Clients retry each second, by `ms_max_backoff`.
    private static let duration: Span = .seconds(5)

    /// This blocks. A failure is returned as a warning, because the removal must still go on.
    static func rejectClients(of files: CephFiles) -> StorageWarning? {
        guard let address = IPv4Address(files.address) else { return nil }
        let port: UInt16 = CephFiles.monitorPort
        do {
            try BlockingSocket(.tcp, at: BlockingSocket.Endpoint(address, port: port))
                .greet(with: banner, until: .now + duration)
            return nil
        } catch {
            return StorageWarning(
                subject: ObjectKey(.nodes, name: files.node), uid: files.node,
                reason: "MonitorRedirectFailed",
                message: "Ceph clients may keep waiting for the removed monitor on port \(port) "
                    + "(\(error)); if volumes stall, run \"pkill ceph-osd\" on one storage node "
                    + "at a time")
        }
    }
}
