import CZlib

/// One end of a raw DEFLATE stream (RFC 1951) that is cut into pieces at byte boundaries. A piece
/// leaves out the four bytes that every flush ends with, as in RFC 7692, section 7.2.1.
final class DeflateStream {
    enum Direction {
        case deflate
        case inflate
    }

    /// How far back a piece may refer.
    static let windowBytes: Int = 1 << Int(MAX_WBITS)
    /// The most that one stored block holds.
    static let pieceBytesMax: Int = Int(UInt16.max)
    private static let flushEnd: [UInt8] = [0, 0, 0xFF, 0xFF]
    private static let level: Int32 = 6
    private static let memoryLevel: Int32 = 8

    private let direction: Direction
    /// zlib keeps this address between calls.
    private let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)

    init(_ direction: Direction) {
        self.direction = direction
        stream.initialize(to: z_stream())
        let size: Int32 = Int32(MemoryLayout<z_stream>.size)
        let status: Int32 =
            switch direction {
            case .deflate:
                deflateInit2_(
                    stream, Self.level, Z_DEFLATED, -MAX_WBITS, Self.memoryLevel,
                    Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
            case .inflate: inflateInit2_(stream, -MAX_WBITS, ZLIB_VERSION, size)
            }
        precondition(status == Z_OK, "zlib does not start: error \(status)")
    }

    deinit {
        _ = direction == .deflate ? deflateEnd(stream) : inflateEnd(stream)
        stream.deallocate()
    }

    /// - Parameter plain: not empty.
    func compress(_ plain: [UInt8]) -> ArraySlice<UInt8> {
        // The bound does not count the flush.
        let bound: Int = Int(deflateBound(stream, UInt(plain.count))) + 16
        guard let piece = run(plain, outputBytesMax: bound) else {
            preconditionFailure("zlib does not compress \(plain.count) bytes into \(bound)")
        }
        return piece.dropLast(Self.flushEnd.count)
    }

    /// Nil unless the piece holds exactly `count` bytes. The stream is then of no further use.
    func decompress(_ piece: ArraySlice<UInt8>, count: Int) -> [UInt8]? {
        let plain: [UInt8]? = run(piece + Self.flushEnd, outputBytesMax: count)
        return plain?.count == count ? plain : nil
    }

    /// A piece that refers to nothing before it: a stored block, and the empty one of a flush.
    static func uncompressedPiece(_ plain: [UInt8]) -> [UInt8] {
        let (low, high): (UInt8, UInt8) = (UInt8(plain.count & 0xFF), UInt8(plain.count >> 8))
        return [0, low, high, ~low, ~high] + plain + [0]
    }

    static func checksum(_ plain: [UInt8]) -> UInt32 {
        UInt32(crc32(0, plain, UInt32(plain.count)))
    }

    private func run(_ input: [UInt8], outputBytesMax: Int) -> [UInt8]? {
        var status: Int32 = Z_OK
        // Only space that is left over shows that zlib has written everything.
        let capacity: Int = outputBytesMax + 1
        let output: [UInt8] = Array(unsafeUninitializedCapacity: capacity) { output, count in
            input.withUnsafeBufferPointer { input in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.pointee.avail_in = UInt32(input.count)
                stream.pointee.next_out = output.baseAddress
                stream.pointee.avail_out = UInt32(capacity)
                status =
                    direction == .deflate
                    ? deflate(stream, Z_SYNC_FLUSH) : inflate(stream, Z_SYNC_FLUSH)
            }
            count = capacity - Int(stream.pointee.avail_out)
        }
        let isWhole: Bool = stream.pointee.avail_in == 0 && stream.pointee.avail_out > 0
        return status == Z_OK && isWhole ? output : nil
    }
}
