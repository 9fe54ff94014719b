import APIResources
import Base
import HTTP
import Testing

/// How webhooks are asked.
@Suite struct WebhookClientTests {
    /// Not the one in the server's certificate, which would prove as much as a name.
    private static let address = "127.0.0.2"
    private let client = WebhookClient()

    private func answer(
        of server: TestServer, _ path: String, as name: String = "kubernetes.default.svc",
        trusting authorities: String? = nil
    ) async -> WebhookAnswer {
        await client.answer(
            to: WebhookCall(
                uid: "u-1", host: Self.address, port: server.port, serverName: name,
                authorities: authorities ?? server.authorities, path: path, timeout: .seconds(1),
                body: Array("{}".utf8)))
    }

    @Test func `a webhook proves to be the one that is meant`() async throws {
        let server = try await TestServer(at: Self.address)
        #expect(
            await answer(of: server, "/count") == .answered(code: 200, body: Array("2".utf8)))
        for answer in [
            await answer(of: server, "/count", as: "hook.shop.svc"),
            await answer(of: server, "/count", trusting: ""),
        ] {
            guard case .failed = answer else {
                Issue.record("believed without a proof: \(answer)")
                continue
            }
        }
    }

    @Test func `calls share a connection unless the endpoint or the CA bundle differs`()
        async throws
    {
        let server = try await TestServer(at: Self.address)
        let first = await answer(of: server, "/port")
        guard case .answered = first else {
            Issue.record("\(first)")
            return
        }
        #expect(await answer(of: server, "/port") == first)
        let other = try await TestServer(at: Self.address)
        let both = server.authorities + other.authorities
        #expect(await answer(of: server, "/port", trusting: both) != first)
        _ = await answer(of: other, "/port", trusting: both)
        #expect((server.receiver.requests, other.receiver.requests) == (3, 1))
        server.sayGoodbye()
        #expect(
            await answer(of: server, "/hello") == .answered(code: 200, body: Array("hello".utf8)))
    }

    @Test func `a webhook that is silent has not answered in time`() async throws {
        let server = try await TestServer(at: Self.address)
        #expect(
            await answer(of: server, "/silence") == .failed("context deadline exceeded"))
    }
}
