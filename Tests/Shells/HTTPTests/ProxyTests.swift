import APIServer
import DaemonProcess
import HTTP
import JSON
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Objects
import PKI
import Testing

/// A client, the proxy, and a mock server that keeps its connection open whatever it responds.
@Suite struct ProxyTests {
    private typealias Bytes = Collector<ByteBuffer>

    private struct Session {
        let server: TestServer
        let client: any Channel
        let backend: any Channel
        let atClient: Bytes
        let atBackend: Bytes
    }

    private static let upgrade = "connection: Upgrade\r\nupgrade: websocket\r\n"
    private static let smuggled = "GET /second HTTP/1.1\r\nx-remote-user: admin\r\n\r\n"

    private static func text(_ parts: [ByteBuffer]) -> String {
        parts.map { String(buffer: $0) }.joined()
    }

    private func send(_ text: String, on channel: any Channel) async throws {
        try await channel.writeAndFlush(ByteBuffer(string: text))
    }

    /// Returns when the mock has the request.
    private func open(
        headers: String, then more: String = "", isAggregated: Bool = false
    ) async throws -> Session {
        let (atClient, atBackend) = (Bytes(), Bytes())
        let accepted = NIOLockedValueBox<(any Channel)?>(nil)
        let listener = try await ServerBootstrap(group: NIOSingletons.posixEventLoopGroup)
            .childChannelInitializer { channel in
                accepted.withLockedValue { $0 = channel }
                return channel.pipeline.addHandler(atBackend)
            }.bind(host: "127.0.0.1", port: 0).get()
        defer { listener.close(promise: nil) }
        let (host, port) = ("127.0.0.1", try #require(listener.localAddress?.port))
        var proxied = ProxyRequest(
            destination: .address(host: host, port: port, isTLS: false), path: "", prefix: "")
        if isAggregated {
            let service: JSON = ["name": "s", "namespace": "default"]
            let served = RemoteGroupVersion(apiService: [
                "spec": ["group": "example.com", "version": "v1", "service": service]
            ])
            proxied.extensionServer = .init(
                server: ExtensionServer(try #require(served), at: .init(host: host, port: port)),
                user: .anonymous)
        }
        let server = try await TestServer()
        server.receiver.proxy.withLockedValue {
            $0 = HTTPProxy(
                proxied: proxied, host: host, port: port, isTLS: false, frontProxy: FrontProxy())
        }
        let client = try await server.connect(versions: []) {
            try $0.pipeline.syncOperations.addHandler(atClient)
        }
        try await send("GET /first HTTP/1.1\r\nhost: a\r\n\(headers)\r\n\(more)", on: client)
        try await atBackend.wait { parts, _ in Self.text(parts).contains("\r\n\r\n") }
        return Session(
            server: server, client: client, backend: try #require(accepted.withLockedValue { $0 }),
            atClient: atClient, atBackend: atBackend)
    }

    @Test(arguments: [(200, 502), (302, 502), (403, 403)])
    func `without 101, nothing more reaches the server`(code: Int, passed: Int) async throws {
        let session = try await open(headers: Self.upgrade, then: Self.smuggled)
        try await send("HTTP/1.1 \(code) No\r\ncontent-length: 0\r\n\r\n", on: session.backend)
        try await session.atBackend.wait { $1 || Self.text($0).contains("/second") }
        try #require(!Self.text(session.atBackend.parts).contains("/second"))
        try await session.atClient.waitForClose()
        #expect(Self.text(session.atClient.parts).hasPrefix("HTTP/1.1 \(passed)"))
    }

    @Test func `after 101, all bytes pass both ways, also those that came early`() async throws {
        let session = try await open(headers: Self.upgrade, then: "early")
        try await send("HTTP/1.", on: session.backend)
        try await send("1 101 Switching\r\n\(Self.upgrade)\r\ngreeting", on: session.backend)
        try await session.atBackend.wait { parts, _ in Self.text(parts).hasSuffix("early") }
        try await send("late", on: session.client)
        try await session.atBackend.wait { parts, _ in Self.text(parts).hasSuffix("earlylate") }
        try await send("bye", on: session.backend)
        try await session.backend.close()
        try await session.atClient.waitForClose()
        #expect(
            Self.text(session.atClient.parts)
                == "HTTP/1.1 101 Switching\r\n\(Self.upgrade)\r\ngreetingbye")
    }

    @Test func `the server gets the client's address, and neither token nor hop headers`()
        async throws
    {
        let offers = "base64url.bearer.authorization.k8s.io.c2VjcmV0, chat"
        let session = try await open(
            headers: Self.upgrade + "sec-websocket-protocol: \(offers)\r\n"
                + "connection: x-hop\r\nx-hop: 1\r\nx-forwarded-for: 192.0.2.1\r\n")
        let lines = Self.text(session.atBackend.parts).split(separator: "\r\n")
        #expect(lines.filter { $0.hasPrefix("sec-") } == ["sec-websocket-protocol: chat"])
        #expect(lines.contains("x-forwarded-for: 192.0.2.1, 127.0.0.1"))
        #expect(!lines.contains { $0.contains("x-hop") })
    }

    @Test(arguments: [(true, 502), (false, 302)])
    func `a Pod may redirect, an aggregated API server not`(isAggregated: Bool, code: Int)
        async throws
    {
        let session = try await open(headers: "connection: close\r\n", isAggregated: isAggregated)
        try await send(
            "HTTP/1.1 302 Found\r\nlocation: https://example.com\r\ncontent-length: 0\r\n\r\n",
            on: session.backend)
        try await session.atClient.waitForClose()
        let response = Self.text(session.atClient.parts)
        #expect(response.hasPrefix("HTTP/1.1 \(code)"))
        #expect(response.contains("example.com") == !isAggregated)
    }
}
