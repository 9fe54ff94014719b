/// What is wrong with bytes from outside: what was expected, and where.
public struct DecodeError: Error, Equatable, Sendable, CustomStringConvertible {
    public let expected: String
    public let offset: Int

    public init(expected: String, offset: Int) {
        self.expected = expected
        self.offset = offset
    }

    public var description: String { "expected \(expected) at byte \(offset)" }
}

/// Reads integers, strings and blobs from bytes that may be hostile: every read is bounded and
/// throws instead of trapping. Integers are little-endian; lengths are LEB128 varints.
public struct ByteReader: ~Copyable {
    private let bytes: ArraySlice<UInt8>
    private var position: Int

    public init(_ bytes: [UInt8]) { self.init(bytes[...]) }

    public init(_ bytes: ArraySlice<UInt8>) {
        self.bytes = bytes
        position = bytes.startIndex
    }

    /// Bytes read so far.
    public var offset: Int { position - bytes.startIndex }
    public var remaining: Int { bytes.endIndex - position }
    public var isAtEnd: Bool { remaining == 0 }

    public mutating func readByte() throws(DecodeError) -> UInt8 {
        guard remaining >= 1 else { throw DecodeError(expected: "a byte", offset: offset) }
        defer { position += 1 }
        return bytes[position]
    }

    /// An integer of at most 64 bits.
    @inlinable
    public mutating func readInteger<Integer: FixedWidthInteger>(
        _ type: Integer.Type = Integer.self
    ) throws(DecodeError) -> Integer {
        Integer(truncatingIfNeeded: try readWord(Integer.bitWidth / 8))
    }

    /// An integer of so many bytes, at most eight.
    public mutating func readWord(_ size: Int) throws(DecodeError) -> UInt64 {
        guard remaining >= size else {
            throw DecodeError(expected: "\(size) bytes", offset: offset)
        }
        let start = offset
        position += size
        return bytes.withUnsafeBytes { raw in
            guard size > 0, start + 8 <= raw.count else {
                return (0..<size).reduce(0) { $0 | UInt64(raw[start + $1]) << UInt64(8 * $1) }
            }
            let word = raw.loadUnaligned(fromByteOffset: start, as: UInt64.self)
            return UInt64(littleEndian: word) & (.max >> UInt64(64 - 8 * size))
        }
    }

    /// An unsigned LEB128 varint of at most ten bytes.
    public mutating func readVarint() throws(DecodeError) -> UInt64 {
        let start = offset
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while true {
            let byte = try readByte()
            guard shift < 63 || byte <= 1 else {
                throw DecodeError(expected: "a varint of 64 bits", offset: start)
            }
            value |= UInt64(byte & 0x7F) << shift
            if byte & 0x80 == 0 { return value }
            shift += 7
        }
    }

    /// A count or length that must not exceed `limit`, so that a forged one allocates nothing.
    public mutating func readCount(atMost limit: Int) throws(DecodeError) -> Int {
        let start = offset
        let value = try readVarint()
        guard value <= UInt64(limit) else {
            throw DecodeError(expected: "a count of at most \(limit)", offset: start)
        }
        return Int(value)
    }

    /// A length-prefixed blob of at most `limit` bytes.
    public mutating func readBytes(atMost limit: Int) throws(DecodeError) -> [UInt8] {
        try readRaw(readCount(atMost: limit))
    }

    /// Exactly `count` bytes without a prefix.
    public mutating func readRaw(_ count: Int) throws(DecodeError) -> [UInt8] {
        guard count >= 0, remaining >= count else {
            throw DecodeError(expected: "\(count) bytes", offset: offset)
        }
        defer { position += count }
        return Array(bytes[position..<position + count])
    }

    /// A length-prefixed UTF-8 string of at most `limit` bytes.
    public mutating func readString(atMost limit: Int) throws(DecodeError) -> String {
        let start = offset
        let count = try readCount(atMost: limit)
        guard remaining >= count else {
            throw DecodeError(expected: "\(count) bytes", offset: offset)
        }
        let raw = bytes[position..<position + count]
        guard let text = try? UTF8Span(validating: raw.span) else {
            throw DecodeError(expected: "UTF-8 text", offset: start)
        }
        position += count
        return String(copying: text)
    }

    public mutating func readBool() throws(DecodeError) -> Bool {
        let start = offset
        switch try readByte() {
        case 0: return false
        case 1: return true
        default: throw DecodeError(expected: "a boolean", offset: start)
        }
    }

    /// Refuses bytes behind the last field.
    public func expectEnd() throws(DecodeError) {
        guard isAtEnd else { throw DecodeError(expected: "the end", offset: offset) }
    }
}

/// Writes what ``ByteReader`` reads.
public struct ByteWriter: Sendable {
    public private(set) var bytes: [UInt8] = []

    public init(capacity: Int = 0) { bytes.reserveCapacity(capacity) }

    /// Gives away what was written so far and begins again.
    public mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    public mutating func writeByte(_ byte: UInt8) { bytes.append(byte) }

    /// An integer of at most 64 bits.
    @inlinable
    public mutating func writeInteger<Integer: FixedWidthInteger>(_ value: Integer) {
        writeWord(UInt64(truncatingIfNeeded: value), Integer.bitWidth / 8)
    }

    /// The lowest `size` bytes of an integer.
    public mutating func writeWord(_ value: UInt64, _ size: Int) {
        var rest = value
        for _ in 0..<size {
            bytes.append(UInt8(truncatingIfNeeded: rest))
            rest >>= 8
        }
    }

    public mutating func writeVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    public mutating func writeCount(_ count: Int) { writeVarint(UInt64(count)) }

    public mutating func writeBool(_ value: Bool) { bytes.append(value ? 1 : 0) }

    public mutating func writeString(_ text: String) {
        writeCount(text.utf8.count)
        bytes.append(contentsOf: text.utf8)
    }

    /// A blob with its length in front.
    public mutating func writeBytes(_ blob: some Collection<UInt8>) {
        writeCount(blob.count)
        bytes.append(contentsOf: blob)
    }

    /// Bytes without a length.
    public mutating func writeRaw(_ raw: some Sequence<UInt8>) { bytes.append(contentsOf: raw) }

    // Most blobs are arrays, and an unspecialised generic would copy them byte by byte.

    public mutating func writeBytes(_ blob: [UInt8]) {
        writeCount(blob.count)
        bytes.append(contentsOf: blob)
    }

    public mutating func writeRaw(_ raw: [UInt8]) { bytes.append(contentsOf: raw) }
}
