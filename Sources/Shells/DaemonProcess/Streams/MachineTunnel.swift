import APIServer
import Base
import Daemon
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

    /// All that a worker learns of a client's request.
    private static let workerHeaders: Set<String> = [
        "accept", "connection", "upgrade", "range", "sec-websocket-key", "sec-websocket-version",
        "sec-websocket-protocol", "x-stream-protocol-version",
    ]

    func open(to target: TunnelTarget, for client: DaemonShell.ClientExchange) {
        let node: MachineContact = target.node
        let (exchange, machine, host) = (client.exchange, node.name, node.host)
        guard client.user.fitsHeaders else {
            return exchange.refuse(
                StatusError(.badRequest, "the user name is not a valid header value"))
        }
        let head: HTTPRequestHead = Self.head(of: client, uri: target.uri, forWorker: node.isWorker)
        let body: [UInt8] = client.request.body
        ClientBootstrap(on: exchange.channel.eventLoop, timeout: Self.connectTimeout) {
            [trust] channel in
            try trust.secure(channel, to: node.name, admitsWorker: node.isWorker)
            let handler: ProxiedAnswerHandler = ProxiedAnswerHandler(
                exchange: exchange, host: host, target: host, prefix: "",
                isHead: head.method == .HEAD)
            handler.mayRedirect = !node.isWorker
            try handler.add(to: channel, for: head)
        }.connect(host: host, port: Int(node.port)).whenComplete { result in
            switch result {
            case .success(let upstream): exchange.pass(head, body, to: upstream)
            case .failure(let error): exchange.respond(Self.unreachable(machine, error))
            }
        }
    }

    private static func unreachable(_ machine: MachineName, _ error: any Error) -> APIResponse {
        .status(
            StatusError(
                .serviceUnavailable,
                "node \"\(machine)\", which runs the pod, is unreachable: \(error)"))
    }

    /// The request as HTTP/1.1, in the name of the user whom this machine authenticated. A worker
    /// has no roles, so it takes this server's word that the user is authorized.
    private static func head(
        of client: DaemonShell.ClientExchange, uri: String?, forWorker: Bool
    ) -> HTTPRequestHead {
        let request = client.request
        var headers = request.head.headers.withoutBearerProtocol
        for name in ownHeaders { headers.remove(name: name) }
        if forWorker {
            headers = HTTPHeaders(
                headers.filter { workerHeaders.contains($0.name.lowercased()) }.map { ($0, $1) })
        }
        headers.replaceOrAdd(name: "host", value: "podmesh")
        headers.replaceOrAdd(name: "content-length", value: String(request.body.count))
        headers.remove(name: "transfer-encoding")
        if request.header("upgrade") == nil {
            headers.replaceOrAdd(name: "connection", value: "close")
        }
        headers.replaceOrAdd(name: "audit-id", value: client.exchange.auditID)
        ForwardedUser.write(forWorker ? .system("apiserver") : client.user, to: &headers)
        return HTTPRequestHead(
            version: .http1_1, method: request.head.method, uri: uri ?? request.head.uri,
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
