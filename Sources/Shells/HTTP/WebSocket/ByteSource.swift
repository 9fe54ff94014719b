import NIOConcurrencyHelpers
package import NIOCore

/// Pieces that a client sent, for a task to take. While too many wait, the socket is not read.
package final class ByteSource: Sendable {
    package let stream: AsyncStream<[UInt8]>
    private let channel: any Channel
    private let input: AsyncStream<[UInt8]>.Continuation
    private let waiting = NIOLockedValueBox(0)
    private let isDiscarding = NIOLockedValueBox(false)

    /// Bytes that may wait; then the socket is not read any further until half are taken.
    private static let waitingMax = 4 * 1_024 * 1_024
    /// What a piece takes beside its bytes, of which it may have none.
    private static let pieceOverhead = 128

    package init(channel: any Channel) {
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

    /// The taker says so of each piece.
    package func didTake(_ piece: [UInt8]) {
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
