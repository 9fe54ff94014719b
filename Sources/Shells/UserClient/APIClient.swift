import Base
import Glibc
package import HostSystem
import JSON
import NIOConcurrencyHelpers
package import NIOCore
import NIOHTTP1
package import OutboundHTTP

/// A response of the API other than 200.
package struct Rejection: Error {
    package let code: Int
    package let message: String

    package init(code: Int, body: [UInt8]) {
        self.code = code
        message =
            (try? JSON(parsing: body))?["message"]?.string
            ?? String(decoding: body.prefix(200), as: UTF8.self)
    }
}

/// Reads from one API server at a time, with the user's credentials. It can send only GET.
package final class APIClient: Sendable {
    private struct State {
        var server: ServerAddress
        /// The connections of open streams.
        var channels: [ObjectIdentifier: any Channel] = [:]
    }

    package let configuration: ClientConfiguration
    private let state: NIOLockedValueBox<State>
    private let pool: ConnectionPool = ConnectionPool(idleMax: 16)

    package init(_ configuration: ClientConfiguration) {
        self.configuration = configuration
        state = NIOLockedValueBox(State(server: configuration.server))
    }

    package var server: ServerAddress { state.withLockedValue { $0.server } }

    /// Moves to another server, and ends the streams from the former one.
    package func use(_ server: ServerAddress) {
        let former: [any Channel] = state.withLockedValue { state in
            guard state.server != server else { return [] }
            state.server = server
            return Array(state.channels.values)
        }
        for channel in former { channel.close(promise: nil) }
    }

    package func get(
        _ path: String, from other: ServerAddress? = nil, timeout: TimeAmount = .seconds(5)
    ) async throws -> HTTPClient.Response {
        let server: ServerAddress = other ?? self.server
        return try await client(of: server, timeout: timeout)
            .request(.GET, path, headers: headers(for: server))
    }

    /// Hands over a response as it arrives, and reads no faster than it is taken. The first call,
    /// without bytes, tells that the server has accepted the request.
    package func stream(_ path: String, _ take: ([UInt8]) async throws -> Void) async throws {
        let server: ServerAddress = self.server
        let rejected: HTTPClient.Response? = try await client(of: server, timeout: .seconds(5))
            .stream(path, headers: headers(for: server)) { [self] channel in
                try register(channel, to: server)
                try Self.keepAlive(channel)
            } _: {
                try await take($0)
            }
        if let rejected { throw Rejection(code: rejected.code, body: rejected.body) }
    }

    /// The same in lines.
    package func stream(
        _ path: String, lineBytesMax: Int, _ take: ([[UInt8]]) async throws -> Void
    ) async throws {
        var splitter: LineSplitter = LineSplitter(lineBytesMax: lineBytesMax)
        try await stream(path) { bytes in
            let lines: [[UInt8]] = splitter.lines(in: bytes)
            if bytes.isEmpty || !lines.isEmpty { try await take(lines) }
        }
        if !splitter.rest.isEmpty { try await take([splitter.rest]) }
    }

    /// Says what to do about a request that has failed.
    package func failure(_ error: any Error) -> ShellError {
        let operation: String = "connect to https://\(server)"
        guard let rejection = error as? Rejection else {
            return ShellError(
                .unreachable, operation,
                underlying: "\(HTTPClient.reason(of: error)); check the kubeconfig, or name "
                    + "another node with --server")
        }
        guard rejection.code == 401 else {
            return ShellError(
                .badRequest, "ask https://\(server)",
                underlying: rejection.message.escapedForTerminal)
        }
        return ShellError(
            .identity, operation,
            underlying: "the credentials were rejected; get a new token, or a new kubeconfig "
                + "from \"podmesh kubeconfig\"")
    }

    private func client(of server: ServerAddress, timeout: TimeAmount) -> HTTPClient {
        let target: HTTPClient.Target = .tls(
            host: server.host, port: Int(server.port), context: configuration.tls,
            serverName: name(of: server))
        return HTTPClient(target: target, timeout: timeout, pool: pool)
    }

    /// After a virtual IP has moved, only a keepalive draws the reset that ends a silent watch.
    private static func keepAlive(_ channel: any Channel) throws {
        try channel.syncOptions?.setOption(.socketOption(.so_keepalive), value: 1)
        for option in [TCP_KEEPIDLE, TCP_KEEPINTVL] {
            try channel.syncOptions?.setOption(.tcpOption(.init(rawValue: option)), value: 1)
        }
    }

    /// Before it connects, so that ``use(_:)`` also ends an attempt on a dead node.
    private func register(_ channel: any Channel, to server: ServerAddress) throws {
        let key: ObjectIdentifier = ObjectIdentifier(channel)
        try state.withLockedValue { state in
            guard state.server == server else { throw ChannelError.eof }
            state.channels[key] = channel
        }
        channel.closeFuture.whenComplete { [state] _ in
            state.withLockedValue { $0.channels[key] = nil }
        }
    }

    /// Nil where the certificate must have the server's IP address.
    private func name(of server: ServerAddress) -> String? {
        let name: String = configuration.serverName ?? server.host
        return (try? SocketAddress(ipAddress: name, port: 0)) == nil ? name : nil
    }

    private func headers(for server: ServerAddress) -> [(String, String)] {
        [("host", "\(server)"), ("user-agent", "podmesh")] + configuration.headers
    }
}
