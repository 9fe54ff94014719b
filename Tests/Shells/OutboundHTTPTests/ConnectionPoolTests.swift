import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOPosix
import OutboundHTTP
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(1))) struct ConnectionPoolTests {
    /// Responds with the number of the connection, unless the path asks for something else.
    private final class Responder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        let number: Int
        var isReused = false

        init(number: Int) { self.number = number }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            defer { isReused = true }
            func send(_ rest: String) {
                context.writeAndFlush(
                    NIOAny(ByteBuffer(string: "HTTP/1.1 200 OK\r\n\(rest)")), promise: nil)
            }
            switch String(buffer: unwrapInboundIn(data)).split(separator: " ").dropFirst().first {
            case "/silence": break
            case "/drop": context.close(promise: nil)
            case "/drop-reused" where isReused: context.close(promise: nil)
            case "/cut":
                send("content-length: 2\r\n\r\n1")
                context.close(promise: nil)
            case "/last": send("connection: close\r\ncontent-length: 1\r\n\r\n\(number)")
            default: send("content-length: 1\r\n\r\n\(number)")
            }
        }
    }

    private final class Server {
        let folder: TestFolder
        let accepted = NIOLockedValueBox<[any Channel]>([])
        private let listener: any Channel

        init() async throws {
            folder = try TestFolder()
            listener = try await ServerBootstrap(group: NIOSingletons.posixEventLoopGroup)
                .childChannelInitializer { [accepted] channel in
                    let number = accepted.withLockedValue {
                        $0.append(channel)
                        return $0.count
                    }
                    return channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(Responder(number: number))
                    }
                }
                .bind(unixDomainSocketPath: "\(folder.path)/http.sock").get()
        }

        deinit { listener.close(promise: nil) }

        var connections: [any Channel] { accepted.withLockedValue { $0 } }

        func get(_ path: String, _ pool: ConnectionPool, within timeout: TimeAmount = .seconds(30))
            async -> String?
        {
            let client = HTTPClient(
                target: .socket("\(folder.path)/http.sock"), timeout: timeout, pool: pool)
            let response = try? await client.request(.GET, path)
            return response.map { String(decoding: $0.body, as: UTF8.self) }
        }
    }

    @Test(
        "a connection is reused as long as that is safe",
        arguments: [
            (["/", "/", "/"], ["1", "1", "1"]),
            (["/last", "/"], ["1", "2"]),
            (["/", "/drop-reused", "/"], ["1", "2", "2"]),
            // Only a request on a reused connection is sent again, and only without any response.
            (["/drop", "/"], [nil, "2"]),
            (["/", "/drop", "/"], ["1", nil, "3"]),
            (["/", "/cut", "/"], ["1", nil, "2"]),
        ] as [([String], [String?])])
    func reuse(paths: [String], expected: [String?]) async throws {
        let (server, pool) = (try await Server(), ConnectionPool())
        var responses: [String?] = []
        for path in paths { responses.append(await server.get(path, pool)) }
        #expect(responses == expected)
    }

    @Test func `a connection that the server closed while idle fails no request`() async throws {
        let (server, pool) = (try await Server(), ConnectionPool())
        #expect(await server.get("/", pool) == "1")
        try await server.connections.first?.close()
        #expect(await server.get("/", pool) == "2")
    }

    @Test func `a connection whose request timed out is not reused`() async throws {
        let (server, pool) = (try await Server(), ConnectionPool())
        #expect(await server.get("/", pool) == "1")
        #expect(await server.get("/silence", pool, within: .milliseconds(50)) == nil)
        #expect(await server.get("/", pool) == "2")
    }

    @Test func `an idle connection is closed`() async throws {
        let server = try await Server()
        #expect(await server.get("/", ConnectionPool(idleTimeout: .milliseconds(10))) == "1")
        try await server.connections.first?.closeFuture.get()
    }

    @Test func `a full pool closes its oldest connection`() async throws {
        let (old, new) = (try await Server(), try await Server())
        let pool = ConnectionPool(idleMax: 1, idleTimeout: .hours(1))
        #expect(await old.get("/", pool) == "1")
        #expect(await new.get("/", pool) == "1")
        #expect(await new.get("/", pool) == "1")
        #expect(await old.get("/", pool) == "2")
        try await old.connections.first?.closeFuture.get()
    }
}
