package import Base

/// The parts of one line of a container's log file, as CRI defines it:
///
///     2026-11-21T07:13:26.896763313Z stdout F the text
///
/// The tag is `F` for the end of a line and `P` for a part of one that was too long. Further tags
/// may follow after a colon.
package struct CRILine {
    package let isError: Bool
    /// False for a part whose rest follows in the next line of the same stream.
    package let isComplete: Bool
    package let text: UnsafeBufferPointer<UInt8>
    private let stamp: UnsafeBufferPointer<UInt8>

    /// It is read on demand, since a search needs few of them.
    package var time: WallTime? { WallTime(rfc3339Bytes: stamp) }

    /// Nil for bytes that are no such line, as a power cut leaves them.
    package init?(_ line: UnsafeBufferPointer<UInt8>) {
        guard let end = line.index(of: .blank, from: 0), end + 9 <= line.count else { return nil }
        let stream: UInt64 = UnsafeRawBufferPointer(line)
            .loadUnaligned(fromByteOffset: end, as: UInt64.self).bigEndian
        // " stdout " and " stderr ".
        isError = stream == 0x2073_7464_6572_7220
        guard isError || stream == 0x2073_7464_6F75_7420 else { return nil }
        let tag: Int = end + 8
        let tagEnd: Int = line.index(of: .blank, from: tag) ?? line.count
        isComplete = line[tag] == UInt8(ascii: "F")
        guard isComplete || line[tag] == UInt8(ascii: "P"),
            tagEnd == tag + 1 || line[tag + 1] == UInt8(ascii: ":")
        else { return nil }
        stamp = line.part(0..<end)
        text = line.part(min(line.count, tagEnd + 1)..<line.count)
    }
}

extension UInt8 {
    static var blank: UInt8 { 0x20 }
    static var lineFeed: UInt8 { 0x0A }
}

extension UnsafeBufferPointer<UInt8> {
    func part(_ range: Range<Int>) -> UnsafeBufferPointer<UInt8> {
        UnsafeBufferPointer(rebasing: self[range])
    }

    /// Looks at eight bytes at a time.
    func index(of byte: UInt8, from start: Int) -> Int? {
        let ones: UInt64 = 0x0101_0101_0101_0101
        var position: Int = start
        while position &+ 8 <= count {
            let word: UInt64 =
                UnsafeRawBufferPointer(self)
                .loadUnaligned(fromByteOffset: position, as: UInt64.self).littleEndian
                ^ (ones &* UInt64(byte))
            let found: UInt64 = (word &- ones) & ~word & (ones << 7)
            if found != 0 { return position &+ found.trailingZeroBitCount >> 3 }
            position &+= 8
        }
        return (position..<Swift.max(position, count)).first { self[$0] == byte }
    }

    /// Visits the lines that have ended, and returns how many bytes they have.
    @inline(__always) func forEachLine(_ body: (UnsafeBufferPointer<UInt8>) -> Void) -> Int {
        var start: Int = 0
        while let end = index(of: .lineFeed, from: start) {
            body(part(start..<end))
            start = end + 1
        }
        return start
    }
}
