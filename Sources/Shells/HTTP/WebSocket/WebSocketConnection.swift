import Base
import Crypto
import Foundation
package import NIOCore
import NIOHTTP1
import NIOWebSocket
import OutboundHTTP

/// One WebSocket connection after its upgrade: whole messages come in, messages go out.
package final class WebSocketConnection: Sendable {
    /// Messages of the client, in order; ends when it closes or goes away.
    package let source: ByteSource
    package let channel: any Channel
    private let isText: Bool

    private static let messageBytesMax = 4 * 1024 * 1024
    /// How a browser, which cannot set headers, sends its bearer token: as a protocol that nobody
    /// chooses.
    package static let bearerPrefix = "base64url.bearer.authorization.k8s.io."

    private init(_ source: ByteSource, isText: Bool) {
        self.isText = isText
        self.source = source
        channel = source.channel
    }

    /// What a client's request for a WebSocket and the server agree on.
    package struct Agreement: Sendable {
        /// The protocol to speak.
        package let name: String
        /// Whether the client named it, and is told.
        let isNamed: Bool
        let key: String

        /// What the answer says of it (RFC 6455 §4.2.2).
        var headers: [(String, String)] {
            let accept = Insecure.SHA1.hash(
                data: Data((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8))
            let headers = [
                ("upgrade", "websocket"),
                ("sec-websocket-accept", Data(accept).base64EncodedString()),
            ]
            return isNamed ? headers + [("sec-websocket-protocol", name)] : headers
        }
    }

    /// The protocols that a client can speak.
    package static func protocols(of request: HTTPRequest) -> [String] {
        request.head.headers[canonicalForm: "sec-websocket-protocol"]
            .map(String.init).filter { !$0.hasBytePrefix(bearerPrefix) }
    }

    /// The first that the request's `sec-websocket-protocol` names of these protocols, or `unnamed`
    /// for one that names none; nil when there is no protocol for it. Some clients speak the first
    /// that they name whatever is chosen.
    package static func agree(
        on request: HTTPRequest, protocols: [String], unnamed: String?
    ) -> Agreement? {
        let offered = Self.protocols(of: request)
        let named = offered.first(where: protocols.contains)
        guard request.header("upgrade")?.lowercased() == "websocket",
            let key = request.header("sec-websocket-key"),
            let name = named ?? (offered.isEmpty ? unnamed : nil)
        else { return nil }
        return Agreement(name: name, isNamed: named != nil, key: key)
    }

    /// Answers 101, and gives the connection. `isText`: messages to the client are text.
    package static func upgrade(
        _ exchange: HTTPExchange, by agreement: Agreement, into source: ByteSource,
        isText: Bool = false
    ) async throws -> WebSocketConnection {
        try await exchange.upgraded(headers: agreement.headers) { _ in
            try open(into: source, isText: isText)
        }
    }

    /// Adds the handlers of WebSocket to a connection that was upgraded.
    static func open(into source: ByteSource, isText: Bool) throws -> WebSocketConnection {
        let connection = WebSocketConnection(source, isText: isText)
        try source.channel.pipeline.syncOperations.addHandlers(
            WebSocketFrameEncoder(),
            ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: messageBytesMax)),
            MessageHandler(connection, bytesMax: messageBytesMax))
        return connection
    }

    /// Sends one message; suspends while the client does not read.
    package func send(_ message: [UInt8]) async throws {
        let frame = WebSocketFrame(
            fin: true, opcode: isText ? .text : .binary,
            data: channel.allocator.buffer(bytes: message))
        try await channel.writeAndFlush(frame).get()
    }

    /// Says goodbye with code 1000. The client's goodbye shows that it has read everything, through
    /// any relay, and ends the connection.
    package func close() {
        source.discard()
        channel.writeAndFlush(WebSocketFrame.goodbye(channel.allocator), promise: nil)
        channel.close(after: .forClient)
    }
}

/// Hands on the messages of a client, and answers its pings and its goodbye.
private final class MessageHandler: ChannelInboundHandler {
    typealias InboundIn = WebSocketFrame
    typealias OutboundOut = WebSocketFrame

    private let connection: WebSocketConnection
    private var messages: WebSocketMessages
    private var unwrittenPongs: Int = 0

    init(_ connection: WebSocketConnection, bytesMax: Int) {
        self.connection = connection
        messages = WebSocketMessages(bytesMax: bytesMax)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch messages.take(unwrapInboundIn(data)) {
        case .none: break
        case .message(let bytes): connection.source.give(bytes)
        case .pong(let bytes):
            // Who asks and does not read the answers gets no more of them.
            guard context.channel.isWritable || unwrittenPongs == 0 else { return }
            unwrittenPongs += 1
            send(.pong, bytes, context).assumeIsolated().whenComplete { _ in
                self.unwrittenPongs -= 1
            }
        case .close(let bytes):
            connection.source.finish()
            send(.connectionClose, bytes, context)
            context.close(promise: nil)
        case .refuse(let code):
            connection.source.finish()
            var bytes = context.channel.allocator.buffer(capacity: 2)
            bytes.write(webSocketErrorCode: code)
            send(.connectionClose, bytes, context)
            context.close(promise: nil)
        }
    }

    @discardableResult
    private func send(
        _ opcode: WebSocketOpcode, _ bytes: ByteBuffer, _ context: ChannelHandlerContext
    ) -> EventLoopFuture<Void> {
        let frame = WebSocketFrame(fin: true, opcode: opcode, data: bytes)
        return context.writeAndFlush(wrapOutboundOut(frame))
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection.source.finish()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
