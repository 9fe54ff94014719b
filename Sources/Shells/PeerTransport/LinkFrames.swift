package import NIOCore

/// Takes frames out of the bytes of a link, in whatever pieces they come: a length of four bytes,
/// big-endian, then that many bytes.
package struct LinkFrames {
    /// A frame holds one Raft message: a batch of entries or a chunk of a snapshot.
    static let frameBytesMax = 8 * 1024 * 1024

    package struct TooLarge: Error {
        let bytes: UInt32
    }

    /// What no whole frame was made of yet.
    private var rest = ByteBuffer()

    package init() {}

    package mutating func append(_ bytes: ByteBuffer) {
        if rest.readableBytes == 0 {
            rest = bytes
        } else {
            rest.discardReadBytes()
            rest.writeImmutableBuffer(bytes)
        }
    }

    /// The next frame; nil when it is not there yet.
    package mutating func next() throws(TooLarge) -> [UInt8]? {
        let start = rest.readerIndex
        guard let length = rest.getInteger(at: start, as: UInt32.self) else { return nil }
        guard length <= Self.frameBytesMax else { throw TooLarge(bytes: length) }
        guard let frame = rest.getBytes(at: start + 4, length: Int(length)) else { return nil }
        rest.moveReaderIndex(forwardBy: 4 + frame.count)
        // What is read is not kept until the peer says more.
        if rest.readableBytes == 0 { rest = ByteBuffer() }
        return frame
    }
}

extension ByteBuffer {
    /// Writes a frame as ``LinkFrames`` reads it.
    package mutating func writeFrame(_ frame: [UInt8]) {
        writeInteger(UInt32(frame.count))
        writeBytes(frame)
    }
}
