import Base
import Glibc
import HostFacts
package import HostSystem
import Kubelet
package import Logging
package import NIOConcurrencyHelpers
package import NIOCore
package import NodeConfiguration
package import Services

/// A node's DNS service: the server, its sockets, and the rules that lead port 53 to them.
package final class NodeDNS: Sendable {
    private struct State {
        /// The other nodes; nil until the core has told them.
        var peers: [String]?
        var server: DNSServer?
        var redirect: DNSRedirect?
        var sockets: [DNSSockets] = []
    }

    private let configuration: MachineConfiguration
    private let zone: NIOLockedValueBox<DNSZone>
    private let logger: Logger
    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    /// Port 53 is redirected to the first of these that is free. IANA has assigned none of them.
    /// Below 1024, no other user can bind one, and VXLAN takes none as its source port.
    package static let internalPorts: ClosedRange<Int> = 290...299
    /// New queries wait meanwhile, so this is less than an upstream server's timeout.
    private static let drainTimeout: Span = .seconds(1)

    package init(
        configuration: MachineConfiguration, zone: NIOLockedValueBox<DNSZone>, logger: Logger
    ) {
        self.configuration = configuration
        self.zone = zone
        self.logger = logger
    }

    package var statistics: DNSStatistics {
        state.withLockedValue { $0.server }?.statistics ?? DNSStatistics()
    }

    /// No Pod reaches a loopback address. A daemon there, such as a benchmark's, must not replace
    /// the rules of the machine's real one.
    private var isRedirected: Bool { !configuration.address.hasBytePrefix("127.") }

    /// Throws NIO's `IOError` if `dns.port` cannot be bound, and else a ``ShellError``.
    ///
    /// - Parameter formerPeers: the addresses of the other nodes at the end of the last run.
    package func start(on eventLoop: any EventLoop, formerPeers: [String]) async throws {
        let sockets: [DNSSockets] = try openSockets()
        let server: DNSServer = DNSServer(eventLoop: eventLoop, zone: zone, forwarding: forwarding)
        state.withLockedValue { state in
            let nodes: Set<IPv4Address> = nodes(with: state.peers ?? formerPeers)
            (state.server, state.sockets) = (server, sockets)
            server.setNodes(nodes)
            guard isRedirected, let port = sockets.first?.address?.port else { return }
            var script: DNSRedirectScript = DNSRedirectScript(
                address: configuration.address, port: port, podCIDR: configuration.network.podCIDR)
            script.nodes = nodes
            script.formerAddresses =
                FormerNetwork.recorded?.addresses.compactMap { IPv4Address($0) } ?? []
            state.redirect = DNSRedirect(
                script, servesOthers: configuration.dns.port == 53, logger: logger)
        }
        for pair in sockets { try await server.serve(pair) }
    }

    /// Takes the addresses of all other nodes.
    package func setPeers(_ peers: [String]) {
        let nodes: Set<IPv4Address> = nodes(with: peers)
        state.withLockedValue { state in
            state.peers = peers
            state.server?.setNodes(nodes)
            state.redirect?.setNodes(nodes)
        }
    }

    package func restoreRules() { state.withLockedValue { $0.redirect }?.restoreIfMissing() }

    /// Responds to the queries in flight, and leaves the sockets to the next daemon.
    package func handOver() async {
        let current: State = state.withLockedValue { $0 }
        await current.server?.drain(within: Self.drainTimeout)
        guard isRedirected else { return }
        do throws(ShellError) {
            try DNSSocketHolder.start(holding: current.sockets)
        } catch {
            logger.warning(
                "DNS queries are lost until the next daemon starts", metadata: ["error": "\(error)"]
            )
        }
    }

    /// Removes what a stopped daemon has left.
    package static func reset() throws(ShellError) {
        for pair in DNSSocketHolder.take() { pair.close() }
        try DNSRedirect.remove()
    }

    private func nodes(with peers: [String]) -> Set<IPv4Address> {
        Set((peers + [configuration.address]).compactMap { IPv4Address($0) })
    }

    private var forwarding: DNSServer.Forwarding {
        let dns: MachineConfiguration.DNS = configuration.dns
        let clients: ForwardingClients = ForwardingClients(
            podNetwork: IPv4Network(configuration.network.podCIDR), others: dns.forwardFor)
        // A server that asks itself would never respond.
        let itself: String? = !isRedirected && dns.port == 53 ? configuration.address : nil
        var forwarding: DNSServer.Forwarding = DNSServer.Forwarding(clients: clients) {
            let servers: [String] =
                dns.upstream.isEmpty
                ? DNSConfiguration.machine(files: ["/etc/resolv.conf"]).servers : dns.upstream
            return servers.filter { $0 != itself }
        }
        forwarding.searchDomains = { DNSConfiguration.machine().searches }
        forwarding.stubDomains = StubDomains(dns.stubDomains)
        forwarding.cacheBytesMax = dns.cacheMegabytes << 20
        forwarding.redirectedAddress = isRedirected ? configuration.address : nil
        return forwarding
    }

    /// The target of the redirect, if there is one, comes first.
    private func openSockets() throws -> [DNSSockets] {
        let (address, port): (String, Int) = (configuration.address, configuration.dns.port)
        guard isRedirected else { return [try DNSSockets(address: address, port: port)] }
        var inherited: [DNSSockets] = DNSSocketHolder.take()
        // The configuration may have changed since they were bound.
        defer { for pair in inherited { pair.close() } }
        func open(_ port: Int) throws -> DNSSockets {
            let local: SocketAddress = try SocketAddress(ipAddress: address, port: port)
            return try inherited.firstIndex { $0.address == local }.map { inherited.remove(at: $0) }
                ?? DNSSockets(address: address, port: port)
        }
        let direct: [DNSSockets] = port == 53 ? [] : [try open(port)]
        // The inherited port is tried first, because queries wait there.
        let former: [Int] = inherited.compactMap(\.address?.port).filter(
            Self.internalPorts.contains)
        for candidate in former + Self.internalPorts {
            do {
                return [try open(candidate)] + direct
            } catch let error as IOError where error.errnoCode == EADDRINUSE {
                continue
            }
        }
        throw ShellError(
            .addressInUse, "listen for DNS queries on \(address)",
            underlying: "the ports \(Self.internalPorts) are all in use; free one of them")
    }
}
