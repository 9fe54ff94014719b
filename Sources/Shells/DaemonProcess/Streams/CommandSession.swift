import ContainerRuntime
import HTTP
import JSON
import NIOConcurrencyHelpers
import Objects

/// One session of exec or attach over a WebSocket.
struct CommandSession: Sendable {
    private let command: RemoteCommand
    private let form: CommandProtocol
    private let socket: WebSocketConnection
    private let hasGreeted: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)

    /// How long a command may go on after the runtime has all the input of a client that has left.
    static let inputGrace: Duration = .seconds(30)

    init(_ command: RemoteCommand, _ form: CommandProtocol, _ socket: WebSocketConnection) {
        self.command = command
        self.form = form
        self.socket = socket
    }

    /// Runs until the command has ended, or the client has gone away, which cancels the task.
    func run(in runtime: RuntimeClient) async {
        await runtime.carryReportingFaults(command, from: carryInput) { channel, bytes in
            await greet()
            try await send(channel, bytes)
        }
        socket.close()
    }

    /// An empty message tells the client that the session is open. Sent right after the upgrade, it
    /// could reach client-go before that has set up its streams, and kubectl would print an error.
    private func greet() async {
        guard hasGreeted.withLockedValue({ !exchange(&$0, with: true) }) else { return }
        try? await send(command.stdout ? .stdout : .error, [])
    }

    private func send(_ channel: RemoteCommandChannel, _ bytes: [UInt8]) async throws {
        guard let message = form.encode(channel, bytes) else { return }
        do {
            try await socket.send(message)
        } catch where command.stdin && !Task.isCancelled {
            // The client is gone, but its input may still be on its way.
        }
    }

    private func carryInput(to input: any CommandInput) async {
        await greet()
        // If the command reads no more, its output and its end are still to come.
        try? await socket.source.pass { message in
            switch form.decode(message) {
            case .bytes(let channel, let bytes): try await input.write(bytes, to: channel)
            case .end(.stdin): try await input.closeStdin()
            case .end, nil: break
            }
        }
        // Before v5, closing the connection is the only way to end the input.
        if command.isPiped { try? await input.closeStdin() }
    }
}

extension RemoteCommand {
    /// Whether it is an exec that reads its client's data, such as an upload.
    var isPiped: Bool { if case .exec = target { stdin && !tty } else { false } }
}

extension RuntimeClient {
    /// Runs a session, and tells its client on the error channel what has gone wrong.
    func carryReportingFaults(
        _ command: RemoteCommand, from feed: @escaping RemoteCommand.Feed,
        to sink: @escaping RemoteCommand.Sink
    ) async {
        do {
            try await carry(command, from: feed, to: sink)
        } catch {
            guard !Task.isCancelled else { return }
            let fault: StatusError = .internalFault(
                "error executing command in container: \(error)")
            try? await sink(.error, fault.json.bytes)
        }
    }
}
