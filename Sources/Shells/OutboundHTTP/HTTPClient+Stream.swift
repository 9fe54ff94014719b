package import NIOCore
import NIOHTTP1
import NIOSSL

extension HTTPClient {
    private static let rejectionBytesMax: Int = 64 * 1_024

    /// Sends a GET on a connection of its own. The timeout applies only to connecting.
    ///
    /// - Parameters:
    ///   - prepare: runs on the channel's event loop before it connects.
    ///   - take: gets the body of a 200 response, which is read no faster than it is taken. The
    ///     first call has no bytes, and tells that the server has accepted the request.
    /// - Returns: any other response, with the start of its body.
    package func stream(
        _ path: String, headers: [(String, String)],
        prepare: @escaping @Sendable (any Channel) throws -> Void = { _ in },
        _ take: ([UInt8]) async throws -> Void
    ) async throws -> Response? {
        let channel: any Channel = try await connect(by: .now() + timeout) { channel in
            try channel.syncOptions?.setOption(.autoRead, value: false)
            try prepare(channel)
            try channel.addHTTPClient()
        }
        defer { channel.close(promise: nil) }
        let reads: ResponseReads.Stream = try await ResponseReads.add(to: channel)
        channel.send(Self.head(.GET, path, headers))
        channel.read()
        var response: Response = Response(code: 0, body: [])
        for try await parts in reads {
            for part in parts {
                switch part {
                case .head(let head):
                    response.code = Int(head.status.code)
                    if response.code == 200 { try await take([]) }
                case .body(let buffer) where response.code == 200:
                    if buffer.readableBytes > 0 { try await take(Array(buffer: buffer)) }
                case .body(let buffer):
                    if response.body.count < Self.rejectionBytesMax {
                        response.body += Array(buffer: buffer)
                    }
                case .end: return response.code == 200 ? nil : response
                }
            }
            channel.read()
        }
        throw CancellationError()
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
