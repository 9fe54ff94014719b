import HTTP
import JSON
import NIOConcurrencyHelpers
import NIOCore
import NIOHTTP1
import Objects
import OutboundHTTP
import UserClient

/// Responds to the browser.
final class PageReceiver: HTTPRequestReceiver {
    /// Of the inline script in `index.html`.
    private static let scriptHash: String = "sha256-klwgoXbCuEP7eir7diqG43suH/WaFQfmrACBCfLIxwg="
    private static let securityHeaders: [(String, String)] = [
        (
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self' '\(scriptHash)'; style-src 'self'; "
                + "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
                + "frame-ancestors 'none'; require-trusted-types-for 'script'"
        ),
        ("Cache-Control", "no-store"), ("Cross-Origin-Opener-Policy", "same-origin"),
        ("Cross-Origin-Resource-Policy", "same-origin"), ("X-Content-Type-Options", "nosniff"),
    ]
    /// One of a browser's six connections stays free, or its requests would wait without a word.
    private static let feedsMax: Int = 5

    private let client: APIClient
    private let clusterSources: [String: any Source]
    private let announce: @Sendable (_ url: String) -> Void
    private let sessions: NIOLockedValueBox<Sessions> = NIOLockedValueBox(Sessions())
    private let feedCount: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

    init(
        client: APIClient, clusterSources: [String: any Source],
        announce: @escaping @Sendable (_ url: String) -> Void
    ) {
        self.client = client
        self.clusterSources = clusterSources
        self.announce = announce
    }

    /// The secret is in the fragment, which a browser sends to no server.
    func announceURL(port: Int) {
        announce("http://127.0.0.1:\(port)/#secret=\(sessions.withLockedValue { $0.secret })")
    }

    func receive(_ request: HTTPRequest, _ exchange: HTTPExchange) {
        exchange.announce(Self.securityHeaders)
        do throws(StatusError) {
            try respond(to: request, exchange)
        } catch {
            exchange.refuse(error)
        }
    }

    private func respond(to request: HTTPRequest, _ exchange: HTTPExchange) throws(StatusError) {
        let port: Int = exchange.channel.localAddress?.port ?? 0
        let bearer: String = String(
            (request.header("authorization") ?? "").trimmingPrefix("Bearer "))
        switch try Route(request.head, port: port) {
        case .file(let name):
            guard let file = PageFile(named: name) else {
                throw StatusError(.notFound, "the dashboard has no such file")
            }
            exchange.respond(
                code: 200, headers: [("content-type", file.contentType)], body: file.bytes)
        case .session:
            guard let token = sessions.withLockedValue({ $0.open(with: bearer) }) else {
                throw StatusError(.unauthorized, "this URL is wrong or was used already")
            }
            announceURL(port: port)
            Self.send(JSON.object(["token": .string(token)]).bytes, exchange)
        case _ where !sessions.withLockedValue({ $0.isOpen(bearer) }):
            throw StatusError(.unauthorized, "this browser has no session")
        case .clusterFeed: try beginFeed(clusterSources, exchange)
        case .podFeed(let namespace, let name, let uid, let container):
            let events: WatchSource = WatchSource(
                "events", selector: "involvedObject.uid%3D\(uid)", namespace: namespace)
            let log: LogSource = LogSource(namespace: namespace, pod: name, container: container)
            var sources: [String: any Source] = ["events": events, "log": log]
            sources["link"] = clusterSources["link"]
            try beginFeed(sources, exchange)
        case .dns(let node, let type, let name):
            Task { await lookUp("/api/v1/nodes/\(node)/proxy/stats/dns/\(type)/\(name)", exchange) }
        case .failover(let node):
            Task { await lookUp("/podmesh/v1/failover?node=\(node)", exchange) }
        }
    }

    private func beginFeed(
        _ sources: [String: any Source], _ exchange: HTTPExchange
    ) throws(StatusError) {
        let isAdmitted: Bool = feedCount.withLockedValue { count in
            guard count < Self.feedsMax else { return false }
            count += 1
            return true
        }
        guard isAdmitted else {
            throw StatusError(.tooManyRequests, "too many dashboard tabs are open; close one")
        }
        let task: Task<Void, Never> = Task {
            await Feed(exchange: exchange).run(sources, from: client)
        }
        exchange.onClose { [feedCount] in
            task.cancel()
            feedCount.withLockedValue { $0 -= 1 }
        }
    }

    /// Responds with the node's result, or with the `error` that the API gave in its place.
    private func lookUp(_ path: String, _ exchange: HTTPExchange) async {
        let (code, message): (Int, String)
        do {
            let response: HTTPClient.Response = try await client.get(path)
            guard response.code != 200 else { return Self.send(response.body, exchange) }
            code = response.code
            message = Rejection(code: code, body: response.body).message
        } catch {
            (code, message) = (0, HTTPClient.reason(of: error))
        }
        let result: JSON = ["error": ["code": .integer(Int64(code)), "message": .string(message)]]
        Self.send(result.bytes, exchange)
    }

    private static func send(_ json: [UInt8], _ exchange: HTTPExchange) {
        exchange.respond(code: 200, headers: [("content-type", "application/json")], body: json)
    }
}
