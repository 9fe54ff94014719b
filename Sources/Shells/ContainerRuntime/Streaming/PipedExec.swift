import Base
import GRPCCore
import Glibc
import HostSystem
import JSON
import NIOCore
import NIOPosix

/// A command that containerd's Tasks service starts in a container, with FIFOs of the daemon's own.
/// Its stdin ends only when the client's input does, and its process is known.
struct PipedExec: Sendable {
    private typealias Reader = NIOAsyncChannel<ByteBuffer, Never>
    private typealias Started = (
        pid: pid_t, stdin: Stdin, outputs: [(RemoteCommandChannel, Reader)]
    )

    private struct Stdin: CommandInput {
        let pipe: (any Channel)?

        func write(_ bytes: [UInt8], to channel: RemoteCommandChannel) async throws {
            guard channel == .stdin else { return }
            try await pipe?.writeAndFlush(ByteBuffer(bytes: bytes)).get()
        }

        func closeStdin() { pipe?.close(promise: nil) }
    }

    private let runtime: RuntimeClient
    private let containerID: String
    private let id: String = "podmesh-\(UInt64.random(in: 0 ... .max))"

    init(in containerID: String, of runtime: RuntimeClient) {
        (self.containerID, self.runtime) = (containerID, runtime)
    }

    /// Returns the exit code when the command has exited and closed its outputs. If the task is
    /// cancelled, the command reads end-of-file and goes on, as with CRI.
    ///
    /// - Parameter deadline: when it is killed, and `deadlineExceeded` is thrown.
    func run(
        _ arguments: [String], hasStdin: Bool, until deadline: ContinuousClock.Instant? = nil,
        from feed: @escaping RemoteCommand.Feed, to sink: @escaping RemoteCommand.Sink
    ) async throws -> UInt64 {
        defer { Task { await forget(killing: deadline != nil) } }
        let started: Started = try await start(
            arguments, hasStdin: hasStdin, .within(deadline ?? .now + .seconds(120)))
        let session: pid_t? = deadline.flatMap { _ in
            ContainerProcess.session(ofCommand: started.pid)
        }
        return try await withThrowingTaskGroup(of: UInt64?.self) { group in
            defer {
                group.cancelAll()
                started.stdin.closeStdin()
            }
            group.addTask { try await carry(started.outputs, to: sink) }
            group.addTask {
                await feed(started.stdin)
                guard let deadline else { return nil }
                try await Task.sleep(until: deadline)
                throw RPCError(code: .deadlineExceeded, message: "the command timed out")
            }
            do {
                for try await case let code? in group { return code }
                throw CancellationError()
            } catch {
                guard let session else { throw error }
                try await onThreadOfItsOwn { [containerID] in
                    ContainerProcess.kill(session: session, in: containerID)
                }
                throw error
            }
        }
    }

    private func carry(
        _ outputs: [(RemoteCommandChannel, Reader)], to sink: @escaping RemoteCommand.Sink
    ) async throws -> UInt64 {
        try await withThrowingDiscardingTaskGroup { group in
            for (channel, reader) in outputs {
                group.addTask {
                    try await reader.executeThenClose { pieces, _ in
                        for try await piece in pieces {
                            try await sink(channel, Array(buffer: piece))
                        }
                    }
                }
            }
        }
        return try await runtime.callTasks("Wait", .texts(containerID, id), .defaults).number(1)
    }

    private func start(_ arguments: [String], hasStdin: Bool, _ options: CallOptions) async throws
        -> Started
    {
        let directory: String = "\(runtime.fifoDirectory)/exec-\(id)"
        let paths: [String] = ["stdin", "stdout", "stderr"].map { "\(directory)/\($0)" }
        for path in [runtime.fifoDirectory, directory] { try Folder.make(path) }
        // The FIFOs need no names once both sides have them open.
        defer { try? FileTree.remove(directory) }
        for path in paths.dropFirst(hasStdin ? 0 : 1) where mkfifo(path, 0o600) != 0 {
            throw ShellError.system("create \(path)")
        }
        var outputs: [(RemoteCommandChannel, Reader)] = []
        do {
            for (channel, path) in zip([RemoteCommandChannel.stdout, .stderr], paths.dropFirst()) {
                outputs.append((channel, try await Self.reader(of: path)))
            }
            var request: WireMessage = .texts(
                containerID, hasStdin ? paths[0] : "", paths[1], paths[2])
            request.append(6, try await process(running: arguments, options).bytes)
            request.append(7, id)
            try await runtime.callTasks("Exec", request, options)
            let pid: UInt64 = try await runtime.callTasks("Start", .texts(containerID, id), options)
                .number(1)
            let stdin: Stdin = hasStdin ? try await takeOverStdin(paths[0]) : Stdin(pipe: nil)
            return (pid_t(clamping: pid), stdin, outputs)
        } catch {
            for (_, reader) in outputs { try? await reader.executeThenClose { _, _ in } }
            throw error
        }
    }

    /// The container's own process with other arguments, so with its user, variables and limits.
    private func process(running arguments: [String], _ options: CallOptions) async throws
        -> WireMessage
    {
        let container: WireMessage = try await runtime.connection.call(
            "containerd.services.containers.v1.Containers", "Get", .texts(containerID),
            metadata: RuntimeClient.containerdMetadata, options)
        let specification: JSON = try JSON(
            parsing: container.message(1).message(5).message(2).bytes)
        guard var process = specification["process"] else {
            throw StreamingError(description: "the container has no process")
        }
        process["args"] = .array(arguments.map(JSON.string))
        process["terminal"] = .bool(false)
        return .texts("types.containerd.io/opencontainers/runtime-spec/1/Process", process.text)
    }

    private static func reader(of path: String) async throws -> Reader {
        let descriptor: Int32 = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { throw ShellError.system("open \(path)") }
        let setPipeSize: Int32 = 1031
        _ = fcntl(descriptor, setPipeSize, Int32(BulkReading.bytesMax))
        return try await NIOPipeBootstrap(group: NIOSingletons.posixEventLoopGroup)
            .takingOwnershipOfDescriptor(input: descriptor) { channel in
                channel.eventLoop.makeCompletedFuture { try BulkReading.wrap(channel) }
            }
    }

    /// The shim opens its end in the background, and is itself a writer until it is told otherwise.
    private func takeOverStdin(_ path: String) async throws -> Stdin {
        let deadline: Instant = .now + .seconds(30)
        var descriptor: Int32 = -1
        while true {
            descriptor = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC)
            if descriptor >= 0 { break }
            guard errno == ENXIO, Instant.now < deadline else {
                throw ShellError.system("open \(path)")
            }
            try await Task.sleep(for: .milliseconds(1))
        }
        let stdin: Stdin = Stdin(
            pipe: try await NIOPipeBootstrap(group: NIOSingletons.posixEventLoopGroup)
                .takingOwnershipOfDescriptor(output: descriptor).get())
        do {
            try await releaseShimWriter()
        } catch {
            stdin.closeStdin()
            throw error
        }
        return stdin
    }

    private func releaseShimWriter() async throws {
        var request: WireMessage = .texts(containerID, id)
        request.append(3, 1)
        try await runtime.callTasks("CloseIO", request)
    }

    /// Removes containerd's record of the command, which it rejects while the command runs.
    ///
    /// - Parameter killing: ends a command that has started too late, or is no process of this
    ///   machine.
    private func forget(killing: Bool) async {
        let process: WireMessage = .texts(containerID, id)
        if (try? await runtime.callTasks("DeleteProcess", process)) != nil { return }
        try? await releaseShimWriter()
        var kill: WireMessage = process
        kill.append(3, UInt64(SIGKILL))
        if killing { _ = try? await runtime.callTasks("Kill", kill) }
        _ = try? await runtime.callTasks("Wait", process, .defaults)
        _ = try? await runtime.callTasks("DeleteProcess", process)
    }

    static func status(exitCode: UInt64) -> JSON {
        guard exitCode != 0 else { return ["metadata": [:], "status": "Success"] }
        return [
            "metadata": [:], "status": "Failure", "reason": "NonZeroExitCode",
            "message": .string("command terminated with non-zero exit code: exit code \(exitCode)"),
            "details": ["causes": [["reason": "ExitCode", "message": .string("\(exitCode)")]]],
        ]
    }
}
