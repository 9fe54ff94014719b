import Base
import JSON

/// Turns a server's response into the output of `podmesh logs`.
package struct LogPrinter: Sendable {
    package enum Form: Sendable {
        case text, json
        /// The messages alone.
        case message
    }

    /// Why lines are missing; whoever prints them empties it.
    package var problems: [String] = []
    package private(set) var isCaughtUp: Bool = false
    package private(set) var lineCount: Int = 0
    private let form: Form
    private let tail: Int?
    private var rest: [UInt8] = []
    /// Each node sends its own last lines, so only the end shows which are the last of all.
    private var held: [[UInt8]] = []
    private var second: (value: Int64, text: [UInt8]) = (-1, [])

    package init(_ form: Form, tail: Int?) { (self.form, self.tail) = (form, tail) }

    package mutating func print(_ bytes: [UInt8]) -> [UInt8] {
        var output: [UInt8] = []
        let all: [UInt8] = rest + bytes
        let count: Int = all.withUnsafeBufferPointer { $0.forEachLine { take($0, &output) } }
        rest = Array(all[count...])
        return output
    }

    private mutating func take(_ line: UnsafeBufferPointer<UInt8>, _ output: inout [UInt8]) {
        switch line.first {
        case nil: break
        case UInt8(ascii: "!"):
            problems.append(String(decoding: line.dropFirst(), as: UTF8.self).escapedForTerminal)
        case LogWire.caughtUp.first:
            isCaughtUp = true
            for line in exchange(&held, with: []).suffix(tail ?? 0) {
                line.withUnsafeBufferPointer { write($0, &output) }
            }
        default:
            guard let tail, !isCaughtUp else { return write(line, &output) }
            if held.count > 2 * tail { held.removeFirst(held.count - tail) }
            held.append(Array(line))
        }
    }

    private mutating func write(_ line: UnsafeBufferPointer<UInt8>, _ output: inout [UInt8]) {
        var start: Int = LogWire.timeDigits + 1
        func field() -> UnsafeBufferPointer<UInt8>? {
            guard let end = line.index(of: .blank, from: start) else { return nil }
            return line.part(exchange(&start, with: end + 1)..<end)
        }
        guard let time = LogWire.time(of: line).map({ WallTime($0) }), let node = field(),
            let pod = field(), let container = field(), let stream = field()
        else { return }
        let message: UnsafeBufferPointer<UInt8> = line.part(start..<line.count)
        lineCount += 1
        switch form {
        case .json:
            let entry: JSON = [
                "time": .string(time.rfc3339Nano), "node": Self.text(node), "pod": Self.text(pod),
                "container": Self.text(container), "stream": Self.text(stream),
                "message": Self.text(message),
            ]
            entry.bytes.withUnsafeBufferPointer { Self.escape($0, into: &output) }
        case .text:
            append(time, to: &output)
            output += node
            output.append(.blank)
            Self.escape(pod, into: &output)
            output.append(UInt8(ascii: "/"))
            Self.escape(container, into: &output)
            output.append(.blank)
            Self.escape(message, into: &output)
        case .message: Self.escape(message, into: &output)
        }
        output.append(.lineFeed)
    }

    private static func text(_ bytes: UnsafeBufferPointer<UInt8>) -> JSON {
        .string(String(decoding: bytes, as: UTF8.self))
    }

    /// In UTC, with milliseconds.
    private mutating func append(_ time: WallTime, to output: inout [UInt8]) {
        if second.value != time.seconds {
            second = (time.seconds, time.rfc3339.utf8.dropLast() + [UInt8(ascii: ".")])
        }
        output += second.text
        for unit: Int32 in [100_000_000, 10_000_000, 1_000_000] {
            output.append(48 + UInt8(time.nanoseconds / unit % 10))
        }
        output += "Z ".utf8
    }

    /// Keeps tabs, drops colours and a final carriage return, and escapes all other controls.
    private static func escape(_ bytes: UnsafeBufferPointer<UInt8>, into output: inout [UInt8]) {
        // Without an early exit, the compiler checks many bytes at once.
        let highest: UInt8 = bytes.reduce(0) { max($0, $1 &- 0x20) }
        guard highest >= 0x5F else {
            output += bytes
            return
        }
        var plain: [UInt8] = []
        var index: Int = 0
        while index < bytes.count {
            if bytes[index] == 0x1B, bytes[(index + 1)...].first == UInt8(ascii: "["),
                let end = bytes[(index + 2)...].firstIndex(where: { !(0x30...0x3B).contains($0) }),
                bytes[end] == UInt8(ascii: "m")
            {
                index = end
            } else if bytes[index] != 0x0D || index + 1 < bytes.count {
                plain.append(bytes[index])
            }
            index += 1
        }
        output +=
            plain.split(separator: 0x09, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self).escapedForTerminal }
            .joined(separator: "\t").utf8
    }
}
