package import APIServer
import Base
package import HTTP
import NIOCore
package import NIOHTTP1
import NIOPosix
import NIOSSL
import Objects
import OutboundHTTP
package import PKI

/// Passes a client's request on to a server that speaks HTTP, such as a Pod, and its answer back,
/// no faster than the client reads it. Once the server agrees to an upgrade, bytes pass freely.
package struct HTTPProxy: Sendable {
    let proxied: ProxyRequest
    let host: String
    let port: Int
    let isTLS: Bool
    /// Proves to servers that extend the API who passes the request on.
    let frontProxy: FrontProxy

    private static let connectTimeout = TimeAmount.seconds(30)

    package init(
        proxied: ProxyRequest, host: String, port: Int, isTLS: Bool, frontProxy: FrontProxy
    ) {
        self.proxied = proxied
        self.host = host
        self.port = port
        self.isTLS = isTLS
        self.frontProxy = frontProxy
    }

    package func open(_ request: HTTPRequest, _ exchange: HTTPExchange) {
        exchange.channel.eventLoop.execute { connect(request, exchange) }
    }

    private func connect(_ request: HTTPRequest, _ exchange: HTTPExchange) {
        let head = head(of: request, from: exchange)
        let handler = NIOLoopBound(
            ProxiedAnswerHandler(
                exchange: exchange, host: request.header("host") ?? "",
                target: "\(host):\(port)", prefix: proxied.prefix,
                isHead: request.head.method == .HEAD),
            eventLoop: exchange.channel.eventLoop)
        handler.value.mayRedirect = proxied.extensionServer == nil
        handler.value.mustUpgrade = head.headers.contains(name: "upgrade")
        ClientBootstrap(on: exchange.channel.eventLoop, timeout: Self.connectTimeout) { channel in
            if isTLS, let server = proxied.extensionServer?.server {
                try channel.addTLSClient(frontProxy.context(for: server), serverName: server.name)
            } else if isTLS {
                // The servers behind are nobody's we could know; Kubernetes trusts all.
                try channel.addTLSClient(NIOSSLContext(configuration: .trustingAnybody))
            }
            try handler.value.add(to: channel, for: head)
        }.connect(host: host, port: port).whenComplete { result in
            switch result {
            case .success(let upstream): exchange.pass(head, request.body, to: upstream)
            case .failure(let error): handler.value.refuse(describing: error)
            }
        }
    }

    /// The request as the server gets it (`k8s.io/apimachinery/pkg/util/proxy`).
    private func head(of request: HTTPRequest, from exchange: HTTPExchange) -> HTTPRequestHead {
        let (path, query) = APIFront.split(request.head.uri)
        let destination = proxied.path.isEmpty ? path : proxied.path
        var head = HTTPRequestHead(
            version: .http1_1, method: request.head.method,
            uri: query.isEmpty ? destination : "\(destination)?\(query)")
        head.headers = request.head.headers.forProxiedServer
        for header in proxied.extensionServer?.user.remoteHeaders ?? [] {
            head.headers.add(name: header.name, value: header.value)
        }
        let upgrade = request.head.headers.requestedUpgrade
        if let upgrade { head.headers.add(name: "upgrade", value: upgrade) }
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
        // The server's audit log must not have only the client's word for its address.
        let addresses = head.headers["x-forwarded-for"]
            + [exchange.channel.remoteAddress?.ipAddress].compactMap(\.self)
        head.headers.replaceOrAdd(name: "x-forwarded-for", value: addresses.joined(separator: ", "))
        return head
    }
}

extension HTTPHeaders {
    /// What belongs to one connection (RFC 9110 §7.6.1), or proves who the client is to us.
    private static let keptFromServers = [
        "host", "content-length", "connection", "proxy-connection", "keep-alive",
        "proxy-authenticate", "proxy-authorization", "te", "trailer", "transfer-encoding",
        "upgrade", "expect", "authorization", "impersonate-user", "impersonate-group",
        "impersonate-uid",
        ForwardedUser.nameHeader, ForwardedUser.groupHeader,
    ]

    /// Those of a client's request that a server behind the API gets to see. Only the API itself
    /// tells it who asks; some servers take an underscore for a dash.
    package var forProxiedServer: HTTPHeaders {
        let extra = map(\.name).filter {
            let name = String($0.lowercased().map { $0 == "_" ? "-" : $0 })
            return name.hasBytePrefix("impersonate-extra-") || name.hasBytePrefix("x-remote-")
        }
        var headers = withoutBearerProtocol
        for name in Self.keptFromServers + extra + connectionOptions { headers.remove(name: name) }
        return headers
    }

    /// Browsers send their token as a WebSocket subprotocol.
    var withoutBearerProtocol: HTTPHeaders {
        let name = "sec-websocket-protocol"
        let offers = self[canonicalForm: name]
        let others = offers.filter { !$0.hasBytePrefix(WebSocketConnection.bearerPrefix) }
        guard others.count < offers.count else { return self }
        var headers = self
        headers.remove(name: name)
        if !others.isEmpty { headers.add(name: name, value: others.joined(separator: ", ")) }
        return headers
    }

    /// The protocol that a request asks for; `Upgrade` counts only if `Connection` names it.
    var requestedUpgrade: String? {
        connectionOptions.contains("upgrade") ? first(name: "upgrade") : nil
    }

    private var connectionOptions: [String] {
        self[canonicalForm: "connection"].map { $0.lowercased() }
    }
}
