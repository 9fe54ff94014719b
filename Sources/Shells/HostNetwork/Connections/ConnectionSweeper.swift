import Base
import Dispatch
import Glibc
import HostSystem
package import Logging
import NIOConcurrencyHelpers
package import NodeConfiguration
package import Services

/// Performs ``ConnectionSweep``s on a queue of its own, so that neither the daemon's loop nor the
/// Service rules wait for them. Of several that wait, the newest one's rules count.
package final class ConnectionSweeper: Sendable {
    private let configuration: MachineConfiguration
    private let logger: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "podmesh.connections")
    private let waiting: NIOLockedValueBox<(sweep: ConnectionSweep, since: Instant)?> =
        NIOLockedValueBox(nil)

    // Used on the queue only.
    private nonisolated(unsafe) var attempt: Int = 0
    /// The Pod CIDR in which the loaded rules learn new Pods.
    private nonisolated(unsafe) var learnedPods: IPv4Network?

    package init(configuration: MachineConfiguration, logger: Logger) {
        self.configuration = configuration
        self.logger = logger
    }

    package func perform(_ sweep: ConnectionSweep, warn: @escaping @Sendable (String) -> Void) {
        // A daemon on loopback, such as a benchmark's, may run beside the machine's real one.
        guard !configuration.address.hasBytePrefix("127.") else { return }
        waiting.withLockedValue { waiting in
            var newest: ConnectionSweep = sweep
            newest.probed = Array(Set(sweep.probed + (waiting?.sweep.probed ?? [])))
            waiting = (newest, .now)
        }
        queue.async { [self] in
            // After a freeze of this node, the decision may be outdated.
            guard let newest = waiting.withLockedValue({ $0.take() }),
                Instant.now - newest.since < ConnectionSweep.lifetime
            else { return }
            do throws(ShellError) {
                try run(newest.sweep)
            } catch {
                logger.error("failed to reset connections", metadata: ["error": "\(error)"])
                warn(
                    "Clients on this node may hang on connections to failed nodes. Resets need "
                        + "Linux 5.10 with nf_conntrack_netlink and nft_reject; see its log"
                )
            }
        }
    }

    private func run(_ wanted: ConnectionSweep) throws(ShellError) {
        guard wanted != ConnectionSweep() else {
            learnedPods = nil
            return try Nftables.run(ConnectionSweep.removalScript)
        }
        let start: Instant = .now
        var sweep: ConnectionSweep = wanted
        // The virtual IP may have moved to a server that does not know its connections.
        if let virtual = IPv4Network("\(configuration.api.virtualAddress)/32") {
            sweep.probed.append(virtual)
        }
        let isLearning: Bool = sweep.ownPods != nil && sweep.ownPods == learnedPods
        try Nftables.run(sweep.script(occupied: isLearning ? podAddresses() : nil))
        learnedPods = sweep.ownPods
        let count: Int = try sendProbes(of: sweep)
        if count > 0 {
            let time: Int64 = (Instant.now - start).milliseconds
            logger.notice("reset \(count) TCP connections with failed nodes in \(time) ms")
        }
    }

    /// Returns how many open connections the probes reset.
    private func sendProbes(of sweep: ConnectionSweep) throws(ShellError) -> Int {
        var (targets, count): ([TCPSocket], Int) = ([], 0)
        try TrackedConnections.dump { client, server, isOpen in
            guard let target = sweep.target(client: client, server: server),
                isOpen || target.resets
            else { return }
            targets.append(target.socket)
            if isOpen, target.resets { count += 1 }
        }
        attempt += 1
        // The kernel handles a probe, its ACK and the reset on the CPU that sends it.
        nonisolated(unsafe) let lanes: [BlockingSocket] = try [
            Self.probeSocket(), Self.probeSocket(),
        ]
        DispatchQueue.concurrentPerform(iterations: lanes.count) { [targets, attempt] lane in
            for index in stride(from: lane, to: targets.count, by: lanes.count) {
                lanes[lane].send(
                    TCPProbe.packet(to: targets[index], attempt: attempt),
                    to: BlockingSocket.Endpoint(targets[index].local.address))
            }
        }
        return count
    }

    private static func probeSocket() throws(ShellError) -> BlockingSocket {
        let socket: BlockingSocket = try BlockingSocket(
            .raw, at: BlockingSocket.Endpoint(IPv4Address(number: 0)))
        try socket.setOption(SO_MARK, to: Int32(TCPProbe.mark))
        // Probes that wait for ARP must not keep the others from being sent. A node in a user
        // namespace may not set this, and makes up for it in the next sweep.
        try? socket.setOption(SO_SNDBUFFORCE, to: 16 << 20)
        return socket
    }

    /// Returns the addresses that the CNI plugin has given out. Returns nil if Pods may have
    /// others: under another CNI configuration, or with more ports on the bridge than addresses.
    private func podAddresses() -> [IPv4Address]? {
        let directory: String = configuration.network.cniConfigurationDirectory
        let bridge: String = configuration.network.bridge
        let first: String? = try? Folder.list(directory).first { !$0.hasBytePrefix(".") }
        guard CNIConfiguration.path(in: directory) == "\(directory)/\(first ?? "")",
            let ports = if_nametoindex(bridge) == 0
                ? "" : try? SystemCommand.run("ip", ["-o", "link", "show", "master", bridge])
        else { return nil }
        let files: [String]? = try? Folder.list("\(CNIConfiguration.addressDirectory)/podmesh")
        let addresses: [IPv4Address] = (files ?? []).compactMap(IPv4Address.init)
        return ports.splitBytes(separator: "\n").count <= addresses.count ? addresses : nil
    }
}
