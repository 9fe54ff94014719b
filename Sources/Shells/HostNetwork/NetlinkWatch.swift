import Foundation
import HostSystem

/// Listens to the kernel's notifications about routes and nftables, until the process ends.
enum NetlinkWatch {
    static func start(_ report: @escaping @Sendable (NetworkDamage) -> Void) throws(ShellError) {
        // NETLINK_ROUTE, with RTNLGRP_IPV4_IFADDR, _ROUTE and _NETCONF.
        try listen(family: 0, groups: [5, 7, 24], report)
        // NETLINK_NETFILTER, with NFNLGRP_NFTABLES.
        try listen(family: 12, groups: [7], report)
    }

    private static func listen(
        family: Int32, groups: [UInt32], _ report: @escaping @Sendable (NetworkDamage) -> Void
    ) throws(ShellError) {
        let descriptor: Int32 = socket(
            AF_NETLINK, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), family)
        // A sockaddr_nl, which Glibc does not declare, padded to a sockaddr.
        let address: [UInt32] = [UInt32(AF_NETLINK), 0, groups.reduce(0) { $0 | 1 << ($1 - 1) }, 0]
        var generic: sockaddr = address.withUnsafeBytes { $0.load(as: sockaddr.self) }
        guard descriptor >= 0, bind(descriptor, &generic, 12) == 0 else {
            defer { close(descriptor) }
            throw .system("watch for network changes, which are now repaired only every 30 s")
        }
        Thread.detachNewThread {
            var decoder: NetlinkDecoder = NetlinkDecoder()
            var buffer: [UInt8] = Array(repeating: 0, count: 65_536)
            while true {
                let count: Int = recv(descriptor, &buffer, buffer.count, 0)
                guard count >= 0 || errno == ENOBUFS || errno == EINTR else { return }
                // After ENOBUFS, notifications are lost.
                let damage: NetworkDamage = count < 0 ? .all : decoder.decode(buffer[..<count])
                if !damage.isEmpty { report(damage) }
            }
        }
    }
}
