import NIOCore
import NIOHTTP1
import OutboundHTTP

/// One connection of HTTP/1.1: takes its requests one after the other and writes their answers.
///
/// SwiftNIO's decoder before it reads the requests. What there is of an answer leaves in one
/// buffer, so that most answers are one record of TLS.
///
/// Confined to its channel's event loop.
final class HTTPConnectionHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let collector: HTTPRequestCollector
    private let decoder: ByteToMessageHandler<HTTPRequestDecoder>
    private var context: ChannelHandlerContext?
    /// Of later requests, which came before this one was answered.
    private var waiting = CircularBuffer<HTTPServerRequestPart>()
    /// What came behind the last request and is none.
    private var fault: HTTPParserError?
    private var state = State.reading
    private var isTakingRequests = false
    private var isReadHeld = false
    /// Whether the connection ends with this answer.
    private var isLast = false
    private var isChunked = false

    private enum State {
        case reading
        case answering
        /// Nothing more is read.
        case over
    }

    private init(
        _ collector: HTTPRequestCollector, _ decoder: ByteToMessageHandler<HTTPRequestDecoder>
    ) {
        self.collector = collector
        self.decoder = decoder
    }

    /// Adds the handlers of HTTP/1.1.
    static func add(to channel: any Channel, _ collector: HTTPRequestCollector) throws {
        let decoder = ByteToMessageHandler(
            HTTPRequestDecoder(
                leftOverBytesStrategy: .forwardBytes,
                limitConfiguration: collector.limits.version1Decoder),
            // What follows a request for an upgrade waits here until that is granted.
            maximumBufferSize: 4 * collector.limits.refusedHeadBytes)
        try channel.pipeline.syncOperations.addHandlers(
            decoder, HTTPConnectionHandler(collector, decoder))
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        collector.expectRequest()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        collector.stop()
        self.context = nil
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        waiting.append(unwrapInboundIn(data))
        takeRequests()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        takeRequests()
        context.fireChannelWritabilityChanged()
    }

    /// Takes requests as long as each is answered at once, and the client reads the answers.
    private func takeRequests() {
        guard !isTakingRequests, let context else { return }
        isTakingRequests = true
        while state == .reading, context.channel.isWritable, let part = waiting.popFirst() {
            take(part)
        }
        isTakingRequests = false
        guard waiting.isEmpty else { return }
        if state == .reading, let fault { refuse(fault) }
        if isReadHeld {
            isReadHeld = false
            context.read()
        }
    }

    private func take(_ part: HTTPServerRequestPart) {
        switch part {
        case .head(let head):
            // The decoder reads no request behind one that asks for another protocol.
            let isUpgrade = head.method == .CONNECT || head.headers.contains(name: "upgrade")
            isLast = isLast || !head.isKeepAlive || isUpgrade
            if collector.begin(head) {
                send(ByteBuffer(staticString: "HTTP/1.1 100 Continue\r\n\r\n"))
            }
        case .body(let bytes):
            collector.append(bytes)
        case .end:
            state = .answering
            collector.finish(answeringTo: self)
        }
    }

    /// Nobody knows where the next request would begin.
    private func refuse(_ fault: HTTPParserError) {
        isLast = true
        answer(.refusing(code: fault == .headerOverflow ? 431 : 400), promise: nil)
    }

    func read(context: ChannelHandlerContext) {
        // What a client sends before it has its answer waits in the socket.
        if waiting.isEmpty { context.read() } else { isReadHeld = true }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ChannelShouldQuiesceEvent else {
            context.fireUserInboundEventTriggered(event)
            return
        }
        isLast = true
        if state == .reading { context.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        state = .over
        collector.connectionDidClose()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard state != .over, let fault = error as? HTTPParserError else {
            // A broken handshake concerns this connection only.
            context.close(promise: nil)
            return
        }
        self.fault = fault
        takeRequests()
    }

    func removeHandler(
        context: ChannelHandlerContext, removalToken: ChannelHandlerContext.RemovalToken
    ) {
        if isReadHeld { context.read() }
        context.leavePipeline(removalToken: removalToken)
    }
}

// MARK: Answers

extension HTTPConnectionHandler: HTTPAnswerWriter {
    var isStream: Bool { false }

    func answer(_ answer: HTTPAnswer, promise: EventLoopPromise<Void>?) {
        var output = ByteBuffer()
        output.reserveCapacity(Self.headBytesExpected + answer.body.count)
        output.write(answer.head, ending: isLast ? Self.lastEnding : Self.ending)
        output.writeBytes(answer.body)
        finish(with: output, promise: promise)
    }

    private static let headBytesExpected = 512
    private static let ending: StaticString = "\r\n\r\n"
    private static let lastEnding: StaticString = "\r\nconnection: close\r\n\r\n"
    private static let chunkedEnding: StaticString = "\r\ntransfer-encoding: chunked\r\n\r\n"
    private static let lastChunkedEnding: StaticString =
        "\r\ntransfer-encoding: chunked\r\nconnection: close\r\n\r\n"

    func begin(_ head: HTTPAnswerHead, isChunked: Bool) {
        self.isChunked = isChunked
        context?.channel.keepAlive()
        var output = ByteBuffer()
        if isChunked {
            output.write(head, ending: isLast ? Self.lastChunkedEnding : Self.chunkedEnding)
        } else {
            let isLast = isLast && head.code != 101
            output.write(head, ending: isLast ? Self.lastEnding : Self.ending)
        }
        send(output)
    }

    func write(_ piece: StreamPiece, promise: EventLoopPromise<Void>?) {
        send(isChunked ? piece.chunk : piece.body, promise: promise)
    }

    func end() {
        let ending: ByteBuffer = isChunked ? ByteBuffer(staticString: "0\r\n\r\n") : ByteBuffer()
        finish(with: ending, isStreamed: true)
    }

    private func send(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        context.writeAndFlush(wrapOutboundOut(bytes), promise: promise)
    }

    /// The answer ends with these bytes.
    private func finish(
        with bytes: ByteBuffer, isStreamed: Bool = false, promise: EventLoopPromise<Void>? = nil
    ) {
        guard let context, state != .over else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        isChunked = false
        collector.exchangeDidEnd()
        if isLast, isStreamed {
            state = .over
            send(bytes)
            return context.channel.finishOutput(.forClient)
        }
        collector.expectRequest(afterDelivery: isStreamed)
        guard !isLast else {
            state = .over
            let channel = context.channel
            let written = promise ?? context.eventLoop.makePromise(of: Void.self)
            written.futureResult.whenComplete { _ in channel.close(promise: nil) }
            send(bytes, promise: written)
            return
        }
        send(bytes, promise: promise)
        state = .reading
        takeRequests()
    }

    func becomeByteStream(_ configure: (any Channel) throws -> Void) {
        guard let context else { return }
        state = .over
        collector.stop()
        collector.exchangeDidEnd()
        context.channel.keepAlive()
        context.channel.limitUnsentBytes()
        do {
            try configure(context.channel)
        } catch {
            context.close(promise: nil)
            return
        }
        let pipeline = context.pipeline.syncOperations
        pipeline.removeHandler(self, promise: nil)
        // It goes last, because it passes on what it has read beyond the request.
        pipeline.removeHandler(decoder, promise: nil)
    }
}
