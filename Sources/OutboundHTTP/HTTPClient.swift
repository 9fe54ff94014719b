import Glibc
package import NIOCore
package import NIOHTTP1
import NIOPosix
package import NIOSSL

/// A client for one request and its complete answer: what the command line and a newcomer need.
package struct HTTPClient {
    package enum Target {
        case socket(String)
        /// Without a server's name the certificate is to hold its address, if the context asks.
        case tls(host: String, port: Int, context: NIOSSLContext, serverName: String? = nil)
    }

    package typealias Method = HTTPMethod

    package struct Response: Sendable {
        package var code: Int
        package var body: [UInt8]

        package init(code: Int, body: [UInt8]) {
            self.code = code
            self.body = body
        }
    }

    package let target: Target
    package var timeout = TimeAmount.seconds(10)
    var answerBytesMax = 64 * 1024 * 1024

    package init(
        target: Target, timeout: TimeAmount = .seconds(10), answerBytesMax: Int = 64 * 1024 * 1024
    ) {
        self.target = target
        self.timeout = timeout
        self.answerBytesMax = answerBytesMax
    }

    package func request(
        _ method: HTTPMethod, _ path: String, headers: [(String, String)] = [],
        body: [UInt8] = []
    ) async throws -> Response {
        let group = NIOSingletons.posixEventLoopGroup
        let promise = group.any().makePromise(of: Response.self)
        let channel: any Channel
        do {
            channel = try await connect(group, promise)
        } catch {
            promise.fail(error)
            throw error
        }
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: path)
        head.headers = HTTPHeaders(headers)
        if !head.headers.contains(name: "host") {
            head.headers.add(name: "host", value: "podmesh")
        }
        head.headers.replaceOrAdd(name: "connection", value: "close")
        head.headers.replaceOrAdd(name: "content-length", value: String(body.count))
        channel.send(head, body)
        let deadline = channel.eventLoop.scheduleTask(in: timeout) {
            promise.fail(ChannelError.connectTimeout(timeout))
        }
        defer {
            deadline.cancel()
            channel.close(promise: nil)
        }
        return try await promise.futureResult.get()
    }

    /// Why there is no answer, in the system's words where it has some.
    package static func reason(of error: any Error) -> String {
        switch error {
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { reason(of: $0.error) }
                ?? "cannot resolve \(error.host)"
        case ChannelError.connectTimeout: "timed out waiting for a response"
        case ChannelError.eof: "the connection was closed"
        default: "\(error)"
        }
    }

    private func connect(
        _ group: any EventLoopGroup, _ promise: EventLoopPromise<Response>
    ) async throws -> any Channel {
        let (target, bytesMax) = (target, answerBytesMax)
        let bootstrap = ClientBootstrap(group: group).connectTimeout(timeout)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if case .tls(_, _, let context, let serverName) = target {
                        try pipeline.addHandler(
                            NIOSSLClientHandler(context: context, serverHostname: serverName))
                    }
                    try pipeline.addHTTPClientHandlers()
                    try pipeline.addHandler(
                        ResponseCollector(promise: promise, bytesMax: bytesMax))
                }
            }
        switch target {
        case .socket(let path):
            return try await bootstrap.connect(unixDomainSocketPath: path).get()
        case .tls(let host, let port, _, _):
            return try await bootstrap.connect(host: host, port: port).get()
        }
    }
}

extension Channel {
    /// Sends a request through the handlers of a client.
    package func send(_ head: HTTPRequestHead, _ body: [UInt8] = []) {
        write(HTTPClientRequestPart.head(head), promise: nil)
        if !body.isEmpty {
            let buffer = allocator.buffer(bytes: body)
            write(HTTPClientRequestPart.body(.byteBuffer(buffer)), promise: nil)
        }
        writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
    }
}

private final class ResponseCollector: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    private let promise: EventLoopPromise<HTTPClient.Response>
    private let bytesMax: Int
    private var response = HTTPClient.Response(code: 0, body: [])

    struct AnswerTooLarge: Error {}

    init(promise: EventLoopPromise<HTTPClient.Response>, bytesMax: Int) {
        self.promise = promise
        self.bytesMax = bytesMax
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            response.code = Int(head.status.code)
        case .body(let buffer):
            response.body.append(contentsOf: buffer.readableBytesView)
            if response.body.count > bytesMax { promise.fail(AnswerTooLarge()) }
        case .end:
            promise.succeed(response)
        }
    }

    func channelInactive(context: ChannelHandlerContext) { promise.fail(ChannelError.eof) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { promise.fail(error) }
}

extension TLSConfiguration {
    /// For clients of servers that nobody vouches for, or nobody yet.
    package static var trustingAnybody: TLSConfiguration {
        var configuration = makeClientConfiguration()
        configuration.certificateVerification = .none
        return configuration
    }
}
