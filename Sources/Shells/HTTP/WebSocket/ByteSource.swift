import NIOConcurrencyHelpers
package import NIOCore

/// Pieces that a client sent, for a task to take. While too many wait, the socket is not read.
package final class ByteSource: Sendable {
    private let stream: AsyncStream<[UInt8]>
    let channel: any Channel
    private let input: AsyncStream<[UInt8]>.Continuation
    private let waiting = NIOLockedValueBox(0)
    private let isDiscarding = NIOLockedValueBox(false)

    /// Bytes that may wait; then the socket is not read any further until half are taken.
    private static let waitingMax = 4 * 1_024 * 1_024
    /// What a piece takes beside its bytes, of which it may have none.
    private static let pieceOverhead = 128

    init(channel: any Channel) {
        self.channel = channel
        (stream, input) = AsyncStream.makeStream()
    }

    func give(_ piece: [UInt8]) {
        if isDiscarding.withLockedValue({ $0 }) { return }
        let weight = piece.count + Self.pieceOverhead
        let isFull = waiting.withLockedValue { bytes in
            bytes += weight
            return bytes >= Self.waitingMax && bytes - weight < Self.waitingMax
        }
        if isFull { channel.setOption(.autoRead, value: false).whenComplete { _ in } }
        input.yield(piece)
    }

    /// Passes on every piece, until the client has left or `take` fails. The rest is discarded.
    package func pass(to take: ([UInt8]) async throws -> Void) async rethrows {
        defer { discard() }
        for await piece in stream {
            try await take(piece)
            didTake(piece)
        }
    }

    /// Returns when no piece waits, or when none has been taken for so long.
    func waitUntilTaken(stallMax: TimeAmount) async throws {
        var (left, since): (Int, NIODeadline) = (waiting.withLockedValue { $0 }, .now())
        while left > 0, !isDiscarding.withLockedValue({ $0 }), .now() < since + stallMax {
            try await Task.sleep(for: .milliseconds(100))
            let bytes: Int = waiting.withLockedValue { $0 }
            if bytes != left { (left, since) = (bytes, .now()) }
        }
    }

    private func didTake(_ piece: [UInt8]) {
        let weight = piece.count + Self.pieceOverhead
        let isBelow = waiting.withLockedValue { bytes in
            bytes -= weight
            return bytes <= Self.waitingMax / 2 && bytes + weight > Self.waitingMax / 2
        }
        if isBelow { channel.setOption(.autoRead, value: true).whenComplete { _ in } }
    }

    func finish() { input.finish() }

    /// From now on what comes is read and forgotten.
    package func discard() {
        isDiscarding.withLockedValue { $0 = true }
        input.finish()
        channel.setOption(.autoRead, value: true).whenComplete { _ in }
    }
}

/// Hands the bare bytes of a connection to a ``ByteSource``.
package final class ByteStreamHandler: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer
    let source: ByteSource

    package init(source: ByteSource) { self.source = source }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        source.give(Array(unwrapInboundIn(data).readableBytesView))
    }

    package func channelInactive(context: ChannelHandlerContext) {
        source.finish()
        context.fireChannelInactive()
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
