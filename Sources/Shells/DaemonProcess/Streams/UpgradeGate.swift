import HTTP
import NIOCore
import OutboundHTTP

/// Joins a client's connection to a server's, once the server has responded with 101.
///
/// Until then the client's bytes stay where they are: the server would take them for further
/// requests, on a connection that it trusts. Any other response goes on to the HTTP handlers behind
/// this one, and both connections end with it.
final class UpgradeGate: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private static let agreement: [UInt8] = Array("HTTP/1.1 101".utf8)

    private let exchange: HTTPExchange
    private let onUpgrade: () -> Void
    /// The start of the response; nil once its status is known.
    private var start: ByteBuffer? = ByteBuffer()

    init(_ exchange: HTTPExchange, onUpgrade: @escaping () -> Void) {
        self.exchange = exchange
        self.onUpgrade = onUpgrade
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard var bytes = start else { return context.fireChannelRead(data) }
        bytes.writeImmutableBuffer(unwrapInboundIn(data))
        start = bytes
        guard bytes.readableBytes >= Self.agreement.count else { return }
        start = nil
        if bytes.readableBytesView.starts(with: Self.agreement) { join(context) }
        context.fireChannelRead(wrapInboundOut(bytes))
    }

    private func join(_ context: ChannelHandlerContext) {
        onUpgrade()
        let upstream: any Channel = context.channel
        let client: any Channel = exchange.channel
        upstream.limitUnsentBytes()
        client.closeFuture.whenComplete { _ in upstream.finishOutput(.forBackend) }
        upstream.closeFuture.whenComplete { _ in client.finishOutput(.forClient) }
        exchange.reportBeginning(101)
        exchange.tunnel { downstream in
            let (near, far): (GlueHandler, GlueHandler) = GlueHandler.pair()
            try downstream.pipeline.syncOperations.addHandler(near)
            try upstream.pipeline.syncOperations.addHandler(far, position: .after(self))
        }
    }
}

/// One end of a pair that hands what it reads to its partner to write, no faster than that one
/// can, and discards it once the partner has closed. Both channels are on one event loop.
private final class GlueHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = NIOAny
    typealias OutboundOut = NIOAny

    private weak var partner: GlueHandler?
    private var context: ChannelHandlerContext?
    private var wantsRead = false

    static func pair() -> (GlueHandler, GlueHandler) {
        let first = GlueHandler()
        let second = GlueHandler()
        first.partner = second
        second.partner = first
        return (first, second)
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        partner = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        // No `channelReadComplete` follows the bytes that the HTTP decoder had held back.
        partner?.context?.writeAndFlush(data, promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        partner?.partner = nil
        partner?.resumeReading()
        context.fireChannelInactive()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { partner?.resumeReading() }
        context.fireChannelWritabilityChanged()
    }

    func read(context: ChannelHandlerContext) {
        if partner?.context?.channel.isWritable ?? true {
            context.read()
        } else {
            wantsRead = true
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    private func resumeReading() {
        guard wantsRead else { return }
        wantsRead = false
        context?.read()
    }
}
