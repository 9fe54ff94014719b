/// Text as the kernel, HTTP peers and Go read it: as UTF-8 bytes.
///
/// The standard library's methods work on grapheme clusters. They miss a slash after U+0600 or
/// before U+0301, and a line feed after a carriage return, and they take U+212A for a "K".
extension StringProtocol {
    @inlinable public func hasBytePrefix(_ prefix: some StringProtocol) -> Bool {
        utf8.starts(with: prefix.utf8)
    }

    @inlinable public func hasByteSuffix(_ suffix: some StringProtocol) -> Bool {
        utf8[byteIndex(utf8.count - suffix.utf8.count)...].elementsEqual(suffix.utf8)
    }

    @inlinable public func containsBytes(_ text: String) -> Bool { firstByteIndex(of: text) != nil }

    /// Where the text first starts.
    @inlinable public func firstByteIndex(of text: String) -> Index? {
        guard let first = text.utf8.first else { return startIndex }
        var rest: UTF8View.SubSequence = utf8[...]
        while let found = rest.firstIndex(of: first) {
            if rest[found...].starts(with: text.utf8) { return found }
            rest = rest[found...].dropFirst()
        }
        return nil
    }

    /// - Parameter character: must be ASCII, as in the other methods that take a scalar.
    @inlinable public func lastByteIndex(of character: Unicode.Scalar) -> Index? {
        utf8.indices.reduce(nil) { utf8[$1] == UInt8(ascii: character) ? $1 : $0 }
    }

    /// All of the text if it lacks the character.
    @inlinable public func prefix(beforeByte character: Unicode.Scalar) -> SubSequence {
        self[..<(utf8.firstIndex(of: UInt8(ascii: character)) ?? endIndex)]
    }

    /// Starts with the first such character; empty if there is none.
    @inlinable public func suffix(fromByte character: Unicode.Scalar) -> SubSequence {
        self[(utf8.firstIndex(of: UInt8(ascii: character)) ?? endIndex)...]
    }

    /// A cut inside a scalar moves to its start, here and in ``dropLastBytes(_:)``.
    @inlinable public func dropFirstBytes(_ count: Int = 1) -> SubSequence {
        self[byteIndex(count)...]
    }

    @inlinable public func dropLastBytes(_ count: Int = 1) -> SubSequence {
        self[..<byteIndex(utf8.count - count)]
    }

    /// The parameters are those of `split`.
    @inlinable public func splitBytes(
        separator: String, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true
    ) -> [SubSequence] {
        precondition(!separator.isEmpty, "empty separator")
        var parts: [SubSequence] = []
        var start: Index = startIndex
        while parts.count < maxSplits, let end = self[start...].firstByteIndex(of: separator) {
            if start < end || !omittingEmptySubsequences { parts.append(self[start..<end]) }
            start = utf8.index(end, offsetBy: separator.utf8.count)
        }
        if start < endIndex || !omittingEmptySubsequences { parts.append(self[start...]) }
        return parts
    }

    /// C functions would read such a text only up to there.
    @inlinable public var containsNUL: Bool { utf8.contains(0) }

    @inlinable func byteIndex(_ offset: Int) -> Index {
        utf8.index(startIndex, offsetBy: Swift.max(0, offset), limitedBy: endIndex) ?? endIndex
    }
}

extension String {
    /// Whether the bytes are equal. `==` also equates different Unicode normalizations.
    public func isExactly(_ other: String) -> Bool {
        guard utf8.count == other.utf8.count else { return false }
        // Every other spelling of an ASCII text is longer.
        return utf8Span.isKnownASCII ? self == other : utf8.elementsEqual(other.utf8)
    }
}

/// A user's text as a key of a set or dictionary, which is compared by its bytes.
public struct ExactText: Hashable, Comparable, Sendable {
    public let text: String

    public init(_ text: String) { self.text = text }

    public static func == (left: ExactText, right: ExactText) -> Bool {
        left.text.isExactly(right.text)
    }

    public static func < (left: ExactText, right: ExactText) -> Bool {
        left.text.utf8Span.isKnownASCII && right.text.utf8Span.isKnownASCII
            ? left.text < right.text : left.text.utf8.lexicographicallyPrecedes(right.text.utf8)
    }

    public func hash(into hasher: inout Hasher) {
        text.utf8.span.withUnsafeBytes { hasher.combine(bytes: $0) }
        hasher.combine(UInt8(0xFF))
    }
}
