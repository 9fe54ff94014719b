import Base
import Glibc
import JSON
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import OutboundHTTP

/// A response of the API other than 200.
struct Rejection: Error {
    let code: Int
    let message: String

    init(code: Int, body: [UInt8]) {
        self.code = code
        message =
            (try? JSON(parsing: body))?["message"]?.string
            ?? String(decoding: body.prefix(200), as: UTF8.self)
    }
}

/// Reads from one API server at a time, with the user's credentials. It can send only GET.
final class APIClient: Sendable {
    private struct State {
        var server: ServerAddress
        /// The connections of open streams.
        var channels: [ObjectIdentifier: any Channel] = [:]
    }

    private static let rejectionBytesMax: Int = 64 * 1_024

    let configuration: ClientConfiguration
    private let state: NIOLockedValueBox<State>
    private let pool: ConnectionPool = ConnectionPool(idleMax: 16)

    init(_ configuration: ClientConfiguration) {
        self.configuration = configuration
        state = NIOLockedValueBox(State(server: configuration.server))
    }

    var server: ServerAddress { state.withLockedValue { $0.server } }

    /// Moves to another server, and ends the streams from the former one.
    func use(_ server: ServerAddress) {
        let former: [any Channel] = state.withLockedValue { state in
            guard state.server != server else { return [] }
            state.server = server
            return Array(state.channels.values)
        }
        for channel in former { channel.close(promise: nil) }
    }

    func get(
        _ path: String, from other: ServerAddress? = nil, timeout: TimeAmount = .seconds(5)
    ) async throws -> HTTPClient.Response {
        let server: ServerAddress = other ?? self.server
        let target: HTTPClient.Target = .tls(
            host: server.host, port: Int(server.port), context: configuration.tls,
            serverName: name(of: server))
        return try await HTTPClient(target: target, timeout: timeout, pool: pool)
            .request(.GET, path, headers: headers(for: server))
    }

    /// Hands over the lines of a response as they arrive, and reads no faster than they are taken.
    /// The first call, without lines, tells that the server has accepted the request.
    func stream(
        _ path: String, lineBytesMax: Int, _ take: ([[UInt8]]) async throws -> Void
    ) async throws {
        let server: ServerAddress = self.server
        let channel: any Channel = try await connect(to: server)
        defer { channel.close(promise: nil) }
        let reads: ResponseReads.Stream = try await ResponseReads.add(to: channel)
        let fields: HTTPHeaders = HTTPHeaders(headers(for: server))
        channel.send(HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: fields))
        channel.read()
        var splitter: LineSplitter = LineSplitter(lineBytesMax: lineBytesMax)
        var (code, rejection): (Int, [UInt8]) = (0, [])
        for try await parts in reads {
            for part in parts {
                switch part {
                case .head(let head):
                    code = Int(head.status.code)
                    if code == 200 { try await take([]) }
                case .body(let buffer) where code == 200:
                    let lines: [[UInt8]] = splitter.lines(in: Array(buffer: buffer))
                    if !lines.isEmpty { try await take(lines) }
                case .body(let buffer):
                    if rejection.count < Self.rejectionBytesMax {
                        rejection += Array(buffer: buffer)
                    }
                case .end:
                    guard code == 200 else { throw Rejection(code: code, body: rejection) }
                    if !splitter.rest.isEmpty { try await take([splitter.rest]) }
                    return
                }
            }
            channel.read()
        }
    }

    private func connect(to server: ServerAddress) async throws -> any Channel {
        // After a virtual IP has moved, only a keepalive draws the reset that ends a silent watch.
        try await ClientBootstrap(timeout: .seconds(5)) { [self] channel in
            try register(channel, to: server)
            try channel.addTLSClient(configuration.tls, serverName: name(of: server))
            try channel.addHTTPClient()
        }
        .channelOption(.autoRead, value: false)
        .channelOption(.socketOption(.so_keepalive), value: 1)
        .channelOption(.tcpOption(NIOBSDSocket.Option(rawValue: TCP_KEEPIDLE)), value: 1)
        .channelOption(.tcpOption(NIOBSDSocket.Option(rawValue: TCP_KEEPINTVL)), value: 1)
        .connect(host: server.host, port: Int(server.port)).get()
    }

    /// Before it connects, so that ``use(_:)`` also ends an attempt on a dead node.
    private func register(_ channel: any Channel, to server: ServerAddress) throws {
        let key: ObjectIdentifier = ObjectIdentifier(channel)
        try state.withLockedValue { state in
            guard state.server == server else { throw ChannelError.eof }
            state.channels[key] = channel
        }
        channel.closeFuture.whenComplete { [state] _ in
            state.withLockedValue { $0.channels[key] = nil }
        }
    }

    /// Nil where the certificate must have the server's IP address.
    private func name(of server: ServerAddress) -> String? {
        let name: String = configuration.serverName ?? server.host
        return (try? SocketAddress(ipAddress: name, port: 0)) == nil ? name : nil
    }

    private func headers(for server: ServerAddress) -> [(String, String)] {
        [("host", "\(server)"), ("user-agent", "podmesh-dashboard")] + configuration.headers
    }
}

/// Yields the parts of a response that each read of a connection brings.
private final class ResponseReads: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias Stream = AsyncThrowingStream<[HTTPClientResponsePart], any Error>

    private let continuation: Stream.Continuation
    private var parts: [HTTPClientResponsePart] = []

    private init(_ continuation: Stream.Continuation) { self.continuation = continuation }

    static func add(to channel: any Channel) async throws -> Stream {
        let (stream, continuation): (Stream, Stream.Continuation) = Stream.makeStream()
        try await channel.eventLoop.submit {
            guard channel.isActive else { throw ChannelError.eof }
            try channel.pipeline.syncOperations.addHandler(ResponseReads(continuation))
        }.get()
        return stream
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        parts.append(unwrapInboundIn(data))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        continuation.yield(parts)
        parts = []
    }

    func channelInactive(context: ChannelHandlerContext) {
        errorCaught(context: context, error: ChannelError.eof)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        channelReadComplete(context: context)
        let isCut: Bool =
            error as? HTTPParserError == .invalidEOFState
            || error as? NIOSSLError == .uncleanShutdown
        continuation.finish(throwing: isCut ? ChannelError.eof : error)
    }
}
