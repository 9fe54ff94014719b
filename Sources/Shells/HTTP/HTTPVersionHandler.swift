import NIOCore
import NIOHTTP1
import NIOHTTP2
import NIOTLS

/// Waits for the end of the TLS handshake and gives the connection the handlers of the version of
/// HTTP that the two sides agreed on.
///
/// Confined to its channel's event loop.
final class HTTPVersionHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = Any
    typealias InboundOut = Any

    private let pipeline: HTTPPipeline
    private let connection: HTTPConnection
    /// What came in before the handlers of the version were there.
    private var waiting: [NIOAny] = []

    init(_ pipeline: HTTPPipeline, _ connection: HTTPConnection) {
        self.pipeline = pipeline
        self.connection = connection
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { waiting.append(data) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let version)? = event as? TLSUserEvent else {
            context.fireUserInboundEventTriggered(event)
            return
        }
        do {
            if version == HTTPPipeline.version2 {
                try pipeline.addVersion2(to: context.channel, connection)
            } else {
                try pipeline.addVersion1(to: context.channel, connection)
            }
            context.fireUserInboundEventTriggered(event)
            for data in waiting { context.fireChannelRead(data) }
            if !waiting.isEmpty { context.fireChannelReadComplete() }
            waiting = []
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}

/// The handlers of a connection: those of HTTP/1.1, or those of HTTP/2, under which each stream
/// carries one request.
final class HTTPPipeline: Sendable {
    let receiver: any HTTPRequestReceiver
    let limits: HTTPLimits
    let requests: MemoryBudget
    let answers: MemoryBudget
    let tagged: CompressedBodies = CompressedBodies()

    init(receiver: any HTTPRequestReceiver, limits: HTTPLimits) {
        self.receiver = receiver
        self.limits = limits
        requests = MemoryBudget(limit: limits.requestsBytes)
        answers = MemoryBudget(limit: limits.answersBytes)
    }

    static let version2 = "h2"
    /// In the order of preference.
    static let versions = [version2, "http/1.1"]

    func addVersion1(to channel: any Channel, _ connection: HTTPConnection) throws {
        try HTTPConnectionHandler.add(
            to: channel, HTTPRequestCollector(self, on: channel, of: connection))
    }

    /// Upgrades need a connection of their own, so they stay with HTTP/1.1.
    func addVersion2(to channel: any Channel, _ connection: HTTPConnection) throws {
        let manager = NIOHTTP2ServerConnectionManagementHandler(
            eventLoop: channel.eventLoop,
            configuration: .init(
                maxIdleTime: limits.readTimeout, maxAge: nil,
                maxGraceTime: limits.goodbyeTimeout,
                keepalive: .init(
                    pingInterval: limits.pingInterval, ackTimeout: limits.pingTimeout)))
        let shared = NIOLoopBound(connection, eventLoop: channel.eventLoop)
        let pipeline = channel.pipeline.syncOperations
        _ = try pipeline.configureHTTP2Pipeline(
            mode: .server, connectionConfiguration: limits.version2Connection,
            streamConfiguration: limits.version2Stream, streamDelegate: manager.http2StreamDelegate
        ) { [self] stream in
            stream.eventLoop.makeCompletedFuture {
                let pipeline = stream.pipeline.syncOperations
                try pipeline.addHandler(HTTP2FramePayloadToHTTP1ServerCodec())
                try pipeline.addHandler(
                    HTTPStreamHandler(HTTPRequestCollector(self, on: stream, of: shared.value)))
            }
        }
        try pipeline.addHandler(manager)
    }
}

extension HTTPLimits {
    var version1Decoder: NIOHTTPDecoderLimitConfiguration {
        var configuration = NIOHTTPDecoderLimitConfiguration()
        configuration.maxHeaderFieldSize = refusedHeadBytes
        configuration.maxHeaderListSize = refusedHeadBytes
        return configuration
    }

    var version2Connection: NIOHTTP2Handler.ConnectionConfiguration {
        var configuration = NIOHTTP2Handler.ConnectionConfiguration()
        configuration.initialSettings = [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: streams),
            HTTP2Setting(parameter: .maxHeaderListSize, value: headerBytes),
            HTTP2Setting(parameter: .initialWindowSize, value: streamWindowBytes),
        ]
        configuration.targetWindowSize = connectionWindowBytes
        configuration.controlFrameRateLimit.maximumCount = controlFrames
        configuration.controlFrameRateLimit.windowLength = controlPeriod
        return configuration
    }

    var version2Stream: NIOHTTP2Handler.StreamConfiguration {
        var configuration = NIOHTTP2Handler.StreamConfiguration()
        configuration.targetWindowSize = streamWindowBytes
        configuration.streamResetFrameRateLimit.maximumCount = streamResets
        configuration.streamResetFrameRateLimit.windowLength = controlPeriod
        configuration.streamErrorRateLimit.maximumCount = streamResets
        configuration.streamErrorRateLimit.windowLength = controlPeriod
        return configuration
    }
}
