import APIServer
import Base
import HTTP
import NIOCore
import NIOHTTP1
import NIOPosix
import Objects
import OutboundHTTP

/// Hands a proxied server's answer to the client's exchange. Confined to the event loop of both.
final class ProxiedAnswerHandler: ChannelDuplexHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = HTTPClientRequestPart

    private let exchange: HTTPExchange
    private let target: String
    /// Nil where another machine's answer passes, whose links are right.
    private let links: ProxiedLinks?
    private let isHead: Bool
    private var state = State.waiting
    /// The answer's body, if it is a page with links.
    private var page: ProxiedPage?
    private var isPaused = false
    /// The client would follow a redirect of an aggregated API server with its credentials.
    var mayRedirect = true
    /// Whether a success other than 101 is an error, as in Kubernetes' proxy.
    var mustUpgrade = false

    private enum State { case waiting, streaming, done }

    /// The server is not read while so much waits for the client.
    private static let bytesWaiting = 1024 * 1024
    private static let pause = TimeAmount.milliseconds(5)

    init(exchange: HTTPExchange, host: String, target: String, prefix: String, isHead: Bool) {
        self.exchange = exchange
        self.target = target
        links = prefix.isEmpty ? nil : ProxiedLinks(prefix: prefix, authorities: [target, host])
        self.isHead = isHead
    }

    /// Adds the handlers for the response to this request.
    func add(to upstream: any Channel, for request: HTTPRequestHead) throws {
        upstream.keepAlive()
        let pipeline = upstream.pipeline.syncOperations
        if request.headers.contains(name: "upgrade"), !exchange.isStream {
            try pipeline.addHandler(UpgradeGate(exchange) { self.state = .done })
        }
        try upstream.addHTTPClient(self)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard state != .done else { return }
        switch unwrapInboundIn(data) {
        case .head(let head):
            guard let rejection = rejection(of: head) else { return begin(head) }
            exchange.respond(
                code: rejection.code, headers: [("content-type", "text/plain; charset=utf-8")],
                body: Array(rejection.text.utf8))
            state = .done
            context.close(promise: nil)
        case .body(let buffer):
            let bytes = Array(buffer.readableBytesView)
            exchange.relay(page?.take(bytes) ?? bytes)
        case .end:
            if let rest = page?.finish() { exchange.relay(rest) }
            if state == .streaming { exchange.endStream() }
            state = .done
            context.close(promise: nil)
        }
    }

    private func rejection(of head: HTTPResponseHead) -> (code: Int, text: String)? {
        let code = head.status.code
        if code == 101 || mustUpgrade && code < 400 {
            return (502, "invalid upgrade response: status code \(code)")
        }
        guard !mayRedirect, (300..<400).contains(code), head.headers.contains(name: "location")
        else { return nil }
        return (502, "the backend attempted to redirect this request, which is not permitted")
    }

    private func begin(_ head: HTTPResponseHead) {
        guard head.status.code >= 200 else { return }
        let hasNoBody = isHead || head.status.code == 204 || head.status.code == 304
        if let links, !hasNoBody, Self.isPage(head) { page = ProxiedPage(links: links) }
        var headers: [(String, String)] = []
        for (name, value) in head.headers {
            switch name.lowercased() {
            case "connection", "keep-alive", "transfer-encoding", "te", "trailer", "upgrade",
                "proxy-authenticate":
                continue
            // Which sites may read what comes from the API's address is not for a Pod to say.
            case "access-control-allow-credentials", "access-control-allow-headers",
                "access-control-allow-methods", "access-control-allow-origin":
                continue
            case "content-length" where page != nil: continue
            case "location": headers.append((name, links?.rewritten(value) ?? value))
            default: headers.append((name, value))
            }
        }
        exchange.beginStream(
            code: Int(head.status.code), headers: headers, hasBody: !hasNoBody)
        state = .streaming
    }

    private static func isPage(_ head: HTTPResponseHead) -> Bool {
        let type = head.headers.first(name: "content-type")?.lowercased() ?? ""
        return type.hasBytePrefix("text/html") && !head.headers.contains(name: "content-encoding")
    }

    func read(context: ChannelHandlerContext) {
        guard exchange.outstandingBytes > Self.bytesWaiting else {
            context.read()
            return
        }
        guard !isPaused else { return }
        isPaused = true
        let loop = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        context.eventLoop.scheduleTask(in: Self.pause) {
            let (handler, context) = loop.value
            handler.isPaused = false
            handler.read(context: context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        refuse(describing: nil)
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        refuse(describing: error)
        context.close(promise: nil)
    }

    /// There will be no answer, or not the rest of it.
    func refuse(describing error: (any Error)?) {
        switch state {
        case .waiting:
            exchange.refuse(
                StatusError(
                    .serviceUnavailable,
                    "error trying to reach service: "
                        + (error.map { Self.text(of: $0, target) } ?? "EOF")))
        case .streaming: exchange.channel.close(promise: nil)
        case .done: break
        }
        state = .done
    }

    /// In the words of Go's dialer, which clients know.
    private static func text(of error: any Error, _ target: String) -> String {
        if let error = error as? NIOConnectionError, let first = error.connectionErrors.first {
            return text(of: first.error, target)
        }
        if let error = error as? IOError { return "dial tcp \(target): \(error.goText)" }
        if case .connectTimeout? = error as? ChannelError {
            return "dial tcp \(target): i/o timeout"
        }
        return "\(error)"
    }
}
