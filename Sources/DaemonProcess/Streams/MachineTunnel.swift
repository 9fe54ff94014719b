import APIServer
import Base
package import HTTP
package import NIOCore
package import NIOHTTP1
import NIOPosix
import Objects
import OutboundHTTP

/// Passes a client's request on to the machine that runs its Pod. After an upgrade, every byte
/// passes in both directions, so that WebSocket and SPDY need no understanding here.
struct MachineTunnel {
    let trust: MachineTrust

    private static let connectTimeout = TimeAmount.seconds(3)
    /// Headers that prove who the client is to this machine and mean nothing to the other.
    private static let ownHeaders = ["authorization", "host", "expect"]

    func open(
        to machine: MachineName, host: String, port: UInt16, for client: DaemonShell.ClientExchange
    ) {
        let exchange = client.exchange
        guard client.user.fitsHeaders else {
            return exchange.refuse(
                StatusError(.badRequest, "the user name is not a valid header value"))
        }
        let (head, body) = (Self.head(of: client), client.request.body)
        connect(to: machine, host, port, exchange) { channel in
            try ProxiedAnswerHandler(
                exchange: exchange, host: host, target: host, prefix: "",
                isHead: head.method == .HEAD
            ).add(to: channel, for: head)
        }.whenComplete { result in
            switch result {
            case .success(let upstream): exchange.pass(head, body, to: upstream)
            case .failure(let error): exchange.respond(Self.unreachable(machine, error))
            }
        }
    }

    private func connect(
        to machine: MachineName, _ host: String, _ port: UInt16, _ exchange: HTTPExchange,
        _ configure: @escaping @Sendable (any Channel) throws -> Void
    ) -> EventLoopFuture<any Channel> {
        let trust = trust
        return ClientBootstrap(group: exchange.channel.eventLoop)
            .connectTimeout(Self.connectTimeout)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try trust.secure(channel, to: machine)
                    try configure(channel)
                }
            }
            .connect(host: host, port: Int(port))
    }

    private static func unreachable(_ machine: MachineName, _ error: any Error) -> APIResponse {
        .status(
            StatusError(
                .serviceUnavailable,
                "node \"\(machine)\", which runs the pod, is unreachable: \(error)"))
    }

    /// The request as HTTP/1.1, in the name of the user whom this machine authenticated.
    private static func head(of client: DaemonShell.ClientExchange) -> HTTPRequestHead {
        let request = client.request
        var headers = request.head.headers.withoutBearerProtocol
        for name in ownHeaders { headers.remove(name: name) }
        headers.replaceOrAdd(name: "host", value: "podmesh")
        headers.replaceOrAdd(name: "content-length", value: String(request.body.count))
        headers.remove(name: "transfer-encoding")
        if request.header("upgrade") == nil {
            headers.replaceOrAdd(name: "connection", value: "close")
        }
        headers.replaceOrAdd(name: "audit-id", value: client.exchange.auditID)
        ForwardedUser.write(client.user, to: &headers)
        return HTTPRequestHead(
            version: .http1_1, method: request.head.method, uri: request.head.uri,
            headers: headers)
    }
}

extension HTTPExchange {
    /// Sends a request on, over a connection that is closed if the client leaves.
    package func pass(_ head: HTTPRequestHead, _ body: [UInt8], to upstream: any Channel) {
        onClose { upstream.close(promise: nil) }
        upstream.send(head, body)
    }
}
