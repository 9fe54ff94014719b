import Glibc
import NIOCore
import NIOPosix
import Services

/// One query to one upstream server, on a socket of its own. Messages that do not match the query
/// are ignored, so that a forged one cannot displace the real response.
final class UpstreamExchange: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    private let message: [UInt8]
    private let promise: EventLoopPromise<UpstreamResponse>
    private let onMismatch: @Sendable () -> Void

    /// Each server has this long before the next one is asked.
    private static let timeout: TimeAmount = .seconds(2)

    init(
        _ message: [UInt8], on eventLoop: any EventLoop, onMismatch: @escaping @Sendable () -> Void
    ) {
        self.message = message
        promise = eventLoop.makePromise()
        self.onMismatch = onMismatch
    }

    /// - Parameter bypassingRedirect: the server shares the node's address with cluster DNS.
    func send(
        to server: SocketAddress, overStream: Bool, bypassingRedirect: Bool
    ) -> EventLoopFuture<UpstreamResponse> {
        let result: EventLoopFuture<UpstreamResponse> = promise.futureResult
        let connection: EventLoopFuture<any Channel> =
            overStream
            ? connectStream(to: server, isMarked: bypassingRedirect)
            : connectDatagram(to: server, isMarked: bypassingRedirect)
        connection.cascadeFailure(to: promise)
        connection.whenSuccess { [self] channel in
            var buffer: ByteBuffer = channel.allocator.buffer(capacity: message.count + 2)
            if overStream { buffer.writeInteger(UInt16(clamping: message.count)) }
            buffer.writeBytes(message)
            channel.writeAndFlush(buffer).cascadeFailure(to: promise)
            let deadline: Scheduled<Void> = channel.eventLoop.scheduleTask(in: Self.timeout) {
                self.promise.fail(ChannelError.connectTimeout(Self.timeout))
            }
            result.whenComplete { _ in
                deadline.cancel()
                channel.close(promise: nil)
            }
        }
        return result
    }

    /// A connected socket hears only its server, and learns at once when nothing listens there.
    private func connectDatagram(
        to server: SocketAddress, isMarked: Bool
    ) -> EventLoopFuture<any Channel> {
        DatagramBootstrap(group: promise.futureResult.eventLoop)
            // A server may send more than it was asked to, and a smaller buffer would cut that.
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 65_535)
            )
            .channelInitializer { self.prepare($0, DatagramPayload(), isMarked: isMarked) }
            .connect(to: server)
    }

    private func connectStream(
        to server: SocketAddress, isMarked: Bool
    ) -> EventLoopFuture<any Channel> {
        ClientBootstrap(group: promise.futureResult.eventLoop)
            .connectTimeout(Self.timeout)
            .channelInitializer {
                self.prepare($0, ByteToMessageHandler(DNSStreamDecoder()), isMarked: isMarked)
            }
            .connect(to: server)
    }

    private func prepare(
        _ channel: any Channel, _ framing: any ChannelHandler, isMarked: Bool
    ) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandlers(framing, self)
            guard isMarked else { return }
            try channel.syncOptions?.setOption(
                .socketOption(NIOBSDSocket.Option(rawValue: SO_MARK)),
                value: DNSRedirectScript.bypassMark)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes: [UInt8] = Array(unwrapInboundIn(data).readableBytesView)
        guard let response = try? UpstreamResponse(bytes, to: message) else { return onMismatch() }
        promise.succeed(response)
    }

    func channelInactive(context: ChannelHandlerContext) { promise.fail(ChannelError.eof) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }
}

private final class DatagramPayload: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias InboundOut = ByteBuffer

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.fireChannelRead(wrapInboundOut(unwrapInboundIn(data).data))
    }
}
