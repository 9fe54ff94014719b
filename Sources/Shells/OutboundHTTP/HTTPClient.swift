import Glibc
package import NIOCore
package import NIOHTTP1
package import NIOPosix
package import NIOSSL

/// A client for one request and its complete answer: what the command line and a newcomer need.
package struct HTTPClient: Sendable {
    package enum Target: Sendable, Equatable {
        case socket(String)
        case plain(host: String, port: Int)
        /// Without a server's name the certificate is to hold its address, if the context asks.
        case tls(host: String, port: Int, context: NIOSSLContext, serverName: String? = nil)

        /// Whether a connection to one serves the other: it was verified by the same context.
        package static func == (left: Target, right: Target) -> Bool {
            switch (left, right) {
            case (.socket(let left), .socket(let right)): left == right
            case let (.plain(host, port), .plain(host2, port2)): (host, port) == (host2, port2)
            case let (.tls(host, port, context, name), .tls(host2, port2, context2, name2)):
                (host, port) == (host2, port2) && context === context2 && name == name2
            default: false
            }
        }
    }

    package typealias Method = HTTPMethod

    package struct Response: Sendable {
        package var code: Int
        package var body: [UInt8]
        /// The server's clock, as its `Date` header shows it.
        package var date: String?

        package init(code: Int, body: [UInt8]) {
            self.code = code
            self.body = body
        }
    }

    package let target: Target
    package var timeout = TimeAmount.seconds(10)
    /// Takes the place of the context's own verification of the server.
    package var verify:
        (@Sendable ([NIOSSLCertificate], EventLoopPromise<NIOSSLVerificationResult>) -> Void)?
    var answerBytesMax = 64 * 1024 * 1024
    private let pool: ConnectionPool?

    /// - Parameter pool: keeps connections for later requests, which must be safe to send twice.
    package init(
        target: Target, timeout: TimeAmount = .seconds(10), answerBytesMax: Int = 64 * 1024 * 1024,
        pool: ConnectionPool? = nil
    ) {
        self.target = target
        self.timeout = timeout
        self.answerBytesMax = answerBytesMax
        self.pool = pool
    }

    package func request(
        _ method: HTTPMethod, _ path: String, headers: [(String, String)] = [],
        body: [UInt8] = []
    ) async throws -> Response {
        var head = Self.head(method, path, headers)
        if pool == nil { head.headers.replaceOrAdd(name: "connection", value: "close") }
        head.headers.replaceOrAdd(name: "content-length", value: String(body.count))
        let deadline: NIODeadline = .now() + timeout
        if let pool, let channel = pool.take(for: target) {
            do {
                return try await exchange(head, body, on: channel, by: deadline)
            } catch {
                // If the server is gone, each of the others would cost a request its whole time.
                pool.closeAll(to: target)
                // A server may close an idle connection just as a request is sent on it.
                guard error is ClosedBeforeResponse else { throw error }
            }
        }
        do {
            let channel: any Channel = try await connect(by: deadline) {
                try $0.addHTTPClient(ResponseCollector())
            }
            return try await exchange(head, body, on: channel, by: deadline)
        } catch let error as ClosedBeforeResponse {
            throw error.cause
        }
    }

    static func head(_ method: Method, _ path: String, _ headers: [(String, String)])
        -> HTTPRequestHead
    {
        var fields: HTTPHeaders = HTTPHeaders(headers)
        if !fields.contains(name: "host") { fields.add(name: "host", value: "podmesh") }
        return HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: fields)
    }

    /// Sends one request, and then closes the connection or gives it to the pool.
    private func exchange(
        _ head: HTTPRequestHead, _ body: [UInt8], on channel: any Channel, by deadline: NIODeadline
    ) async throws -> Response {
        let promise: EventLoopPromise<Collected> = channel.eventLoop.makePromise()
        let timer: Scheduled<Void> = channel.eventLoop.scheduleTask(deadline: deadline) {
            promise.fail(ChannelError.connectTimeout(timeout))
        }
        defer { timer.cancel() }
        channel.eventLoop.execute {
            guard let collector = try? channel.pipeline.syncOperations.handler(
                type: ResponseCollector.self)
            else { return promise.fail(ClosedBeforeResponse(cause: ChannelError.eof)) }
            collector.expect(promise, bytesMax: answerBytesMax)
            channel.send(head, body)
        }
        do {
            let (response, isKeepAlive): Collected = try await promise.futureResult.get()
            if let pool, isKeepAlive {
                pool.keep(channel, for: target)
            } else {
                channel.close(promise: nil)
            }
            return response
        } catch {
            channel.close(promise: nil)
            throw error
        }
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

    func connect(
        by deadline: NIODeadline, configure: @escaping @Sendable (any Channel) throws -> Void
    ) async throws -> any Channel {
        let bootstrap: ClientBootstrap = ClientBootstrap(timeout: deadline - .now()) { channel in
            if case .tls(_, _, let context, let serverName) = target {
                try channel.pipeline.syncOperations.addHandler(
                    verify.map {
                        try NIOSSLClientHandler(
                            context: context, serverHostname: serverName,
                            customVerificationCallback: $0)
                    } ?? NIOSSLClientHandler(context: context, serverHostname: serverName))
            }
            try configure(channel)
        }
        switch target {
        case .socket(let path):
            return try await bootstrap.connect(unixDomainSocketPath: path).get()
        case .tls(let host, let port, _, _), .plain(let host, let port):
            return try await bootstrap.connect(host: host, port: port).get()
        }
    }
}

extension ClientBootstrap {
    /// `configure` runs on the event loop of each channel, before it connects.
    package convenience init(
        on group: any EventLoopGroup = NIOSingletons.posixEventLoopGroup,
        timeout: TimeAmount = .seconds(10),
        configure: @escaping @Sendable (any Channel) throws -> Void
    ) {
        self.init(group: group)
        _ = connectTimeout(timeout).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture { try configure(channel) }
        }
    }
}

extension Channel {
    package func addTLSClient(_ context: NIOSSLContext, serverName: String? = nil) throws {
        try pipeline.syncOperations.addHandler(
            NIOSSLClientHandler(context: context, serverHostname: serverName))
    }

    package func addHTTPClient(_ receivers: any ChannelHandler...) throws {
        try pipeline.syncOperations.addHTTPClientHandlers()
        try pipeline.syncOperations.addHandlers(receivers)
    }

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

private typealias Collected = (response: HTTPClient.Response, isKeepAlive: Bool)

private struct ClosedBeforeResponse: Error {
    let cause: any Error
}

/// Collects the responses of a connection, one after the other.
private final class ResponseCollector: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    private var promise: EventLoopPromise<Collected>?
    private var bytesMax: Int = 0
    private var head: HTTPResponseHead?
    private var body: [UInt8] = []
    /// Why the connection is of no more use.
    private var failure: (any Error)?

    struct AnswerTooLarge: Error {}

    func expect(_ promise: EventLoopPromise<Collected>, bytesMax: Int) {
        self.promise = promise
        self.bytesMax = bytesMax
        if let failure { fail(failure) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            self.head = head
        case .body(let buffer):
            body.append(contentsOf: buffer.readableBytesView)
            if body.count > bytesMax { fail(AnswerTooLarge()) }
        case .end:
            guard let head = head.take() else { return }
            var response = HTTPClient.Response(code: Int(head.status.code), body: body)
            response.date = head.headers.first(name: "date")
            body = []
            promise.take()?.succeed((response, head.isKeepAlive))
        }
    }

    func channelInactive(context: ChannelHandlerContext) { fail(ChannelError.eof) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        fail(error)
        context.close(promise: nil)
    }

    private func fail(_ error: any Error) {
        failure = failure ?? error
        promise.take()?.fail(head == nil ? ClosedBeforeResponse(cause: error) : error)
    }
}

extension TLSConfiguration {
    /// For clients of servers that nobody vouches for, or nobody yet.
    package static var trustingAnybody: TLSConfiguration {
        var configuration = makeClientConfiguration()
        configuration.certificateVerification = .none
        return configuration
    }
}
