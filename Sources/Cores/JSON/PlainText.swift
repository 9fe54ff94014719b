/// Text that stands in JSON as it is: ASCII without quotes, backslashes and control characters.
enum PlainText {
    /// Of eight bytes of text, the top bits of those that are high, small, a quote or a backslash.
    /// Above the first such byte a bit may be set for nothing.
    @inline(__always)
    static func stops(in word: UInt64) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let quote = word ^ (ones &* 0x22)
        let backslash = word ^ (ones &* 0x5C)
        let isSmall = (word &- ones &* 0x20) & ~word
        let isQuote = (quote &- ones) & ~quote
        let isBackslash = (backslash &- ones) & ~backslash
        return (word | isSmall | isQuote | isBackslash) & 0x8080_8080_8080_8080
    }

    /// Whether two texts are the same, eight bytes at a time.
    @inline(__always)
    static func isSame(
        _ left: UnsafeBufferPointer<UInt8>, _ right: UnsafeBufferPointer<UInt8>
    ) -> Bool {
        guard left.count == right.count else { return false }
        let (left, right) = (UnsafeRawBufferPointer(left), UnsafeRawBufferPointer(right))
        func agree<Word: Equatable & BitwiseCopyable>(_: Word.Type, at index: Int) -> Bool {
            left.loadUnaligned(fromByteOffset: index, as: Word.self)
                == right.loadUnaligned(fromByteOffset: index, as: Word.self)
        }
        // The last word overlaps the one before it.
        guard left.count >= 8 else {
            guard left.count >= 4 else { return left.elementsEqual(right) }
            return agree(UInt32.self, at: 0) && agree(UInt32.self, at: left.count - 4)
        }
        var index = 0
        while index + 8 < left.count {
            guard agree(UInt64.self, at: index) else { return false }
            index += 8
        }
        return agree(UInt64.self, at: left.count - 8)
    }
}
