import Base
import Glibc
package import HostSystem

/// A process that keeps the DNS sockets open between two daemons. Queries wait in the kernel
/// meanwhile, instead of being rejected or lost.
package enum DNSSocketHolder {
    /// In process lists.
    package static let name: String = "podmesh-dns"
    package static let subcommand: String = "hold-dns"

    private static let directory: String = "/run/podmesh"
    private static let handover: SocketHandover = SocketHandover(path: "\(directory)/dns.sock")
    /// No client waits longer.
    private static let lifetime: Span = .seconds(15)

    static func start(holding sockets: [DNSSockets]) throws(ShellError) {
        mkdir(directory, 0o755)
        let listener: Int32 = try handover.listen()
        defer { close(listener) }
        let descriptors: [Int32] = [listener] + sockets.flatMap(\.descriptors)
        let holder: Int32 = try DetachedProcess.start(
            "/proc/self/exe", [name, subcommand] + descriptors.map { "\($0)" },
            environment: getenv("PATH").map { ["PATH=\(String(cString: $0))"] } ?? [],
            inheriting: descriptors)
        // The holder itself would be too late on a slow machine: this daemon is about to exit.
        Systemd.leaveUnit(forCgroup: name, process: holder)
    }

    /// The holder's work. If no daemon follows, it leaves port 53 to others.
    package static func run(listener: Int32, sockets: [Int32]) throws(ShellError) {
        guard !SocketHandover.give(sockets, through: listener, within: lifetime) else { return }
        try DNSRedirect.remove()
    }

    /// The sockets of the previous daemon, if a holder has them. That ends the holder.
    static func take() -> [DNSSockets] { DNSSockets.pairs(of: handover.take()) }
}
