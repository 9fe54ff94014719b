import Glibc
import NIOCore

/// What podmesh knows of, and tells, the init system.
package enum Systemd {
    /// As `sd_booted(3)` decides it.
    package static var isRunning: Bool { access("/run/systemd/system", F_OK) == 0 }

    /// Ends the start of a unit of `Type=notify` (`sd_notify(3)`); does nothing outside of one.
    package static func notifyReady() {
        guard let path = getenv("NOTIFY_SOCKET").map({ String(cString: $0) }),
            let address = try? SocketAddress(unixDomainSocketPath: path)
        else { return }
        let descriptor: Int32 = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let message: [UInt8] = Array("READY=1".utf8)
        _ = address.withSockAddr {
            sendto(descriptor, message, message.count, 0, $0, socklen_t($1))
        }
    }

    /// Moves a process, by default this one, to a cgroup of this name, so that systemd does not
    /// report it as left over when the unit restarts.
    package static func leaveUnit(forCgroup name: String, process: Int32 = 0) {
        guard isRunning else { return }
        for root in ["/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"]
        where access("\(root)/cgroup.procs", F_OK) == 0 {
            mkdir("\(root)/\(name)", 0o755)
            try? File(opening: "\(root)/\(name)/cgroup.procs", O_WRONLY)
                .write(Array("\(process)".utf8))
        }
    }
}
