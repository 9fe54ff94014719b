package import Base
import HostSystem
package import NIOCore
import NIOPosix

/// Makes a busy loop read its sockets.
///
/// A NIO event loop polls for I/O only once its task queue is empty. Under load the disk and the
/// runtime queue a task during every turn, so probes and heartbeats would lie unread for as long
/// as the load lasts. So every 10 ms a turn waits for a byte that the loop sends to itself. A timer
/// would not do: it can expire while other tasks run, or while the thread is preempted.
package final class TurnPacer: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer

    private static let busyMax: Span = .milliseconds(10)

    private let channel: any Channel
    /// The time spent in turns since one waited.
    private var busy: Span = .zero
    private var waiting: (@Sendable () -> Void)?

    private init(channel: any Channel) { self.channel = channel }

    package static func start(on loop: any EventLoop) async throws -> NIOLoopBound<TurnPacer> {
        let ends: [Int32] = try makeSocketPair()
        return try await NIOPipeBootstrap(group: loop)
            .takingOwnershipOfDescriptors(input: ends[0], output: ends[1])
            .flatMapThrowing { channel in
                let pacer: TurnPacer = TurnPacer(channel: channel)
                try channel.pipeline.syncOperations.addHandler(pacer)
                return NIOLoopBound(pacer, eventLoop: loop)
            }.get()
    }

    package func noteTurn(from start: Instant, to end: Instant) { busy = busy + (end - start) }

    /// Takes one turn at a time.
    package func schedule(_ turn: @escaping @Sendable () -> Void) {
        guard busy >= Self.busyMax else { return channel.eventLoop.execute(turn) }
        (busy, waiting) = (.zero, turn)
        channel.writeAndFlush(ByteBuffer(bytes: [0])).assumeIsolated()
            .whenFailure { _ in self.resume() }
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) { resume() }

    package func channelInactive(context: ChannelHandlerContext) { resume() }

    /// As a task, the turn follows the other reads of this poll.
    private func resume() {
        if let turn = waiting.take() { channel.eventLoop.execute(turn) }
    }
}
