import NIOCore
import NIOHTTP1

/// One stream of HTTP/2, which carries one request and its answer.
///
/// Confined to its channel's event loop.
final class HTTPStreamHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let collector: HTTPRequestCollector
    private var context: ChannelHandlerContext?

    init(_ collector: HTTPRequestCollector) { self.collector = collector }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        collector.expectRequest()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        collector.stop()
        self.context = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            if collector.begin(head) {
                let answer = HTTPResponseHead(version: head.version, status: .continue)
                context.writeAndFlush(wrapOutboundOut(.head(answer)), promise: nil)
            }
        case .body(let bytes): collector.append(bytes)
        case .end: collector.finish(answeringTo: self)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        collector.connectionDidClose()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Broken HTTP concerns this stream only.
        context.close(promise: nil)
    }
}

extension HTTPStreamHandler: HTTPAnswerWriter {
    var isStream: Bool { true }

    func answer(_ answer: HTTPAnswer, promise: EventLoopPromise<Void>?) {
        write(answer.head)
        if !answer.body.isEmpty {
            context?.write(
                wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: answer.body)))), promise: nil)
        }
        end(promise: promise)
    }

    func begin(_ head: HTTPAnswerHead, isChunked: Bool) {
        write(head)
        context?.flush()
    }

    private func write(_ head: HTTPAnswerHead) {
        let head = HTTPResponseHead(
            version: .http1_1, status: HTTPResponseStatus(statusCode: head.code),
            headers: HTTPHeaders(head.fields.map { ($0.name, $0.value) }))
        context?.write(wrapOutboundOut(.head(head)), promise: nil)
    }

    func write(_ piece: StreamPiece, promise: EventLoopPromise<Void>?) {
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(piece.body))), promise: promise)
    }

    func end() { end(promise: nil) }

    private func end(promise: EventLoopPromise<Void>?) {
        collector.exchangeDidEnd()
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: promise)
    }

    func becomeByteStream(_ configure: (any Channel) throws -> Void) {
        context?.close(promise: nil)
    }
}
