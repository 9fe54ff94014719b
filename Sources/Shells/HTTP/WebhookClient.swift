package import APIResources
import Base
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import NIOSSL
import OutboundHTTP

/// Calls webhooks, on connections that stay open for later calls.
package final class WebhookClient: Sendable {
    /// By the authorities that they trust, whose certificates take long to read.
    private let contexts = NIOLockedValueBox<[String: NIOSSLContext]>([:])
    private let pool: ConnectionPool = ConnectionPool()

    private static let contextsMax = 64
    private static let answerBytesMax = 4 * 1024 * 1024

    package init() {}

    package func answer(to call: WebhookCall) async -> WebhookAnswer {
        do {
            let isAddress = (try? SocketAddress(ipAddress: call.serverName, port: 0)) != nil
            let client = HTTPClient(
                target: .tls(
                    host: call.host, port: call.port, context: try context(for: call.authorities),
                    serverName: isAddress ? nil : call.serverName),
                timeout: .nanoseconds(call.timeout.nanoseconds),
                answerBytesMax: Self.answerBytesMax, pool: pool)
            let headers = [
                ("host", call.serverName), ("accept", "application/json"),
                ("content-type", "application/json"),
            ]
            let response = try await client.request(
                .POST, call.path, headers: headers, body: call.body)
            return .answered(code: response.code, body: response.body)
        } catch ChannelError.connectTimeout {
            // Clients know a webhook that is too slow by Go's words.
            return .failed("context deadline exceeded")
        } catch {
            return .failed(HTTPClient.reason(of: error))
        }
    }

    private func context(for authorities: String) throws -> NIOSSLContext {
        if let known = contexts.withLockedValue({ $0[authorities] }) { return known }
        var configuration = TLSConfiguration.makeClientConfiguration()
        if !authorities.isEmpty {
            configuration.trustRoots = .certificates(
                try NIOSSLCertificate.fromPEMBytes(Array(authorities.utf8)))
        }
        let context = try NIOSSLContext(configuration: configuration)
        contexts.withLockedValue { contexts in
            if contexts.count >= Self.contextsMax { contexts = [:] }
            contexts[authorities] = context
        }
        return context
    }
}
