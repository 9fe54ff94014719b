/// Numbers by which names are told apart: equal names have equal marks, different ones seldom do.
/// Kept of the objects that are being read, innermost last.
///
/// Whoever has one calls ``discard()`` in the end.
struct JSONMarks {
    private var base: UnsafeMutablePointer<UInt32>?
    private var capacity = 0
    private(set) var count = 0

    mutating func push(_ mark: UInt32) {
        if count == capacity { grow() }
        base?[count] = mark
        count += 1
    }

    private mutating func grow() {
        let larger = max(64, capacity * 2)
        let fresh = UnsafeMutablePointer<UInt32>.allocate(capacity: larger)
        if let base {
            fresh.moveInitialize(from: base, count: count)
            base.deallocate()
        }
        base = fresh
        capacity = larger
    }

    mutating func drop(to start: Int) { count = start }

    mutating func discard() { base?.deallocate() }

    /// Whether one of the marks from there on occurs twice. Of many it says so without a look.
    func holdsTwice(from start: Int) -> Bool {
        guard let base else { return false }
        guard count - start <= 64 else { return true }
        for right in start..<count {
            let mark = base[right]
            for left in start..<right where base[left] == mark { return true }
        }
        return false
    }
}

extension JSONMarks {
    /// Where the plain ASCII text ends that begins there, at a quote, a backslash, a control
    /// character or a part of another letter, and the mark of that text. Eight bytes are looked at
    /// together.
    @inline(__always)
    static func plainText(
        _ bytes: UnsafeBufferPointer<UInt8>, from start: Int
    ) -> (end: Int, mark: UInt32) {
        let raw = UnsafeRawBufferPointer(bytes)
        var index = start
        var mark: UInt64 = 0
        while index + 8 <= bytes.count {
            let word = raw.loadUnaligned(fromByteOffset: index, as: UInt64.self)
            let stops = PlainText.stops(in: word)
            guard stops == 0 else {
                let length = stops.trailingZeroBitCount / 8
                let rest = word & (1 << UInt64(8 * length) &- 1)
                return (index + length, finished(mixed(mark, rest)))
            }
            mark = mixed(mark, word)
            index += 8
        }
        var rest: UInt64 = 0
        var shift: UInt64 = 0
        while index < bytes.count {
            let byte = bytes[index]
            if byte < 0x20 || byte >= 0x80 || byte == 0x22 || byte == 0x5C { break }
            rest |= UInt64(byte) << shift
            shift += 8
            index += 1
        }
        return (index, finished(mixed(mark, rest)))
    }

    /// The same mark for a text of any letters.
    static func mark(of text: String) -> UInt32 {
        var text = text
        return text.withUTF8 { bytes in
            let raw = UnsafeRawBufferPointer(bytes)
            var mark: UInt64 = 0
            var index = 0
            while index + 8 <= raw.count {
                mark = mixed(mark, raw.loadUnaligned(fromByteOffset: index, as: UInt64.self))
                index += 8
            }
            var rest: UInt64 = 0
            for position in index..<raw.count {
                rest |= UInt64(raw[position]) << UInt64(8 * (position - index))
            }
            return finished(mixed(mark, rest))
        }
    }

    private static func mixed(_ mark: UInt64, _ word: UInt64) -> UInt64 {
        let product = (mark ^ word) &* 0x9E37_79B9_7F4A_7C15
        return product ^ product >> 29
    }

    private static func finished(_ mark: UInt64) -> UInt32 {
        UInt32(truncatingIfNeeded: mark ^ mark >> 32)
    }
}
