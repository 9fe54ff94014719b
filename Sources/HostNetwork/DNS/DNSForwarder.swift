import Base
import HostSystem
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Services

/// Passes queries on to upstream servers and hands their answers back under the client's own
/// identifier.
final class DNSForwarder: Sendable {
    typealias Reply = @Sendable (_ response: [UInt8]?) -> Void

    private struct State {
        var servers = UpstreamServers()
        /// Queries under way.
        var queries = 0
    }

    private let eventLoop: any EventLoop
    private let readServers: @Sendable () -> [String]
    private let state = NIOLockedValueBox(State())

    /// Each server has this long before the next one is asked.
    private static let timeout = TimeAmount.seconds(2)
    /// Queries under way at once; beyond it clients hear SERVFAIL.
    private static let queriesMax = 1_024

    /// `servers` gives the addresses of those that there are now.
    init(eventLoop: any EventLoop, servers: @escaping @Sendable () -> [String]) {
        self.eventLoop = eventLoop
        readServers = servers
    }

    /// Asks over UDP, and over TCP when the answer came cut.
    func forwardWhole(_ query: [UInt8], reply: @escaping Reply) {
        forward(query, overStream: false) { [self] response in
            let isCut = response.map { $0[2] & 0x02 != 0 } ?? false
            guard isCut else { return reply(response) }
            forward(query, overStream: true) { reply($0 ?? response) }
        }
    }

    /// Nil means that no server answered, or that there is none.
    func forward(_ query: [UInt8], overStream: Bool, reply: @escaping Reply) {
        let servers = state.withLockedValue { state -> [String]? in
            guard state.queries < Self.queriesMax else { return nil }
            state.queries += 1
            return state.servers.order(at: .now, read: readServers)
        }
        guard let servers else { return reply(nil) }
        ask(servers[...], query, overStream: overStream) { [state] response in
            state.withLockedValue { $0.queries -= 1 }
            reply(response)
        }
    }

    private func ask(
        _ servers: ArraySlice<String>, _ query: [UInt8], overStream: Bool,
        reply: @escaping Reply
    ) {
        guard let address = servers.first else { return reply(nil) }
        let others = servers.dropFirst()
        guard let server = try? SocketAddress(ipAddress: address, port: 53) else {
            return ask(others, query, overStream: overStream, reply: reply)
        }
        let promise = eventLoop.makePromise(of: [UInt8].self)
        // A fresh port and a random identifier make answers hard to forge (RFC 5452).
        var question = query
        let identifier = (UInt8.random(in: 0...255), UInt8.random(in: 0...255))
        question[0] = identifier.0
        question[1] = identifier.1
        let sent = question
        let handler = UpstreamAnswer(from: server, to: sent, promise: promise)
        let socket = overStream ? connect(to: server, handler) : bind(for: server, handler)
        socket.whenFailure { promise.fail($0) }
        socket.whenSuccess { channel in
            if overStream {
                let length = [UInt8(truncatingIfNeeded: sent.count >> 8), UInt8(sent.count & 0xFF)]
                channel.writeAndFlush(channel.allocator.buffer(bytes: length + sent), promise: nil)
            } else {
                channel.writeAndFlush(
                    AddressedEnvelope(
                        remoteAddress: server, data: channel.allocator.buffer(bytes: sent)),
                    promise: nil)
            }
            let deadline = channel.eventLoop.scheduleTask(in: Self.timeout) {
                promise.fail(ChannelError.connectTimeout(Self.timeout))
            }
            promise.futureResult.whenComplete { _ in
                deadline.cancel()
                channel.close(promise: nil)
            }
        }
        promise.futureResult.whenComplete { [self] result in
            if !overStream { note(address, result) }
            switch result {
            case .success(var response):
                response[0] = query[0]
                response[1] = query[1]
                reply(response)
            case .failure: ask(others, query, overStream: overStream, reply: reply)
            }
        }
    }

    private func note(_ address: String, _ result: Result<[UInt8], any Error>) {
        let hasAnswered = if case .success = result { true } else { false }
        state.withLockedValue {
            $0.servers.note(address, hasAnswered: hasAnswered, at: .now)
        }
    }

    private func bind(
        for server: SocketAddress, _ handler: UpstreamAnswer
    ) -> EventLoopFuture<any Channel> {
        DatagramBootstrap(group: eventLoop)
            // The client says how large a response may be, and a smaller buffer would cut it.
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 65_535))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(handler)
                }
            }
            .bind(host: server.protocol == .inet6 ? "::" : "0.0.0.0", port: 0)
    }

    private func connect(
        to server: SocketAddress, _ handler: UpstreamAnswer
    ) -> EventLoopFuture<any Channel> {
        ClientBootstrap(group: eventLoop)
            .connectTimeout(Self.timeout)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(ByteToMessageHandler(DNSStreamDecoder()))
                    try pipeline.addHandler(StreamedAnswer(from: server))
                    try pipeline.addHandler(handler)
                }
            }
            .connect(to: server)
    }
}

/// Makes a datagram of what a server says over TCP.
private final class StreamedAnswer: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = AddressedEnvelope<ByteBuffer>
    private let server: SocketAddress

    init(from server: SocketAddress) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = AddressedEnvelope(remoteAddress: server, data: unwrapInboundIn(data))
        context.fireChannelRead(wrapInboundOut(envelope))
    }
}

private final class UpstreamAnswer: ChannelInboundHandler, Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    private let server: SocketAddress
    private let query: [UInt8]
    private let promise: EventLoopPromise<[UInt8]>

    init(from server: SocketAddress, to query: [UInt8], promise: EventLoopPromise<[UInt8]>) {
        self.server = server
        self.query = query
        self.promise = promise
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        let bytes = Array(envelope.data.readableBytesView)
        guard envelope.remoteAddress == server, bytes.count >= 12, bytes[2] & 0x80 != 0,
            bytes[0] == query[0], bytes[1] == query[1]
        else { return }
        promise.succeed(bytes)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }
}
