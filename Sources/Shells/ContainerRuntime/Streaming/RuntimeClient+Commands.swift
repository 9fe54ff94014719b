import GRPCCore
import Glibc
import JSON

/// Where a client's input goes. Writes wait while the command does not read.
package protocol CommandInput: Sendable {
    func write(_ bytes: [UInt8], to channel: RemoteCommandChannel) async throws
    func closeStdin() async throws
}

extension RemoteCommandInput: CommandInput {}

extension RemoteCommand {
    /// Feeds the command, beside its output. It is cancelled when the session ends.
    package typealias Feed = @Sendable (any CommandInput) async -> Void
    /// Takes what the command writes, and at the end its `Status` on the error channel.
    package typealias Sink = @Sendable (RemoteCommandChannel, [UInt8]) async throws -> Void

    /// Whether its input is data, as opposed to nothing or the keys of a terminal.
    var readsData: Bool { stdin && !tty }

    /// Whether CRI's streaming server can have a client's frames as they are.
    package var suitsStreamingServer: Bool { if case .exec = target { tty } else { !readsData } }
}

extension RuntimeClient {
    /// Runs a session of exec or attach until its end, or until the task is cancelled.
    ///
    /// containerd's CRI service closes a command's stdin as soon as the command closes stdout or
    /// stderr, as `dd of=FILE` does, and then reports success (containerd/containerd#13936). So a
    /// command that reads data never lets that service see the end of an output. It also passes
    /// output on in pieces of 4 KiB, which is slow.
    package func carry(
        _ command: RemoteCommand, from feed: @escaping RemoteCommand.Feed,
        to sink: @escaping RemoteCommand.Sink
    ) async throws {
        do {
            switch command.target {
            case .exec(let id, let arguments) where !command.tty:
                let code: UInt64 = try await PipedExec(in: id, of: self).run(
                    arguments, hasStdin: command.stdin, from: feed
                ) { channel, bytes in
                    if command.channels.contains(channel) { try await sink(channel, bytes) }
                }
                try await sink(.error, PipedExec.status(exitCode: code).bytes)
            case .attach(let id) where command.readsData:
                try await attachHoldingOutputs(command, id, from: feed, to: sink)
            case .exec, .attach: try await stream(command, from: feed, to: sink)
            }
        } catch let error as RPCError {
            throw StreamingError(description: error.message)
        }
    }

    /// A call of containerd's own Tasks service.
    @discardableResult
    func callTasks(
        _ method: String, _ request: WireMessage,
        _ options: CallOptions = .within(.now + .seconds(120))
    ) async throws -> WireMessage {
        try await connection.call(
            "containerd.services.tasks.v1.Tasks", method, request,
            metadata: Self.containerdMetadata, options)
    }

    private func stream(
        _ command: RemoteCommand, from feed: @escaping RemoteCommand.Feed,
        to sink: RemoteCommand.Sink
    ) async throws {
        try await remoteCommand(command) { output, input in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await feed(input) }
                while let (channel, bytes) = try await output.next() {
                    try await sink(channel, bytes)
                }
                group.cancelAll()
            }
        }
    }

    /// Joins the writers of each output's FIFO until the container exits, and leaves out the
    /// outputs that have ended already.
    private func attachHoldingOutputs(
        _ command: RemoteCommand, _ id: String, from feed: @escaping RemoteCommand.Feed,
        to sink: RemoteCommand.Sink
    ) async throws {
        let process: WireMessage = try await callTasks("Get", .texts(id)).message(1)
        let fifos: [String] = [process.text(6), process.text(7)]
        let writers: [Int32] = fifos.map { open($0, O_WRONLY | O_NONBLOCK | O_CLOEXEC) }
        var remaining: RemoteCommand = command
        remaining.stdout = command.stdout && writers[0] >= 0
        remaining.stderr = command.stderr && writers[1] >= 0
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                _ = try? await self.callTasks("Wait", .texts(id), .defaults)
                for writer in writers where writer >= 0 { close(writer) }
            }
            try await stream(remaining, from: feed, to: sink)
            group.cancelAll()
        }
    }
}
