package import Base

/// The lines in which logs travel. A node sends `TIME POD CONTAINER STREAM MESSAGE`, and the server
/// puts the node's name behind the time. An empty line is a sign of life.
package enum LogWire {
    /// Ends what was written before the request. When following, new lines come after it.
    package static let caughtUp: [UInt8] = Array("=\n".utf8)
    package static let pulse: [UInt8] = [.lineFeed]
    /// A longer message is continued as another.
    static let messageBytesMax: Int = 256 << 10
    /// A time is a ``LogTime`` in so many hexadecimal digits.
    static let timeDigits: Int = 16

    /// Tells the client why lines are missing.
    package static func problem(_ text: String) -> [UInt8] {
        Array("!\(text.escapedForTerminal)\n".utf8)
    }

    static func append(_ time: LogTime, to output: inout [UInt8]) {
        for shift in stride(from: 60, through: 0, by: -4) {
            let digit: UInt8 = UInt8(truncatingIfNeeded: time >> LogTime(shift)) & 15
            output.append(digit + (digit < 10 ? 48 : 87))
        }
    }

    static func time(of line: UnsafeBufferPointer<UInt8>) -> LogTime? {
        guard line.count > timeDigits, line[timeDigits] == .blank else { return nil }
        var time: LogTime = 0
        for byte in line.part(0..<timeDigits) {
            let digit: UInt8 = byte &- (byte < 97 ? 48 : 87)
            guard digit < 16 else { return nil }
            time = time << 4 | LogTime(digit)
        }
        return time
    }
}

/// Nanoseconds since 1970.
package typealias LogTime = UInt64

extension WallTime {
    package var logTime: LogTime {
        LogTime(min(max(seconds, 0), 1 << 33)) * 1_000_000_000 + LogTime(clamping: nanoseconds)
    }

    init(_ time: LogTime) {
        self.init(seconds: Int64(time / 1_000_000_000), nanoseconds: Int32(time % 1_000_000_000))
    }
}

/// Whole lines of one source, which wait to be merged with those of others.
package struct LineQueue: Sendable {
    /// More lines may come, so no later line of another queue may pass while this one is empty.
    package var isOpen: Bool
    private var bytes: [UInt8] = []
    private var start: Int = 0
    /// Of the first line.
    private var time: LogTime?

    package init(isOpen: Bool) { self.isOpen = isOpen }

    package var isEmpty: Bool { time == nil }
    var byteCount: Int { bytes.count - start }

    package mutating func append(_ lines: [UInt8]) {
        bytes = isEmpty ? lines : bytes[start...] + lines
        start = 0
        time = bytes.withUnsafeBufferPointer(LogWire.time)
    }

    /// Moves lines up to a time in their order, until an open queue is empty.
    package static func merge(
        _ queues: inout [LineQueue], through limit: LogTime, into output: inout [UInt8]
    ) {
        while true {
            var (first, earliest, next): (Int?, LogTime, LogTime) = (nil, limit, limit)
            for index in queues.indices {
                guard let time = queues[index].time else {
                    if queues[index].isOpen { return }
                    continue
                }
                if time < earliest || (first == nil && time == earliest) {
                    (first, next, earliest) = (index, earliest, time)
                } else {
                    next = min(next, time)
                }
            }
            guard let first else { return }
            queues[first].move(through: next, into: &output)
        }
    }

    private mutating func move(through limit: LogTime, into output: inout [UInt8]) {
        (start, time) = bytes.withUnsafeBufferPointer { [start, time] lines in
            var (end, time): (Int, LogTime?) = (start, time)
            while let current = time, current <= limit {
                end = lines.index(of: .lineFeed, from: end).map { $0 + 1 } ?? lines.count
                time = LogWire.time(of: lines.part(end..<lines.count))
            }
            output += lines.part(start..<end)
            return (end, time)
        }
        if isEmpty { (bytes, start) = ([], 0) }
    }
}
