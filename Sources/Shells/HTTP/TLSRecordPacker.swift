package import NIOCore

/// Stands behind the handler of TLS and hands it what is flushed as full records, one by one.
///
/// swift-nio-ssl encrypts all that one flush brings into one buffer, and keeps that for as long as
/// the connection lasts: a client that lists and then watches would cost as much as its list. It
/// also makes a record of every write, and HTTP/2 writes the head of each frame by itself. See
/// decision 49.
///
/// Confined to its channel's event loop.
package final class TLSRecordPacker: ChannelOutboundHandler {
    package typealias OutboundIn = ByteBuffer
    package typealias OutboundOut = ByteBuffer

    private typealias Write = (bytes: ByteBuffer, promise: EventLoopPromise<Void>?)

    /// With what any cipher adds, it fits into the 16 KiB that the library's buffer begins with.
    package static let recordBytesMax = 16_384 - 128

    private let gate: FlushGate
    private var writes = CircularBuffer<Write>(initialCapacity: 1)
    private var isFlushing = false

    private init(_ gate: FlushGate) { self.gate = gate }

    /// Adds a handler of TLS with what it needs on either side.
    package static func add(around tls: any ChannelHandler, to channel: any Channel) throws {
        let gate = FlushGate()
        try channel.pipeline.syncOperations.addHandlers(gate, tls, TLSRecordPacker(gate))
    }

    /// Ends a connection at once. TLS would wait for its goodbye to be read, and with it all that
    /// the client has not read before.
    static func abort(_ connection: any Channel) {
        connection.eventLoop.execute {
            let gate = try? connection.pipeline.syncOperations.context(handlerType: FlushGate.self)
            if let gate { gate.close(promise: nil) } else { connection.close(promise: nil) }
        }
    }

    package func write(
        context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?
    ) {
        writes.append((unwrapOutboundIn(data), promise))
    }

    package func flush(context: ChannelHandlerContext) {
        // Whoever hears of a record may write and flush; that must not overtake the next record.
        guard !isFlushing else { return }
        isFlushing = true
        defer { isFlushing = false }
        while !writes.isEmpty {
            let record = takeRecord()
            gate.isShut = !writes.isEmpty
            context.writeAndFlush(wrapOutboundOut(record.bytes), promise: record.promise)
        }
    }

    package func handlerRemoved(context: ChannelHandlerContext) {
        while let write = writes.popFirst() { write.promise?.fail(ChannelError.ioOnClosedChannel) }
    }

    /// The first bytes that wait, with the promises of the writes that end among them.
    private func takeRecord() -> Write {
        var record = take(countMax: Self.recordBytesMax)
        while let next = writes.first {
            let room = Self.recordBytesMax - record.bytes.readableBytes
            guard room > 0 || next.bytes.readableBytes == 0 else { break }
            let more = take(countMax: room)
            record.bytes.writeImmutableBuffer(more.bytes)
            record.promise.setOrCascade(to: more.promise)
        }
        return record
    }

    /// The first write, or the beginning of one that is longer.
    private func take(countMax: Int) -> Write {
        let first = writes.startIndex
        guard writes[first].bytes.readableBytes > countMax,
            let part = writes[first].bytes.readSlice(length: countMax)
        else { return writes.removeFirst() }
        return (part, nil)
    }
}

/// Stands before the handler of TLS and lets the records of one flush leave in one system call.
private final class FlushGate: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    var isShut = false

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        var record = unwrapOutboundIn(data)
        // A short record that waits for a slow reader would hold the room of a full one.
        if record.readableBytes < TLSRecordPacker.recordBytesMax / 2 {
            record = record.withUnsafeReadableBytes { ByteBuffer(bytes: $0) }
        }
        context.write(wrapOutboundOut(record), promise: promise)
    }

    func flush(context: ChannelHandlerContext) {
        if !isShut { context.flush() }
    }
}
