import Base
import HTTP
package import NIOConcurrencyHelpers
package import NIOCore
import NIOPosix
package import Services

/// Answers DNS queries over UDP and TCP from the cluster's zone and passes the rest on to the
/// upstream servers. Runs on an event loop of its own, so that queries do not wait for the log.
package final class DNSServer: Sendable {
    private let eventLoop: any EventLoop
    private let zone: NIOLockedValueBox<DNSZone>
    private let forwarder: DNSForwarder

    private static let tcpBytesMax = 65_535
    /// Answers that a client of TCP has not read; one that goes on asking is hung up on.
    private static let answersWaterMark = ChannelOptions.Types.WriteBufferWaterMark(
        low: 512 * 1_024, high: 1_024 * 1_024)

    /// - Parameters:
    ///   - zone: may be replaced at any time; each query is answered from the newest.
    ///   - upstream: gives the servers that know all other names, which may change.
    package init(
        eventLoop: any EventLoop, zone: NIOLockedValueBox<DNSZone>,
        upstream: @escaping @Sendable () -> [String]
    ) {
        self.eventLoop = eventLoop
        self.zone = zone
        forwarder = DNSForwarder(eventLoop: eventLoop, servers: upstream)
    }

    /// Binds both transports of one address, and gives the one for TCP.
    package func listen(address: String, port: Int) async throws -> any Channel {
        _ = try await DatagramBootstrap(group: eventLoop)
            .channelOption(.datagramVectorReadMessageCount, value: 16)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 16 * 2_048))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(DatagramResponder(self))
                }
            }
            .bind(host: address, port: port).get()
        let gauge = ConnectionGauge(limit: 256)
        return try await ServerBootstrap(group: eventLoop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.writeBufferWaterMark, value: Self.answersWaterMark)
            .childChannelInitializer { channel in
                guard gauge.admit(channel) else { return channel.close() }
                return channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(
                        IdleStateHandler(readTimeout: .seconds(10)))
                    try pipeline.addHandler(ByteToMessageHandler(DNSStreamDecoder()))
                    try pipeline.addHandler(StreamResponder(self))
                }
            }
            .bind(host: address, port: port).get()
    }

    /// Answers one query; nothing at all for bytes that are no query.
    fileprivate func answer(
        _ bytes: [UInt8], from client: String?, overStream: Bool,
        _ reply: @escaping @Sendable ([UInt8]) -> Void
    ) {
        let query: DNSQuery
        do throws(DecodeError) {
            query = try DNSCodec.decodeQuery(bytes)
        } catch {
            if let response = DNSCodec.formatError(for: bytes) { reply(response) }
            return
        }
        let limit = overStream ? Self.tcpBytesMax : query.payloadBytesMax
        guard query.opcode == 0 else {
            let refusal = DNSAnswer(code: .notImplemented, isAuthoritative: false)
            reply(DNSCodec.encode(refusal, to: query, bytesMax: limit))
            return
        }
        let zone = zone.withLockedValue { $0 }
        let resolution: DNSZone.Resolution = zone.resolve(query.question, client: client)
        guard case .forward = resolution else {
            return respond(resolution, to: query, limit: limit, reply)
        }
        forwarder.forward(bytes, overStream: overStream) { [self] response in
            let zone: DNSZone = self.zone.withLockedValue { $0 }
            if let local = zone.resolve(query.question, client: client, after: response) {
                return respond(local, to: query, limit: limit, reply)
            }
            guard let response else { return respond(.forward, to: query, limit: limit, reply) }
            reply(response)
        }
    }

    /// What is still to be forwarded here has no upstream server.
    private func respond(
        _ resolution: DNSZone.Resolution, to query: DNSQuery, limit: Int,
        _ reply: @escaping @Sendable ([UInt8]) -> Void
    ) {
        switch resolution {
        case .answer(let answer):
            let turned = answer.rotated(by: .random(in: 0 ... .max))
            reply(DNSCodec.encode(turned, to: query, bytesMax: limit))
        case .follow(let aliases, let target):
            guard let question = DNSCodec.encodeQuery(target) else {
                let failure = DNSAnswer(code: .serverFailure, answers: aliases)
                return reply(DNSCodec.encode(failure, to: query, bytesMax: limit))
            }
            forwarder.forwardWhole(question) { response in
                let rest = DNSCodec.decodeAnswer(response ?? [])
                let answer = DNSAnswer(code: rest.code, answers: aliases + rest.answers)
                reply(DNSCodec.encode(answer, to: query, bytesMax: limit))
            }
        case .forward:
            let failure = DNSAnswer(code: .serverFailure, isAuthoritative: false)
            reply(DNSCodec.encode(failure, to: query, bytesMax: limit))
        }
    }
}

private final class DatagramResponder: ChannelInboundHandler, Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    private let server: DNSServer

    init(_ server: DNSServer) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        let channel = context.channel
        let client = envelope.remoteAddress
        let query = Array(envelope.data.readableBytesView)
        server.answer(query, from: client.ipAddress, overStream: false) { response in
            let buffer = channel.allocator.buffer(bytes: response)
            channel.writeAndFlush(
                AddressedEnvelope(remoteAddress: client, data: buffer), promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A client that is gone shows up as an ICMP refusal on the next read.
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
        server.answer(query, from: client, overStream: true) { bytes in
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
