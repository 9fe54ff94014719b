import GRPCCore
import Glibc
import HostSystem
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import OutboundHTTP

/// A connection to a port on a Pod's own `localhost`, for port-forward.
///
/// CRI's streaming server reports a reset as an error, on which kubectl ends all connections.
package struct ForwardedPort: Sendable {
    private let connection: NIOAsyncChannel<ByteBuffer, Never>
    private let hasResponded: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)

    /// The caller must call ``read(into:atEnd:)``.
    package init(_ port: UInt16, of sandboxID: String, on runtime: RuntimeClient) async throws {
        let pid: UInt64
        do {
            pid = try await runtime.callTasks("Get", .texts(sandboxID)).message(1).number(3)
        } catch let error as RPCError {
            throw StreamingError(description: "cannot find the Pod's sandbox: \(error.message)")
        }
        let socket: Int32 = try await onThreadOfItsOwn {
            guard let sandbox = ContainerProcess(pid_t(clamping: pid), of: sandboxID) else {
                throw StreamingError(description: "the Pod's sandbox is not running")
            }
            try sandbox.joinNetwork()
            do {
                return try Self.connect(to: "127.0.0.1", port)
            } catch {
                guard let socket = try? Self.connect(to: "::1", port) else { throw error }
                return socket
            }
        }
        connection = try await ClientBootstrap(group: NIOSingletons.posixEventLoopGroup)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .withConnectedSocket(socket) { channel in
                channel.eventLoop.makeCompletedFuture { try BulkReading.wrap(channel) }
            }
        connection.channel.limitUnsentBytes()
    }

    private static func connect(to host: String, _ port: UInt16) throws -> Int32 {
        let address: SocketAddress = try SocketAddress(ipAddress: host, port: Int(port))
        let socket: Int32 = Glibc.socket(
            address.protocol.rawValue, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var limit: timeval = timeval(tv_sec: 10, tv_usec: 0)
        setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        guard address.withSockAddr({ Glibc.connect(socket, $0, socklen_t($1)) }) == 0 else {
            let reason: String =
                errno == EINPROGRESS ? "timed out" : String(cString: strerror(errno))
            close(socket)
            throw StreamingError(
                description:
                    "cannot connect to localhost:\(port) in the Pod: \(reason.lowercased())")
        }
        return socket
    }

    package var isOpen: Bool { connection.channel.isActive }

    /// Waits while the Pod does not read. What it can no longer take is dropped.
    package func write(_ bytes: [UInt8]) async {
        guard !bytes.isEmpty else { return }
        try? await connection.channel.writeAndFlush(ByteBuffer(bytes: bytes)).get()
    }

    /// The Pod reads end-of-file. kubectl says the same when its client has gone, and drops what
    /// follows. So only a response that has yet to begin is waited for.
    package func finishWriting() {
        guard !hasResponded.withLockedValue({ $0 }) else { return finish() }
        connection.channel.close(mode: .output, promise: nil)
    }

    /// Closes the connection once the Pod has all that was written.
    package func finish() { connection.channel.finishOutput(.forBackend) }

    package func abort() { connection.channel.close(promise: nil) }

    /// Passes on what the Pod sends, until it ends or resets the connection. Returns when both
    /// directions are closed.
    package func read(into sink: ([UInt8]) async -> Void, atEnd: () async -> Void) async {
        try? await connection.executeThenClose { pieces, _ in
            do {
                for try await piece in pieces {
                    hasResponded.withLockedValue { $0 = true }
                    await sink(Array(buffer: piece))
                }
            } catch {}
            await atEnd()
            await withTaskCancellationHandler {
                try? await connection.channel.closeFuture.get()
            } onCancel: {
                finish()
            }
        }
    }
}
