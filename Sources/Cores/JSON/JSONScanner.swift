/// Walks JSON text that podmesh has written, and so has no spaces, without making values of it.
///
/// On other bytes its results mean nothing, but it stays within them and comes to an end.
public struct JSONScanner {
    public let bytes: UnsafeBufferPointer<UInt8>
    public var position: Int

    @inlinable
    public init(_ bytes: UnsafeBufferPointer<UInt8>, at position: Int = 0) {
        (self.bytes, self.position) = (bytes, position)
    }

    /// The byte at the position, or zero at the end.
    @inlinable
    public var next: UInt8 { position < bytes.count ? bytes[position] : 0 }

    @inlinable
    public subscript(range: Range<Int>) -> UnsafeBufferPointer<UInt8> {
        UnsafeBufferPointer(rebasing: bytes[range])
    }

    /// Moves from an array's start, or from behind an element, to the next one. After the last, it
    /// leaves the array and returns false.
    @inlinable
    public mutating func nextElement() -> Bool {
        let mark: UInt8 = next
        guard mark != 0 else { return false }
        position += 1
        // Brackets and braces differ in one bit.
        guard mark | 0x20 == UInt8(ascii: "{") else { return mark == UInt8(ascii: ",") }
        guard next | 0x20 == UInt8(ascii: "}") else { return true }
        position += 1
        return false
    }

    /// The same in an object: moves to the next member's value, and returns its name.
    @inlinable
    public mutating func nextMember() -> Text? {
        guard nextElement() else { return nil }
        let name: Text = readText()
        if next == UInt8(ascii: ":") { position += 1 }
        return name
    }

    /// Moves to the value of a later member of the object; false if it has none of that name.
    public mutating func find(_ name: StaticString) -> Bool {
        while let member = nextMember() {
            if name.withUTF8Buffer({ PlainText.isSame($0, self[member.range]) }) { return true }
            skipValue()
        }
        return false
    }

    /// A string as it is written, without its quotes.
    public struct Text {
        public let range: Range<Int>
        public let hasEscapes: Bool
    }

    /// Passes the string at the position.
    public mutating func readText() -> Text {
        let raw: UnsafeRawBufferPointer = UnsafeRawBufferPointer(bytes)
        let start: Int = min(position + 1, bytes.count)
        var (end, hasEscapes): (Int, Bool) = (start, false)
        while end < bytes.count {
            if end &+ 8 <= bytes.count {
                let word: UInt64 = raw.loadUnaligned(fromByteOffset: end, as: UInt64.self)
                let stops: UInt64 = PlainText.stops(in: word)
                end &+= stops.trailingZeroBitCount / 8
                guard stops != 0 else { continue }
            }
            guard bytes[end] != UInt8(ascii: "\"") else { break }
            let isEscape: Bool = bytes[end] == UInt8(ascii: "\\")
            hasEscapes = hasEscapes || isEscape
            end &+= isEscape ? 2 : 1
        }
        position = min(end + 1, bytes.count)
        return Text(range: start..<min(end, bytes.count), hasEscapes: hasEscapes)
    }

    /// Passes the value at the position, and returns where it stands.
    @discardableResult
    public mutating func skipValue() -> Range<Int> {
        let start: Int = position
        var depth: Int = 0
        while position < bytes.count {
            switch bytes[position] {
            case UInt8(ascii: "\""):
                _ = readText()
                continue
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth &+= 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                guard depth > 0 else { return start..<position }
                depth &-= 1
            case UInt8(ascii: ",") where depth == 0: return start..<position
            default: break
            }
            position &+= 1
        }
        return start..<position
    }

    /// The value that stands there; null if it is malformed.
    public func parse(_ range: Range<Int>) -> JSON {
        (try? JSON(parsing: Array(self[range]), limits: .trusted)) ?? .null
    }
}
