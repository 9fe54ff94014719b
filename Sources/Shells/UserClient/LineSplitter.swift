import Glibc

/// Cuts a stream of bytes into lines.
package struct LineSplitter {
    private let lineBytesMax: Int
    /// The line that has not ended yet.
    package private(set) var rest: [UInt8] = []

    /// - Parameter lineBytesMax: a longer line is continued as another.
    package init(lineBytesMax: Int) { self.lineBytesMax = lineBytesMax }

    /// The lines that these bytes complete, without their line breaks.
    package mutating func lines(in bytes: [UInt8]) -> [[UInt8]] {
        var lines: [[UInt8]] = []
        var start: Int = 0
        while start < bytes.count {
            let room: Int = lineBytesMax - rest.count
            let lineBreak: Int? = Self.lineBreak(in: bytes[start...].prefix(room + 1))
            let end: Int = lineBreak ?? min(bytes.count, start + room)
            rest += bytes[start..<end]
            guard end < bytes.count else { break }
            lines.append(rest)
            rest = []
            start = lineBreak == nil ? end : end + 1
        }
        return lines
    }

    /// A first listing has many megabytes, and this target is not optimized.
    private static func lineBreak(in bytes: ArraySlice<UInt8>) -> Int? {
        bytes.withUnsafeBytes { buffer in
            guard let base = buffer.baseAddress, let found = memchr(base, 0x0A, buffer.count)
            else { return nil }
            return bytes.startIndex + (UnsafeRawPointer(found) - base)
        }
    }
}
