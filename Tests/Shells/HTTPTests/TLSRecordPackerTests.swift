import HTTP
import NIOCore
import NIOEmbedded
import Testing

/// What the handler of TLS is given at one time, and what the socket then gets.
@Suite("Packing of TLS records")
struct TLSRecordPackerTests {
    private static let full = TLSRecordPacker.recordBytesMax

    /// Notes how many bytes each flush brings.
    private final class Meter: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        var flushes: [Int] = []
        var onFlush: () -> Void = {}
        private var count = 0

        func write(
            context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?
        ) {
            count += unwrapOutboundIn(data).readableBytes
            context.write(data, promise: promise)
        }

        func flush(context: ChannelHandlerContext) {
            flushes.append(count)
            count = 0
            onFlush()
            context.flush()
        }
    }

    private struct Connection {
        let channel = EmbeddedChannel()
        let socket = Meter()
        let tls = Meter()

        init() throws {
            try channel.pipeline.syncOperations.addHandler(socket)
            try TLSRecordPacker.add(around: tls, to: channel)
        }

        func sent() throws -> [UInt8] {
            var bytes: [UInt8] = []
            while let part = try channel.readOutbound(as: ByteBuffer.self) {
                bytes += part.readableBytesView
            }
            return bytes
        }
    }

    @Test(arguments: [
        ([5], [5]), ([9, 500, 9, 0], [518]), ([0], [0]), ([full, 0], [full]),
        ([full, 1], [full, 1]), ([9, 2 * full, 9], [full, full, 18]),
    ])
    func `records are full, and leave together`(writes: [Int], records: [Int]) throws {
        let connection = try Connection()
        let parts = writes.map { count in (0..<count).map { UInt8($0 % 251) } }
        let written = parts.map { connection.channel.write(ByteBuffer(bytes: $0)) }
        #expect(connection.tls.flushes == [])
        connection.channel.flush()
        #expect(connection.tls.flushes == records)
        #expect(connection.socket.flushes == [writes.reduce(0, +)])
        #expect(try connection.sent() == parts.flatMap { $0 })
        for write in written { try write.wait() }
    }

    @Test func `what is written during a flush waits for its turn`() throws {
        let connection = try Connection()
        let long = [UInt8](repeating: 1, count: 2 * Self.full)
        connection.tls.onFlush = {
            connection.tls.onFlush = {}
            connection.channel.writeAndFlush(ByteBuffer(bytes: [2]), promise: nil)
        }
        connection.channel.writeAndFlush(ByteBuffer(bytes: long), promise: nil)
        #expect(try connection.sent() == long + [2])
    }

    @Test func `what was never flushed fails with the connection`() throws {
        let connection = try Connection()
        let written = connection.channel.write(ByteBuffer(bytes: [1]))
        _ = try connection.channel.finish()
        #expect(throws: ChannelError.ioOnClosedChannel) { try written.wait() }
    }
}
