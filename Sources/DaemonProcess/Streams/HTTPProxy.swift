import APIServer
import HTTP
import NIOCore
package import NIOHTTP1
import NIOPosix
import NIOSSL
import Objects
import OutboundHTTP
import PKI

/// Passes a client's request on to a server that speaks HTTP, such as a Pod, and its answer back,
/// no faster than the client reads it. A connection that the two want to upgrade is theirs.
struct HTTPProxy {
    let proxied: ProxyRequest
    let host: String
    let port: Int
    let isTLS: Bool
    /// Proves to servers that extend the API who passes the request on.
    let frontProxy: FrontProxy

    private static let connectTimeout = TimeAmount.seconds(30)

    func open(for client: DaemonShell.ClientExchange) {
        client.exchange.channel.eventLoop.execute { connect(for: client) }
    }

    private func connect(for client: DaemonShell.ClientExchange) {
        let (exchange, head) = (client.exchange, head(of: client.request))
        let isUpgrade = client.request.header("upgrade") != nil
        let handler = NIOLoopBound(
            ProxiedAnswerHandler(
                exchange: exchange, host: client.request.header("host") ?? "",
                target: "\(host):\(port)", prefix: proxied.prefix,
                isHead: client.request.head.method == .HEAD),
            eventLoop: exchange.channel.eventLoop)
        bootstrap(exchange, isUpgrade ? nil : handler).whenComplete { result in
            switch result {
            case .success(let upstream) where isUpgrade:
                let bytes = Self.bytes(of: head, client.request.body)
                exchange.splice(with: upstream, sending: bytes)
            case .success(let upstream):
                exchange.onClose { upstream.close(promise: nil) }
                upstream.send(head, client.request.body)
            case .failure(let error):
                handler.value.refuse(describing: error)
            }
        }
    }

    private func bootstrap(
        _ exchange: HTTPExchange, _ handler: NIOLoopBound<ProxiedAnswerHandler>?
    ) -> EventLoopFuture<any Channel> {
        return ClientBootstrap(group: exchange.channel.eventLoop)
            .connectTimeout(Self.connectTimeout)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if isTLS { try pipeline.addHandler(try securityHandler()) }
                    guard let handler else { return }
                    try pipeline.addHTTPClientHandlers()
                    try pipeline.addHandler(handler.value)
                }
            }
            .connect(host: host, port: port)
    }

    private func securityHandler() throws -> NIOSSLClientHandler {
        if let server = proxied.extensionServer?.server {
            return try NIOSSLClientHandler(
                context: try frontProxy.context(for: server), serverHostname: server.name)
        }
        // The servers behind are nobody's we could know; Kubernetes trusts all.
        return try NIOSSLClientHandler(
            context: try NIOSSLContext(configuration: .trustingAnybody), serverHostname: nil)
    }

    /// The request as the server gets it (`k8s.io/apimachinery/pkg/util/proxy`).
    private func head(of request: HTTPRequest) -> HTTPRequestHead {
        let (path, query) = APIFront.split(request.head.uri)
        let destination = proxied.path.isEmpty ? path : proxied.path
        var head = HTTPRequestHead(
            version: .http1_1, method: request.head.method,
            uri: query.isEmpty ? destination : "\(destination)?\(query)")
        head.headers = request.head.headers.forProxiedServer
        for header in proxied.extensionServer?.user.remoteHeaders ?? [] {
            head.headers.add(name: header.name, value: header.value)
        }
        let upgrade = request.header("upgrade")
        // The links of a compressed page could not be rewritten for the browser.
        if request.header("accept")?.contains("text/html") == true {
            head.headers.remove(name: "accept-encoding")
        }
        head.headers.add(name: "host", value: "\(host):\(port)")
        if !request.body.isEmpty || ![.GET, .HEAD].contains(request.head.method) {
            head.headers.add(name: "content-length", value: String(request.body.count))
        }
        head.headers.add(name: "connection", value: upgrade == nil ? "close" : "Upgrade")
        head.headers.replaceOrAdd(name: "x-forwarded-uri", value: path)
        head.headers.replaceOrAdd(
            name: "x-forwarded-host", value: request.header("host") ?? "podmesh")
        head.headers.replaceOrAdd(name: "x-forwarded-proto", value: "https")
        return head
    }

    static func bytes(of head: HTTPRequestHead, _ body: [UInt8]) -> [UInt8] {
        var text = "\(head.method.rawValue) \(head.uri) HTTP/1.1\r\n"
        for (name, value) in head.headers { text += "\(name): \(value)\r\n" }
        return Array(text.utf8) + Array("\r\n".utf8) + body
    }
}

extension HTTPHeaders {
    /// What belongs to one connection (RFC 9110 §7.6.1), or proves who the client is to us.
    private static let keptFromServers = [
        "host", "content-length", "connection", "proxy-connection", "keep-alive",
        "proxy-authenticate", "proxy-authorization", "te", "trailer", "transfer-encoding",
        "authorization", "impersonate-user", "impersonate-group", "impersonate-uid",
        ForwardedUser.nameHeader, ForwardedUser.groupHeader,
    ]

    /// Those of a client's request that a server behind the API gets to see. Only the API itself
    /// tells it who asks; some servers take an underscore for a dash.
    package var forProxiedServer: HTTPHeaders {
        let extra = map(\.name).filter {
            let name = String($0.lowercased().map { $0 == "_" ? "-" : $0 })
            return name.hasPrefix("impersonate-extra-") || name.hasPrefix("x-remote-")
        }
        var headers = self
        for name in Self.keptFromServers + extra { headers.remove(name: name) }
        return headers
    }
}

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

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): begin(head)
        case .body(let buffer):
            let bytes = Array(buffer.readableBytesView)
            exchange.write(page?.take(bytes) ?? bytes)
        case .end:
            if let rest = page?.finish() { exchange.write(rest) }
            if state == .streaming { exchange.endStream() }
            state = .done
            context.close(promise: nil)
        }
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
        return type.hasPrefix("text/html") && !head.headers.contains(name: "content-encoding")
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
