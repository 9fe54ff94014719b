import Base
package import Raft
import Store

/// What the other end of one connection holds of a ``LogCompressor``'s stream, without a gap. Each
/// connection starts with a new window, and so does one on which a frame was dropped.
package struct LogWindow: Sendable {
    private var start: Int = 0
    private var end: Int = 0

    package init() {}

    /// Adds these bytes of the stream. Returns whether the window held all that they may refer to.
    fileprivate mutating func advance(over range: Range<Int>) -> Bool {
        if range.lowerBound != end { start = range.lowerBound }
        end = range.upperBound
        return start == 0 || range.lowerBound - start >= DeflateStream.windowBytes
    }
}

/// Compresses a leader's appends. Each command goes once into one DEFLATE stream, however many
/// members get it, so the CPU cost does not grow with the cluster. A connection can enter that
/// stream anywhere: it gets commands uncompressed until its ``LogWindow`` is full.
///
///     frame     66, then an append as `RaftCodec` encodes it, with each command packed
///     command   0 bytes                                  outside the stream
///               1 count(varint) crc32(u32) piece         see ``DeflateStream``
///
/// Secrets and podmesh's own keys stay outside the stream. Otherwise a user who can write objects
/// and observe the traffic could guess them from its size (CRIME).
package final class LogCompressor {
    private struct Piece {
        let packed: [UInt8]
        /// Where its command is in the uncompressed stream.
        let range: Range<Int>
    }

    /// No Raft message, store call or gossip state begins with it.
    package static let frameKind: UInt8 = 66
    static let plainTag: UInt8 = 0
    static let pieceTag: UInt8 = 1
    /// Beyond either limit the older half is forgotten; a member that still needs those entries
    /// gets them uncompressed.
    private static let entriesMax: Int = 16_384
    private static let bytesMax: Int = 4 << 20

    private lazy var stream: DeflateStream = DeflateStream(.deflate)
    private var streamBytes: Int = 0
    /// Consecutive entries from `firstIndex` on; those outside the stream have no piece.
    private var recent: [(term: UInt64, piece: Piece?)] = []
    private var firstIndex: UInt64 = 0
    private var recentBytes: Int = 0

    package init() {}

    /// The frame for the connection with that window.
    package func frame(of append: RaftAppend, for window: inout LogWindow) -> [UInt8] {
        var packed: RaftAppend = append
        packed.entries = append.entries.map { entry in
            let piece: Piece? = piece(of: entry)
            guard case .command(let command) = entry.payload else { return entry }
            let bytes: [UInt8]
            if let piece {
                bytes =
                    window.advance(over: piece.range)
                    ? piece.packed
                    : Self.pack(command, DeflateStream.uncompressedPiece(command)[...])
            } else {
                bytes = [Self.plainTag] + command
            }
            return RaftEntry(index: entry.index, term: entry.term, payload: .command(bytes))
        }
        return [Self.frameKind] + RaftCodec.encode(.append(packed))
    }

    /// Index and term identify an entry (Raft §5.3). Only entries newer than all before enter the
    /// stream: an old one for a member that is behind would leave a gap in every other window.
    private func piece(of entry: RaftEntry) -> Piece? {
        let nextIndex: UInt64 = firstIndex + UInt64(recent.count)
        if (firstIndex..<nextIndex).contains(entry.index) {
            let (term, piece) = recent[Int(entry.index - firstIndex)]
            if term == entry.term { return piece }
        }
        guard (entry.term, entry.index) >= (recent.last?.term ?? 0, nextIndex) else { return nil }
        if entry.index != nextIndex {
            forget(recent.count)
            firstIndex = entry.index
        } else if recent.count >= Self.entriesMax || recentBytes >= Self.bytesMax {
            forget(recent.count / 2)
        }
        let piece: Piece? = compress(entry)
        recent.append((entry.term, piece))
        recentBytes += piece?.packed.count ?? 0
        return piece
    }

    private func forget(_ count: Int) {
        for (_, piece) in recent.prefix(count) { recentBytes -= piece?.packed.count ?? 0 }
        recent.removeFirst(count)
        firstIndex += UInt64(count)
    }

    /// Larger commands would hold up the daemon's loop, and share nothing with their neighbours.
    private func compress(_ entry: RaftEntry) -> Piece? {
        guard case .command(let command) = entry.payload,
            command.count <= DeflateStream.pieceBytesMax,
            let transaction = try? Transaction(decoding: command),
            !transaction.operations.contains(where: { Self.isConfidential($0.key) })
        else { return nil }
        defer { streamBytes += command.count }
        return Piece(
            packed: Self.pack(command, stream.compress(command)),
            range: streamBytes..<streamBytes + command.count)
    }

    private static func isConfidential(_ key: Key) -> Bool {
        key.resource == "secrets" || key.resource == "keyrings"
    }

    private static func pack(_ command: [UInt8], _ piece: ArraySlice<UInt8>) -> [UInt8] {
        var writer: ByteWriter = ByteWriter(capacity: piece.count + 8)
        writer.writeByte(pieceTag)
        writer.writeCount(command.count)
        writer.writeInteger(DeflateStream.checksum(command))
        return writer.bytes + piece
    }
}
