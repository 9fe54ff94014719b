package import Base
import Glibc
import HTTP
import HostSystem
package import NIOConcurrencyHelpers
package import NIOCore
import NIOPosix
package import Services

/// Answers DNS queries over UDP and TCP from the cluster's zone and passes the rest on to the
/// upstream servers. Runs on an event loop of its own, so that queries do not wait for the log.
package final class DNSServer: Sendable {
    /// How names outside the cluster are resolved, and for whom.
    package struct Forwarding: Sendable {
        package var clients: ForwardingClients
        /// Gives the servers that know all other names, which may change.
        package var servers: @Sendable () -> [String]
        package var searchDomains: @Sendable () -> [String] = { [] }
        package var stubDomains = StubDomains([:])
        package var cacheBytesMax = 0
        /// Of all upstream servers.
        package var port = 53
        /// The address whose port 53 leads to this server, unless a query bypasses the redirect.
        var redirectedAddress: String?

        package init(clients: ForwardingClients, servers: @escaping @Sendable () -> [String]) {
            self.clients = clients
            self.servers = servers
        }
    }

    /// Takes a response, and where it came from if it may be repeated.
    typealias Reply = @Sendable ([UInt8], DNSPacketCache.Origin?) -> Void

    private struct State {
        var clients: ForwardingClients
        /// Counts the changes of ``clients``.
        var clientsVersion: UInt64 = 0
        var listeners: [any Channel] = []
        var connections = 0
        var searchDomains: SearchDomains = SearchDomains()
        /// Resume the queries that wait for the zone to be complete.
        var held: [@Sendable () -> Void] = []
    }

    private let eventLoop: any EventLoop
    private let zone: NIOLockedValueBox<DNSZone>
    private let forwarder: DNSForwarder
    private let readSearchDomains: @Sendable () -> [String]
    private let state: NIOLockedValueBox<State>
    private let counts = NIOLockedValueBox(DNSStatistics())

    private static let heldMax = 16_384
    /// How often a start looks at the zone, and a stop at the work that is left.
    private static let pollPeriod = TimeAmount.milliseconds(10)
    private static let tcpBytesMax = 65_535
    /// Answers that a client of TCP has not read; one that goes on asking is hung up on.
    private static let answersWaterMark = ChannelOptions.Types.WriteBufferWaterMark(
        low: 512 * 1_024, high: 1_024 * 1_024)

    /// - Parameter zone: may be replaced at any time; each query is answered from the newest.
    package init(
        eventLoop: any EventLoop, zone: NIOLockedValueBox<DNSZone>, forwarding: Forwarding
    ) {
        self.eventLoop = eventLoop
        self.zone = zone
        forwarder = DNSForwarder(eventLoop: eventLoop, settings: forwarding, statistics: counts)
        readSearchDomains = forwarding.searchDomains
        state = NIOLockedValueBox(State(clients: forwarding.clients))
    }

    package var statistics: DNSStatistics {
        var statistics = counts.withLockedValue { $0 }
        (statistics.cacheEntries, statistics.cacheBytes) = forwarder.cacheUsage
        return statistics
    }

    package func setNodes(_ nodes: Set<IPv4Address>) {
        state.withLockedValue { state in
            state.clients.nodes = nodes
            state.clientsVersion += 1
        }
    }

    /// Increases with whatever may change a response, other than time.
    var version: UInt64 {
        zone.withLockedValue { $0.version } + state.withLockedValue { $0.clientsVersion }
    }

    var clients: ForwardingClients { state.withLockedValue { $0.clients } }

    /// See ``DNSZone/respond(inPlace:)``. Only for ``clients``.
    func respond(inPlace message: inout [UInt8]) -> Bool {
        guard zone.withLockedValue({ $0.respond(inPlace: &message) }) else { return false }
        counts.withLockedValue { $0.responses[Int(message[3] & 0xF)] += 1 }
        return true
    }

    /// Adds responses that did not pass through here to the statistics.
    func count(repeated code: Int, isForwarded: Bool) {
        counts.withLockedValue { counts in
            counts.responses[code] += 1
            if isForwarded { counts.cacheHits += 1 }
        }
    }

    /// Reads from the sockets, which it owns from now on.
    package func serve(_ sockets: DNSSockets) async throws {
        try await serveDatagrams(on: sockets.datagram).get()
        let gauge = ConnectionGauge(limit: 256)
        let streams = try await ServerBootstrap(group: eventLoop)
            .childChannelOption(.writeBufferWaterMark, value: Self.answersWaterMark)
            .childChannelInitializer { [state] channel in
                guard gauge.admit(channel) else { return channel.close() }
                state.withLockedValue { $0.connections += 1 }
                channel.closeFuture.whenComplete { _ in
                    state.withLockedValue { $0.connections -= 1 }
                }
                return channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(
                        IdleStateHandler(readTimeout: .seconds(10)))
                    try pipeline.addHandler(ByteToMessageHandler(DNSStreamDecoder()))
                    try pipeline.addHandler(StreamResponder(self))
                }
            }
            .withBoundSocket(sockets.stream).get()
        // NIO has just shortened the backlog to its default.
        sockets.listen()
        state.withLockedValue { $0.listeners.append(streams) }
    }

    /// NIO closes a channel when one send fails, as it does while a link is down or a firewall
    /// drops the packet. So each channel gets a duplicate of the socket, and a new one follows it.
    private func serveDatagrams(on socket: Int32) -> EventLoopFuture<Void> {
        DatagramBootstrap(group: eventLoop)
            .channelOption(.datagramVectorReadMessageCount, value: 32)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 32 * 2_048))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(DNSDatagramHandler(self))
                }
            }
            .withBoundSocket(fcntl(socket, F_DUPFD_CLOEXEC, 0)).map { [self] channel in
                state.withLockedValue { $0.listeners.append(channel) }
                channel.closeFuture.whenComplete { [self] _ in
                    let isWanted: Bool = state.withLockedValue { state in
                        defer { state.listeners.removeAll { $0 === channel } }
                        return state.listeners.contains { $0 === channel }
                    }
                    if isWanted { _ = serveDatagrams(on: socket) } else { Glibc.close(socket) }
                }
            }
    }

    /// Leaves further queries in the sockets, and waits until those already read have responses.
    package func drain(within limit: Span) async {
        for listener in state.withLockedValue({ $0.listeners }) {
            try? await listener.setOption(.autoRead, value: false).get()
        }
        let end: Instant = .now + limit
        var isIdle = false
        while !isIdle, Instant.now < end {
            // On the loop, so that no response is half on its way.
            let check = eventLoop.scheduleTask(in: Self.pollPeriod) { [self] in
                forwarder.isIdle && state.withLockedValue { $0.connections == 0 && $0.held.isEmpty }
            }
            isIdle = (try? await check.futureResult.get()) ?? true
        }
    }

    package func close() async {
        for listener in state.withLockedValue({ exchange(&$0.listeners, with: []) }) {
            try? await listener.close()
        }
    }

    /// Answers one query; nothing at all for bytes that are no query.
    func answer(_ bytes: [UInt8], from client: String?, overStream: Bool, _ send: @escaping Reply) {
        let reply: Reply = { [counts] response, origin in
            counts.withLockedValue { $0.responses[Int(response[3] & 0xF)] += 1 }
            send(response, origin)
        }
        let query: DNSQuery
        do throws(DecodeError) {
            query = try DNSCodec.decodeQuery(bytes)
        } catch {
            if let response = DNSCodec.formatError(for: bytes) { reply(response, nil) }
            return
        }
        let limit = overStream ? Self.tcpBytesMax : query.payloadBytesMax
        let isServed: Bool = admit(client)
        guard isServed, query.opcode == 0 else {
            let refusal = DNSAnswer(
                code: isServed ? .notImplemented : .refused, isAuthoritative: false)
            reply(DNSCodec.encode(refusal, to: query, bytesMax: limit), nil)
            return
        }
        // Read before the zone, so that a response is never older than its version says.
        var origin = DNSPacketCache.Origin(zoneVersion: version)
        let zone = zone.withLockedValue { $0 }
        let resolution: DNSZone.Resolution = zone.resolve(query.question, client: client)
        guard !zone.isPremature(resolution) else {
            return hold { [self] in answer(bytes, from: client, overStream: overStream, send) }
        }
        guard case .forward = resolution else {
            return respond(resolution, origin, to: query, limit: limit, reply)
        }
        @Sendable func conclude(_ response: [UInt8]?, _ origin: DNSPacketCache.Origin?) {
            let zone: DNSZone = self.zone.withLockedValue { $0 }
            if let local = zone.resolve(query.question, client: client, after: response) {
                return respond(local, nil, to: query, limit: limit, reply)
            }
            relay(response, origin, to: query, limit: limit, reply)
        }
        if let hit = forwarder.cached(query, bytesMax: limit) {
            origin.aging = hit.aging
            return conclude(hit.response, origin)
        }
        forwarder.forward(query, overStream: overStream, bytesMax: limit) { conclude($0, nil) }
    }

    /// Passes on an upstream server's response, unless it would end a search too early.
    private func relay(
        _ response: [UInt8]?, _ origin: DNSPacketCache.Origin?, to query: DNSQuery, limit: Int,
        _ reply: @escaping Reply
    ) {
        @Sendable func bare(_ code: DNSResponseCode) -> [UInt8] {
            DNSCodec.encode(
                DNSAnswer(code: code, isAuthoritative: false), to: query, bytesMax: limit)
        }
        let check: SearchDomains.Check? = state.withLockedValue {
            $0.searchDomains.check(query, after: response, at: .now, read: readSearchDomains)
        }
        guard let check else { return reply(response ?? bare(.serverFailure), origin) }
        forwarder.forwardWhole(check.question) { second in
            let isAbsent: Bool = check.confirmsAbsence(second)
            reply(isAbsent ? bare(.nameError) : response ?? bare(.serverFailure), nil)
        }
    }

    /// Whether to serve this client; counts the queries of others.
    private func admit(_ client: String?) -> Bool {
        if state.withLockedValue({ $0.clients.contains(client) }) { return true }
        counts.withLockedValue { $0.rejectedClients += 1 }
        return false
    }

    /// A client takes an error as final, but repeats a query that was dropped.
    private func hold(_ resume: @escaping @Sendable () -> Void) {
        let count = state.withLockedValue { state -> Int? in
            guard state.held.count < Self.heldMax else { return nil }
            state.held.append(resume)
            return state.held.count
        }
        if count == nil { counts.withLockedValue { $0.dropped += 1 } }
        if count == 1 { resumeWhenComplete() }
    }

    private func resumeWhenComplete() {
        eventLoop.scheduleTask(in: Self.pollPeriod) { [self] in
            guard zone.withLockedValue({ $0.isComplete }) else { return resumeWhenComplete() }
            let held = state.withLockedValue { state in
                defer { state.held = [] }
                return state.held
            }
            for resume in held { resume() }
        }
    }

    /// What is still to be forwarded here has no upstream server.
    private func respond(
        _ resolution: DNSZone.Resolution, _ origin: DNSPacketCache.Origin?, to query: DNSQuery,
        limit: Int, _ reply: @escaping Reply
    ) {
        switch resolution {
        case .answer(let answer):
            let turned =
                answer.answers.count > 1 ? answer.rotated(by: .random(in: 0 ... .max)) : answer
            reply(DNSCodec.encode(turned, to: query, bytesMax: limit), origin)
        case .follow(let aliases, let target):
            forwarder.forwardWhole(target) { response in
                let rest = DNSCodec.decodeAnswer(response ?? [])
                let answer = DNSAnswer(code: rest.code, answers: aliases + rest.answers)
                reply(DNSCodec.encode(answer, to: query, bytesMax: limit), nil)
            }
        case .forward:
            let failure = DNSAnswer(code: .serverFailure, isAuthoritative: false)
            reply(DNSCodec.encode(failure, to: query, bytesMax: limit), nil)
        }
    }
}

private final class StreamResponder: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    private let server: DNSServer

    init(_ server: DNSServer) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let channel = context.channel
        let query = Array(unwrapInboundIn(data).readableBytesView)
        let client = channel.remoteAddress?.ipAddress
        server.answer(query, from: client, overStream: true) { bytes, _ in
            guard channel.isWritable else { return channel.close(promise: nil) }
            var buffer = channel.allocator.buffer(capacity: bytes.count + 2)
            buffer.writeInteger(UInt16(clamping: bytes.count))
            buffer.writeBytes(bytes)
            channel.writeAndFlush(buffer, promise: nil)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
