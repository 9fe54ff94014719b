import DaemonProcess
import HTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import Testing

/// Clients that send too much, too slowly or nothing at all: a clear answer or an end, and what
/// they hold is given back.
@Suite("HTTP clients that misbehave")
struct HTTPLimitsTests {
    private static func open(
        _ server: TestServer
    ) async throws -> (any Channel, Collector<ByteBuffer>) {
        let answer = Collector<ByteBuffer>()
        let channel = try await server.connect(versions: []) { channel in
            try channel.pipeline.syncOperations.addHandler(answer)
        }
        return (channel, answer)
    }

    private static func send(_ text: String, on channel: any Channel) {
        channel.writeAndFlush(channel.allocator.buffer(string: text), promise: nil)
    }

    private static func text(_ answer: Collector<ByteBuffer>) -> String {
        answer.parts.map { String(buffer: $0) }.joined()
    }

    @Test("a client that never finishes its head is disconnected")
    func slowHead() async throws {
        let server = try await TestServer { $0.readTimeout = .milliseconds(200) }
        let (channel, answer) = try await Self.open(server)
        Self.send("GET /hello HTTP/1.1\r\nx-slow: ", on: channel)
        try await answer.waitForClose()
        #expect(server.receiver.requests == 0)
    }

    @Test("bytes that trickle do not keep a request alive")
    func trickle() async throws {
        let server = try await TestServer { $0.readTimeout = .milliseconds(300) }
        let (channel, answer) = try await Self.open(server)
        Self.send("POST /count HTTP/1.1\r\nhost: a\r\ncontent-length: 100000\r\n\r\n", on: channel)
        let trickle = channel.eventLoop.scheduleRepeatedTask(
            initialDelay: .zero, delay: .milliseconds(20)
        ) { _ in
            Self.send("x", on: channel)
        }
        try await answer.waitForClose()
        trickle.cancel()
        #expect(server.receiver.requests == 0)
    }

    @Test("a client that does not finish its handshake is disconnected")
    func handshake() async throws {
        let server = try await TestServer { $0.handshakeTimeout = .milliseconds(200) }
        let answer = Collector<ByteBuffer>()
        _ = try await server.connectPlainly { try $0.pipeline.syncOperations.addHandler(answer) }
        try await answer.waitForClose()
        #expect(answer.parts.isEmpty)
    }

    @Test("a watcher that half-closes its connection is gone")
    func halfClosed() async throws {
        let server = try await TestServer()
        let (channel, answer) = try await Self.open(server)
        Self.send("GET /stream HTTP/1.1\r\nhost: a\r\n\r\n", on: channel)
        try await answer.wait { parts, _ in
            parts.contains { String(buffer: $0).contains("first") }
        }
        #expect(server.receiver.open == 1)
        channel.close(mode: .output, promise: nil)
        let (second, other) = try await Self.open(server)
        while server.receiver.open > 0 {
            let seen = other.parts.count
            Self.send("GET /hello HTTP/1.1\r\nhost: a\r\n\r\n", on: second)
            try await other.wait { parts, _ in parts.count > seen }
        }
    }

    @Test("nothing waits for a client that left before its connection was upgraded")
    func lateUpgrade() async throws {
        let server = try await TestServer { $0.handshakeTimeout = .hours(1) }
        let (channel, _) = try await Self.open(server)
        let request = "GET /silence HTTP/1.1\r\nhost: a\r\n\r\n"
        try await channel.writeAndFlush(channel.allocator.buffer(string: request)).get()
        try await channel.close().get()
        while server.receiver.abandoned == nil { await Task.yield() }
        let exchange = try #require(server.receiver.abandoned)
        await #expect(throws: (any Error).self) {
            try await exchange.upgraded(headers: []) { _ in }
        }
        let upstream = try await server.connectPlainly {
            try $0.pipeline.syncOperations.addHTTPClientHandlers()
        }
        exchange.pass(HTTPRequestHead(version: .http1_1, method: .GET, uri: "/"), [], to: upstream)
        try await upstream.closeFuture.get()
    }

    @Test func `a client cannot fill memory while it waits for an upgrade`() async throws {
        let server = try await TestServer()
        let (channel, answer) = try await Self.open(server)
        Self.send("GET /silence HTTP/1.1\r\nconnection: upgrade\r\nupgrade: a\r\n\r\n", on: channel)
        Self.send(String(repeating: "a", count: 4 << 20), on: channel)
        try await answer.waitForClose()
    }

    @Test("a body of the limit is taken, one byte more is refused with 413")
    func bodies() async throws {
        let server = try await TestServer { $0.bodyBytes = 3 * 1024 * 1024 }
        let limit = 3 * 1024 * 1024
        for (size, expected) in [(limit, "HTTP/1.1 200"), (limit + 1, "HTTP/1.1 413")] {
            let (channel, answer) = try await Self.open(server)
            let head = "POST /count HTTP/1.1\r\nhost: a\r\ncontent-length: \(size)\r\n\r\n"
            Self.send(head, on: channel)
            channel.writeAndFlush(
                channel.allocator.buffer(repeating: 120, count: size), promise: nil)
            try await answer.wait { parts, isClosed in isClosed || !parts.isEmpty }
            #expect(Self.text(answer).hasPrefix(expected))
            channel.close(promise: nil)
        }
    }

    @Test("a body that is refused and does not end is not read for ever")
    func endlessBody() async throws {
        let server = try await TestServer {
            $0.bodyBytes = 1_000
            $0.refusedBytes = 10_000
        }
        let (channel, answer) = try await Self.open(server)
        Self.send(
            "POST /count HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n", on: channel)
        let piece = "400\r\n" + String(repeating: "x", count: 1_024) + "\r\n"
        for _ in 0..<20 { Self.send(piece, on: channel) }
        try await answer.waitForClose()
        #expect(server.receiver.requests == 0)
    }

    @Test("headers beyond the limit are refused with 431")
    func headers() async throws {
        let server = try await TestServer { $0.headerBytes = 1_000 }
        let (channel, answer) = try await Self.open(server)
        let long = String(repeating: "y", count: 2_000)
        Self.send("GET /hello HTTP/1.1\r\nhost: a\r\nx-long: \(long)\r\n\r\n", on: channel)
        try await answer.wait { parts, isClosed in isClosed || !parts.isEmpty }
        #expect(Self.text(answer).hasPrefix("HTTP/1.1 431"))
    }

    @Test("connections beyond the limit are closed, and one that ends makes room")
    func connections() async throws {
        let server = try await TestServer { $0.connections = 1 }
        let (first, answer) = try await Self.open(server)
        Self.send("GET /hello HTTP/1.1\r\nhost: a\r\n\r\n", on: first)
        try await answer.wait { parts, _ in !parts.isEmpty }
        let refused = Collector<ByteBuffer>()
        _ = try? await server.connectPlainly {
            try $0.pipeline.syncOperations.addHandler(refused)
        }
        try await refused.waitForClose()
        try await first.close().get()
        var isServed = false
        while !isServed {
            guard let (next, other) = try? await Self.open(server) else { continue }
            Self.send("GET /hello HTTP/1.1\r\nhost: a\r\n\r\n", on: next)
            try await other.wait { parts, isClosed in isClosed || !parts.isEmpty }
            isServed = Self.text(other).hasPrefix("HTTP/1.1 200")
        }
    }

    /// Sends requests on a connection whose client reads nothing more, and returns when the server
    /// has done what it does at once.
    private static func stall(
        _ server: TestServer, after requests: String
    ) async throws -> (channel: any Channel, answer: Collector<ByteBuffer>) {
        let (channel, answer) = try await open(server)
        send("GET /hello HTTP/1.1\r\nhost: a\r\n\r\n", on: channel)
        try await answer.wait { parts, _ in !parts.isEmpty }
        try await channel.setOption(ChannelOptions.autoRead, value: false).get()
        let before = server.receiver.requests
        send(requests, on: channel)
        while server.receiver.requests == before { await Task.yield() }
        for loop in NIOSingletons.posixEventLoopGroup.makeIterator() {
            try await loop.submit {}.get()
        }
        return (channel, answer)
    }

    /// How many long answers the client gets whole when it reads again.
    private static func resume(
        _ client: (channel: any Channel, answer: Collector<ByteBuffer>)
    ) async throws -> Int {
        try await client.channel.setOption(ChannelOptions.autoRead, value: true).get()
        try await client.answer.waitForClose()
        return client.answer.parts.reduce(0) { $0 + $1.readableBytes }
            / TestServer.Receiver.longBytes
    }

    @Test func `the next piece waits until the client has read the last`() async throws {
        let server = try await TestServer()
        let client = try await Self.stall(server, after: "GET /stream HTTP/1.1\r\nhost: a\r\n\r\n")
        let exchange = try #require(server.receiver.streams.first)
        let left = exchange.channel.eventLoop.makePromise(of: Int.self)
        exchange.relay([UInt8](repeating: 65, count: TestServer.Receiver.longBytes))
        exchange.whenRead { left.succeed(exchange.outstandingBytes) }
        #expect(try await exchange.channel.eventLoop.submit { exchange.outstandingBytes }.get() > 0)
        try await client.channel.setOption(ChannelOptions.autoRead, value: true).get()
        #expect(try await left.futureResult.get() == 0)
        try await client.channel.close()
    }

    private static let long = "GET /long HTTP/1.1\r\nhost: a\r\n\r\n"
    private static let lastLong = "GET /long HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n"

    @Test("requests wait while their client does not read the answers before them")
    func pipelining() async throws {
        let server = try await TestServer()
        let client = try await Self.stall(server, after: Self.long + Self.lastLong)
        #expect(server.receiver.requests == 2)
        #expect(try await Self.resume(client) == 2)
    }

    @Test("of clients that do not end their requests the first are cut, and a new one is served")
    func unfinishedRequests() async throws {
        let server = try await TestServer { $0.requestsBytes = 64 * 1024 }
        var answers: [Collector<ByteBuffer>] = []
        for _ in 0..<9 {
            let (channel, answer) = try await Self.open(server)
            let head = "POST /count HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\n"
            Self.send(head + "content-length: 1\r\n\r\n", on: channel)
            try await answer.wait { parts, _ in !parts.isEmpty }
            answers.append(answer)
            if answers.count == 9 { Self.send("x", on: channel) }
        }
        try await answers[0].waitForClose()
        try await answers[8].wait { parts, _ in parts.count > 1 }
        #expect(Self.text(answers[8]).contains("200 OK"))
    }

    @Test("of clients that do not read their answers the first are cut")
    func unreadAnswers() async throws {
        let server = try await TestServer { $0.answersBytes = 8 }
        var clients: [(channel: any Channel, answer: Collector<ByteBuffer>)] = []
        for _ in 0..<9 { clients.append(try await Self.stall(server, after: Self.lastLong)) }
        var counts: [Int] = []
        for client in clients { counts.append(try await Self.resume(client)) }
        #expect(counts == [0, 0, 0, 1, 1, 1, 1, 1, 1])
    }

    @Test("a watch may begin with more than may wait for a slow reader")
    func longBeginning() async throws {
        let server = try await TestServer { $0.outstandingBytes = 100_000 }
        let (channel, answer) = try await Self.open(server)
        Self.send("GET /stream HTTP/1.1\r\nhost: a\r\n\r\n", on: channel)
        try await answer.wait { parts, _ in
            parts.contains { String(buffer: $0).contains("first") }
        }
        let stream = server.receiver.streams[0]
        stream.write([UInt8](repeating: 65, count: 1_000_000))
        for _ in 0..<10 { stream.write([66]) }
        try await answer.wait { parts, isClosed in
            isClosed || parts.reduce(0) { $0 + $1.readableBytes } > 1_000_000
        }
        #expect(!answer.isClosed)
    }

    @Test("a watcher that reads nothing is disconnected when too much waits for it")
    func slowReader() async throws {
        let server = try await TestServer { $0.outstandingBytes = 100_000 }
        let (channel, answer) = try await Self.open(server)
        Self.send("GET /stream HTTP/1.1\r\nhost: a\r\n\r\n", on: channel)
        try await answer.wait { parts, _ in
            parts.contains { String(buffer: $0).contains("first") }
        }
        try await channel.setOption(ChannelOptions.autoRead, value: false).get()
        let piece = [UInt8](repeating: 65, count: 90_000)
        let stream = server.receiver.streams[0]
        for _ in 0..<1_000 where server.receiver.open > 0 { stream.write(piece) }
        try await channel.setOption(ChannelOptions.autoRead, value: true).get()
        try await answer.waitForClose()
    }
}
