import Base
package import HTTP
import HostSystem
package import Logging
import NIOConcurrencyHelpers
package import NIOCore
import NIOHTTP1
import Services

/// Tells load balancers and monitors how the machine's proxy is and which Services have endpoints
/// here, at the ports and in the words of kube-proxy.
///
/// All but the answers happens on the queue of ``MachineNetwork``.
package final class ProxyHealthServer: Sendable {
    private struct Answer {
        var code = 200
        var type = "application/json"
        var headers: [(String, String)] = []
        var body: String

        static let notFound = Answer(
            code: 404, type: "text/plain; charset=utf-8", body: "404 page not found\n")
    }

    private let group: any EventLoopGroup
    private let trust: MachineTrust
    private let logger: Logger
    private let state = NIOLockedValueBox(State())

    private struct State {
        /// When the kernel last took rules.
        var lastUpdated = WallTime.now
        var checks: [Int: HealthCheck] = [:]
        var listeners: [Int: any Channel] = [:]
    }

    private static let healthPort = 10_256
    private static let statusPort = 10_249

    package init(group: any EventLoopGroup, trust: MachineTrust, logger: Logger) {
        self.group = group
        self.trust = trust
        self.logger = logger
    }

    /// Opens the ports that every machine has.
    func start() {
        _ = listen(Self.healthPort) { [state] path in
            guard path == "/healthz" || path == "/livez" else { return nil }
            let lastUpdated = state.withLockedValue { $0.lastUpdated }.rfc3339Nano
            let times =
                #""lastUpdated":"\#(lastUpdated)","currentTime":"\#(WallTime.now.rfc3339Nano)""#
            return Answer(body: "{\(times),\"healthy\":true}")
        }
        _ = listen(Self.statusPort, address: "127.0.0.1") { path in
            guard path == "/proxyMode" else { return nil }
            return Answer(type: "text/plain; charset=utf-8", body: "nftables")
        }
    }

    /// The kernel took rules: opens and closes the Services' ports as they want it now.
    func update(_ checks: [HealthCheck]) {
        let wanted = Dictionary(checks.map { (Int($0.port), $0) }) { first, _ in first }
        let listeners = state.withLockedValue { state in
            state.lastUpdated = .now
            state.checks = wanted
            return state.listeners
        }
        for (port, listener) in listeners where wanted[port] == nil {
            try? listener.close().wait()
            state.withLockedValue { $0.listeners[port] = nil }
        }
        for port in wanted.keys where listeners[port] == nil {
            let listener = listen(port) { [state] _ in
                let check = state.withLockedValue { $0.checks[port] }
                return check.map { Answer(code: $0.code, headers: $0.headers, body: $0.document) }
            }
            state.withLockedValue { $0.listeners[port] = listener }
        }
    }

    /// Nil when somebody else has the port; the next rules try it again.
    private func listen(
        _ port: Int, address: String = "0.0.0.0",
        answer: @escaping @Sendable (_ path: String) -> Answer?
    ) -> (any Channel)? {
        var limits = HTTPLimits()
        limits.connections = 64
        limits.bodyBytes = 0
        let server = HTTPServer(
            group: group, receiver: Receiver(answer: answer), trust: trust, limits: limits)
        do {
            return try server.listenPlainly(address: address, port: port).wait()
        } catch {
            logger.warning(
                "cannot listen on a health check port",
                metadata: ["port": "\(port)", "error": "\(error)"])
            return nil
        }
    }

    private struct Receiver: HTTPRequestReceiver {
        let answer: @Sendable (_ path: String) -> Answer?

        func receive(_ request: HTTPRequest, _ exchange: HTTPExchange) {
            let path = String(request.head.uri.prefix(beforeByte: "?"))
            let answer = self.answer(path) ?? .notFound
            let headers = [("Content-Type", answer.type), ("X-Content-Type-Options", "nosniff")]
            exchange.respond(
                code: answer.code, headers: headers + answer.headers,
                body: Array(answer.body.utf8))
        }
    }
}
