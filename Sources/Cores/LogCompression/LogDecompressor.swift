package import Base
package import Raft

/// Decodes the Raft messages of one connection, in their order, whether a ``LogCompressor`` made
/// them or `RaftCodec`. After an error the connection must be closed.
package final class LogDecompressor {
    /// Most connections never carry a compressed frame.
    private lazy var stream: DeflateStream = DeflateStream(.inflate)

    package init() {}

    package func message(in frame: [UInt8]) throws(DecodeError) -> RaftMessage {
        guard frame.first == LogCompressor.frameKind else { return try RaftCodec.decode(frame) }
        guard case .append(var append) = try RaftCodec.decode(Array(frame.dropFirst())) else {
            throw DecodeError(expected: "an append", offset: 1)
        }
        var bytesLeft: Int = RaftCodec.messageBytesMax
        for position in append.entries.indices {
            guard case .command(let packed) = append.entries[position].payload else { continue }
            let command: [UInt8] = try unpack(packed, bytesMax: max(0, bytesLeft))
            bytesLeft -= command.count
            append.entries[position].payload = .command(command)
        }
        return .append(append)
    }

    private func unpack(_ packed: [UInt8], bytesMax: Int) throws(DecodeError) -> [UInt8] {
        var reader: ByteReader = ByteReader(packed)
        switch try reader.readByte() {
        case LogCompressor.plainTag: return try reader.readRaw(reader.remaining)
        case LogCompressor.pieceTag:
            let count: Int = try reader.readCount(
                atMost: min(bytesMax, DeflateStream.pieceBytesMax))
            let checksum: UInt32 = try reader.readInteger()
            // With a wrong window a piece still decompresses, but into another command.
            guard let command = stream.decompress(packed[reader.offset...], count: count),
                DeflateStream.checksum(command) == checksum
            else { throw DecodeError(expected: "a command with its checksum", offset: 0) }
            return command
        default: throw DecodeError(expected: "a packed command", offset: 0)
        }
    }
}
