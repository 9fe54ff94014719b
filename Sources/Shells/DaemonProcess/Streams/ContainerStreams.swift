import APIServer
import Base
import ContainerRuntime
import Daemon
import HTTP
import HostSystem
import JSON
import NIOCore
import NIOHTTP1
import Objects
import OutboundHTTP
import PKI

/// Connects clients to containers: logs, exec, attach and port-forward; for containers of this
/// machine through the runtime, for others through the machine that runs them.
struct ContainerStreams: Sendable {
    let runtime: RuntimeClient
    let tunnel: MachineTunnel
    let jobs: JobQueue
    let frontProxy: FrontProxy

    /// The protocols of exec and attach over SPDY, in the order of preference. The runtime's
    /// streaming server knows them all.
    private static let spdyProtocols = [
        "v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io",
    ]
    /// Port-forward carries SPDY inside WebSocket messages (KEP-4006).
    private static let portForwardProtocol = "SPDY/3.1+portforward.k8s.io"
    /// Its older form, which names the ports in the query.
    private static let portChannelsProtocol = "v4.channel.k8s.io"
    /// A log stops being read while so much of it waits for its client.
    private static let logBytesWaiting = 1024 * 1024

    func open(_ target: StreamTarget, for client: DaemonShell.ClientExchange) {
        switch target {
        case .remote(let node): tunnel.open(to: node, for: client)
        case .address(let proxied, let host, let port, let isTLS):
            HTTPProxy(
                proxied: proxied, host: host, port: port, isTLS: isTLS, frontProxy: frontProxy
            ).open(client.request, client.exchange)
        case .local(let stream, let containerID, let logPath, let sandboxID):
            switch stream.kind {
            case .log(let options):
                if let agreement = WebSocketConnection.agree(
                    on: client.request, protocols: WebSocketAnswerWriter.Form.ofLogs.map(\.key),
                    unnamed: "")
                {
                    let form = WebSocketAnswerWriter.Form.ofLogs.first { $0.key == agreement.name }
                    client.exchange.speak(agreement, form?.value ?? .binary)
                }
                jobs.add { [self] in
                    await sendLog(logPath, options, containerID, to: client.exchange)
                }
            case .exec(let options):
                let target = RemoteCommand.Target.exec(
                    containerID: containerID, command: options.command)
                run(Self.command(target, options), for: client)
            case .attach(let options):
                run(Self.command(.attach(containerID: containerID), options), for: client)
            case .portForward(let ports):
                forward(ports, of: sandboxID, for: client)
            }
        }
    }

    // MARK: Logs

    private func sendLog(
        _ path: String, _ options: LogOptions, _ containerID: String,
        to exchange: HTTPExchange
    ) async {
        let log = ContainerLog(path: path, options: LogSelection(options, at: .now))
        func begin() {
            guard !exchange.hasBegun else { return }
            exchange.beginStream(code: 200, headers: [("content-type", "text/plain")])
        }
        @Sendable func isFollowed() async -> Bool {
            guard exchange.channel.isActive else { return false }
            return await runtime.isRunning(containerID: containerID)
        }
        do {
            if options.follow { begin() }
            try await log.read(while: isFollowed) {
                begin()
                exchange.write($0)
                try await self.drain(exchange)
                guard exchange.channel.isActive else { throw CancellationError() }
            }
            begin()
            exchange.endStream()
        } catch {
            exchange.fail("unable to read the container's log: \(error)")
        }
    }

    /// Waits while too much lies ready for the client.
    func drain(_ exchange: HTTPExchange) async throws {
        while exchange.outstandingBytes > Self.logBytesWaiting {
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    // MARK: Exec and attach

    private static func command(
        _ target: RemoteCommand.Target, _ options: ExecOptions
    ) -> RemoteCommand {
        RemoteCommand(
            target, stdin: options.stdin, stdout: options.stdout, stderr: options.stderr,
            tty: options.tty)
    }

    private func run(_ command: RemoteCommand, for client: DaemonShell.ClientExchange) {
        let grace: Duration = command.isPiped ? CommandSession.inputGrace : .zero
        if Self.wantsSPDY(client), !command.suitsStreamingServer {
            guard let name = Self.choose(from: Self.spdyProtocols, for: client) else {
                return refuseUpgrade(client.exchange)
            }
            return serve(client.exchange, grace: grace) { [runtime] exchange, source in
                try await Self.upgradeToSPDY(exchange, protocol: name, into: source)
                await SPDYCommandSession(command, protocol: name, exchange.channel)
                    .run(from: source, in: runtime)
            }
        }
        if Self.wantsSPDY(client) { return spliceSPDY(command, for: client) }
        let agreement = WebSocketConnection.agree(
            on: client.request, protocols: CommandProtocol.all.map(\.name),
            unnamed: CommandProtocol.oldest.name)
        guard let agreement else { return refuseUpgrade(client.exchange) }
        let form = CommandProtocol.named(agreement.name)
        serve(client.exchange, grace: grace) { [runtime] exchange, source in
            let socket = try await WebSocketConnection.upgrade(
                exchange, by: agreement, into: source, isText: form.isBase64)
            await CommandSession(command, form, socket).run(in: runtime)
        }
    }

    /// Does the work of one session, as long as the client is there. What fails before the answer
    /// has begun is the answer.
    private func serve(
        _ exchange: HTTPExchange, grace: Duration = .zero,
        _ work: @escaping @Sendable (HTTPExchange, ByteSource) async throws -> Void
    ) {
        jobs.add {
            await StreamSession.whileOpen(exchange.channel, grace: grace) {
                do {
                    try await work(exchange, $0)
                } catch {
                    exchange.fail("unable to upgrade connection: \(error)")
                }
            }
        }
    }

    // MARK: Port-forward

    private func forward(
        _ ports: [Int], of sandboxID: String, for client: DaemonShell.ClientExchange
    ) {
        if Self.wantsSPDY(client) {
            guard let name = Self.choose(from: ["portforward.k8s.io"], for: client) else {
                return refuseUpgrade(client.exchange)
            }
            return serve(client.exchange) { [runtime] exchange, source in
                try await Self.upgradeToSPDY(exchange, protocol: name, into: source)
                let channel: any Channel = exchange.channel
                await PortForwardSession(sandboxID: sandboxID, runtime: runtime) {
                    try? await channel.writeAndFlush(ByteBuffer(bytes: $0)).get()
                }.runStreams(from: source)
                channel.finishOutput(.forClient)
            }
        }
        var protocols = [Self.portForwardProtocol]
        var unnamed: String?
        if (1...PortForwardSession.portsMax).contains(ports.count) {
            protocols.append(Self.portChannelsProtocol)
            unnamed = Self.portChannelsProtocol
        }
        let agreement = WebSocketConnection.agree(
            on: client.request, protocols: protocols, unnamed: unnamed)
        guard let agreement else { return refuseUpgrade(client.exchange) }
        serve(client.exchange) { [runtime] exchange, source in
            let socket: WebSocketConnection = try await WebSocketConnection.upgrade(
                exchange, by: agreement, into: source)
            let session: PortForwardSession = PortForwardSession(
                sandboxID: sandboxID, runtime: runtime, send: { try? await socket.send($0) })
            guard agreement.name == Self.portForwardProtocol else {
                return await session.runChannels(to: ports, over: socket)
            }
            await session.runStreams(from: source)
            socket.close()
        }
    }

    // MARK: SPDY

    private static func wantsSPDY(_ client: DaemonShell.ClientExchange) -> Bool {
        client.request.header("upgrade")?.lowercased() == "spdy/3.1"
    }

    private static func choose(from protocols: [String], for client: DaemonShell.ClientExchange)
        -> String?
    {
        let offered = client.request.head.headers[canonicalForm: "x-stream-protocol-version"]
            .map(String.init)
        // A client that names none speaks the oldest, as with Kubernetes.
        return protocols.first(where: offered.contains) ?? (offered.isEmpty ? protocols.last : nil)
    }

    private static func upgradeToSPDY(
        _ exchange: HTTPExchange, protocol name: String, into source: ByteSource
    ) async throws {
        try await exchange.upgraded(headers: [
            ("upgrade", "SPDY/3.1"), ("x-stream-protocol-version", name),
        ]) { channel in
            try channel.pipeline.syncOperations.addHandler(ByteStreamHandler(source: source))
        }
    }

    /// The runtime's streaming server speaks SPDY itself: the client's bytes go there as they are.
    /// The client is answered when the session with the runtime is open, so that its streams are
    /// accepted at once, and it learns what stood in the way.
    private func spliceSPDY(_ command: RemoteCommand, for client: DaemonShell.ClientExchange) {
        guard let chosen = Self.choose(from: Self.spdyProtocols, for: client) else {
            return refuseUpgrade(client.exchange)
        }
        serve(client.exchange) { [runtime] exchange, source in
            let url: String = try await runtime.streamingURL(of: command)
            try await runtime.tunnel(to: url, protocol: chosen) { reader, writer in
                try await Self.upgradeToSPDY(exchange, protocol: chosen, into: source)
                let channel = exchange.channel
                try? await SPDYSplice.run(source, &reader, writer) {
                    try await channel.writeAndFlush(channel.allocator.buffer(bytes: $0)).get()
                }
                channel.finishOutput(.forClient)
            }
        }
    }

    private func refuseUpgrade(_ exchange: HTTPExchange) {
        let names = CommandProtocol.all.map(\.name).joined(separator: ", ")
        exchange.refuse(
            StatusError(
                .badRequest,
                "you must specify a supported streaming protocol: WebSocket with one of "
                    + "\(names), or SPDY/3.1"))
    }
}
