import APIResources
import Base
import HTTP
import Testing

/// How webhooks are asked.
@Suite struct WebhookClientTests {
    /// Not the one in the server's certificate, which would prove as much as a name.
    private static let address = "127.0.0.2"

    private func answer(
        of server: TestServer, _ path: String, as name: String = "kubernetes.default.svc",
        trusting authorities: String? = nil
    ) async -> WebhookAnswer {
        await WebhookClient().answer(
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

    @Test func `a webhook that is silent has not answered in time`() async throws {
        let server = try await TestServer(at: Self.address)
        #expect(
            await answer(of: server, "/silence") == .failed("context deadline exceeded"))
    }
}
