import GRPCCore
import Glibc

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
    package var readsData: Bool { stdin && !tty }
}

extension RuntimeClient {
    /// Runs a session of exec or attach until its end, or until the task is cancelled.
    ///
    /// containerd's CRI service closes a command's stdin as soon as the command closes stdout or
    /// stderr, as `dd of=FILE` does, and then reports success (containerd/containerd#13936). So a
    /// command that reads data never lets that service see the end of an output.
    package func carry(
        _ command: RemoteCommand, from feed: @escaping RemoteCommand.Feed,
        to sink: @escaping RemoteCommand.Sink
    ) async throws {
        do {
            switch command.target {
            case .exec(let id, let arguments) where command.readsData:
                try await PipedExec(in: id, of: self).run(arguments, from: feed) { channel, bytes in
                    if command.channels.contains(channel) { try await sink(channel, bytes) }
                }
            case .attach(let id) where command.readsData:
                try await attachHoldingOutputs(command, id, from: feed, to: sink)
            case .exec, .attach: try await stream(command, from: feed, to: sink)
            }
        } catch let error as RPCError {
            throw StreamingError(description: error.message)
        }
    }

    /// A call of containerd's own Tasks service. Only `Wait` has no time limit.
    @discardableResult
    func callTasks(_ method: String, _ request: WireMessage) async throws -> WireMessage {
        try await connection.call(
            "containerd.services.tasks.v1.Tasks", method, request,
            metadata: Self.containerdMetadata,
            method == "Wait" ? .defaults : .within(.now + .seconds(120)))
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
                _ = try? await self.callTasks("Wait", .texts(id))
                for writer in writers where writer >= 0 { close(writer) }
            }
            try await stream(remaining, from: feed, to: sink)
            group.cancelAll()
        }
    }
}
