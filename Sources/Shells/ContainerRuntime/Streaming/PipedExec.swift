import Base
import GRPCCore
import Glibc
import HostSystem
import JSON
import NIOCore
import NIOPosix

/// A command that containerd's Tasks service starts in a container, with FIFOs of the daemon's own.
/// Its stdin ends only when the client's input does.
struct PipedExec: Sendable {
    private typealias Reader = NIOAsyncChannel<ByteBuffer, Never>

    private struct Stdin: CommandInput {
        let pipe: any Channel

        func write(_ bytes: [UInt8], to channel: RemoteCommandChannel) async throws {
            guard channel == .stdin else { return }
            try await pipe.writeAndFlush(ByteBuffer(bytes: bytes)).get()
        }

        func closeStdin() { pipe.close(promise: nil) }
    }

    private let runtime: RuntimeClient
    private let containerID: String
    private let id: String = "podmesh-\(UInt64.random(in: 0 ... .max))"

    init(in containerID: String, of runtime: RuntimeClient) {
        (self.containerID, self.runtime) = (containerID, runtime)
    }

    /// Ends when the command has exited and closed its outputs. If the task is cancelled, the
    /// command reads end-of-file and goes on, as with CRI.
    func run(
        _ arguments: [String], from feed: @escaping RemoteCommand.Feed,
        to sink: @escaping RemoteCommand.Sink
    ) async throws {
        defer { Task { await forget() } }
        let (stdin, outputs): (Stdin, [(RemoteCommandChannel, Reader)]) = try await start(arguments)
        let code: UInt64 = try await withThrowingTaskGroup(of: Void.self) { feeding in
            defer {
                feeding.cancelAll()
                stdin.closeStdin()
            }
            feeding.addTask { await feed(stdin) }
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
            return try await runtime.callTasks("Wait", .texts(containerID, id)).number(1)
        }
        try await sink(.error, Self.status(exitCode: code).bytes)
    }

    private func start(_ arguments: [String]) async throws -> (
        Stdin, [(RemoteCommandChannel, Reader)]
    ) {
        let directory: String = "\(GuardFile.folder)/exec-\(id)"
        let paths: [String] = ["stdin", "stdout", "stderr"].map { "\(directory)/\($0)" }
        for path in [GuardFile.folder, directory] { try Folder.make(path) }
        // The FIFOs need no names once both sides have them open.
        defer { try? FileTree.remove(directory) }
        for path in paths where mkfifo(path, 0o600) != 0 {
            throw ShellError.system("create \(path)")
        }
        var outputs: [(RemoteCommandChannel, Reader)] = []
        do {
            for (channel, path) in zip([RemoteCommandChannel.stdout, .stderr], paths.dropFirst()) {
                outputs.append((channel, try await Self.reader(of: path)))
            }
            var request: WireMessage = .texts(containerID, paths[0], paths[1], paths[2])
            request.append(6, try await process(running: arguments).bytes)
            request.append(7, id)
            try await runtime.callTasks("Exec", request)
            try await runtime.callTasks("Start", .texts(containerID, id))
            return (try await takeOverStdin(paths[0]), outputs)
        } catch {
            for (_, reader) in outputs { try? await reader.executeThenClose { _, _ in } }
            throw error
        }
    }

    /// The container's own process with other arguments, so with its user, variables and limits.
    private func process(running arguments: [String]) async throws -> WireMessage {
        let container: WireMessage = try await runtime.connection.call(
            "containerd.services.containers.v1.Containers", "Get", .texts(containerID),
            metadata: RuntimeClient.containerdMetadata, .within(.now + .seconds(30)))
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
        return try await NIOPipeBootstrap(group: NIOSingletons.posixEventLoopGroup)
            .takingOwnershipOfDescriptor(input: descriptor) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try Reader(wrappingChannelSynchronously: channel)
                }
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
    private func forget() async {
        let process: WireMessage = .texts(containerID, id)
        if (try? await runtime.callTasks("DeleteProcess", process)) != nil { return }
        try? await releaseShimWriter()
        _ = try? await runtime.callTasks("Wait", process)
        _ = try? await runtime.callTasks("DeleteProcess", process)
    }

    private static func status(exitCode: UInt64) -> JSON {
        guard exitCode != 0 else { return ["metadata": [:], "status": "Success"] }
        return [
            "metadata": [:], "status": "Failure", "reason": "NonZeroExitCode",
            "message": .string("command terminated with non-zero exit code: exit code \(exitCode)"),
            "details": ["causes": [["reason": "ExitCode", "message": .string("\(exitCode)")]]],
        ]
    }
}
