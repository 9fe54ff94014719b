import Base
package import Patterns

/// Which lines a search wants.
package struct LogFilter: Sendable {
    package var matcher: LineMatcher?
    package var from: LogTime
    package var through: LogTime

    package init(matcher: LineMatcher?, from: LogTime = 0, through: LogTime = .max) {
        (self.matcher, self.from, self.through) = (matcher, from, through)
    }
}

/// Turns one log file into the lines of ``LogWire``. It joins the parts of long lines first.
package struct LogScanner: Sendable {
    private struct Part {
        let time: LogTime
        var text: [UInt8] = []
    }

    private let origin: [UInt8]
    private let start: LogTime
    /// The lines of stdout and of stderr that have begun.
    private var parts: [Part?] = [nil, nil]

    /// - Parameter start: no earlier line may be shown.
    package init(pod: String, container: String, start: LogTime = 0) {
        (origin, self.start) = (Array(" \(pod) \(container) std".utf8), start)
    }

    /// Of the first line that begins in these bytes, or that follows a line feed.
    package static func firstTime(in bytes: [UInt8], isAtStart: Bool) -> (LogTime, offset: Int)? {
        bytes.withUnsafeBufferPointer { bytes in
            guard let offset = isAtStart ? 0 : bytes.index(of: .lineFeed, from: 0).map({ $0 + 1 }),
                let time = CRILine(bytes.part(offset..<bytes.count))?.time
            else { return nil }
            return (time.logTime, offset)
        }
    }

    /// Of lines that ``scan(_:_:into:)`` has written.
    package static func times(of lines: [UInt8]) -> [LogTime] {
        var times: [LogTime] = []
        lines.withUnsafeBufferPointer {
            _ = $0.forEachLine { times.append(LogWire.time(of: $0) ?? 0) }
        }
        return times
    }

    /// Returns how many bytes it has taken, which are those of the lines that have ended.
    package mutating func scan(
        _ bytes: [UInt8], _ filter: inout LogFilter, into output: inout [UInt8]
    ) -> Int {
        bytes.withUnsafeBufferPointer { bytes in
            bytes.forEachLine { bytes in
                guard let line = CRILine(bytes) else { return }
                let stream: Int = line.isError ? 1 : 0
                if line.isComplete, parts[stream] == nil, bytes.count <= LogWire.messageBytesMax {
                    return write(line.text, line.time?.logTime, stream, &filter, &output)
                }
                gather(line, stream, &filter, &output)
            }
        }
    }

    /// Ends the lines that have begun, such as the last words of a process.
    package mutating func flush(_ filter: inout LogFilter, into output: inout [UInt8]) {
        for stream in parts.indices { flush(stream, &filter, &output) }
    }

    private mutating func gather(
        _ line: CRILine, _ stream: Int, _ filter: inout LogFilter, _ output: inout [UInt8]
    ) {
        guard let time = line.time?.logTime else { return }
        var rest: Slice<UnsafeBufferPointer<UInt8>> = line.text[...]
        repeat {
            if parts[stream]?.text.count == LogWire.messageBytesMax, !rest.isEmpty {
                flush(stream, &filter, &output)
            }
            if parts[stream] == nil { parts[stream] = Part(time: time) }
            let room: Int = LogWire.messageBytesMax - (parts[stream]?.text.count ?? 0)
            parts[stream]?.text += rest.prefix(room)
            rest = rest.dropFirst(room)
        } while !rest.isEmpty
        if line.isComplete { flush(stream, &filter, &output) }
    }

    private mutating func flush(_ stream: Int, _ filter: inout LogFilter, _ output: inout [UInt8]) {
        guard let part = parts[stream].take() else { return }
        part.text.withUnsafeBufferPointer { write($0, part.time, stream, &filter, &output) }
    }

    @inline(__always) private func write(
        _ text: UnsafeBufferPointer<UInt8>, _ time: @autoclosure () -> LogTime?, _ stream: Int,
        _ filter: inout LogFilter, _ output: inout [UInt8]
    ) {
        guard filter.matcher?.matches(text) ?? true, let time = time(),
            time >= max(start, filter.from), time <= filter.through
        else { return }
        LogWire.append(time, to: &output)
        output += origin
        output += (stream == 0 ? "out " : "err ").utf8
        output += text
        output.append(.lineFeed)
    }
}
