package import Base

/// Merges the nodes' responses by time. It states each line's node itself, so a worker cannot speak
/// in another node's name.
package struct LogMerge: Sendable {
    private struct Source {
        let name: [UInt8]
        /// The line that has not ended yet.
        var rest: [UInt8] = []
        var isCaughtUp: Bool = false
        var lastTime: LogTime?
    }

    /// How long a new line waits for earlier ones of other nodes.
    private static let delay: Span = .milliseconds(150)
    private static let lineBytesMax: Int = LogWire.messageBytesMax + 1_024

    private var sources: [Source] = []
    /// For each source, what was written before the request, and after it.
    private var history: [LineQueue] = []
    private var news: [LineQueue] = []
    private var arrivals: [(at: Instant, latest: LogTime)] = []
    private var hasEndedHistory: Bool = false

    package init() {}

    /// Returns the number of the source.
    package mutating func add(node: String) -> Int {
        sources.append(Source(name: Array(" \(node)".utf8), isCaughtUp: hasEndedHistory))
        history.append(LineQueue(isOpen: !hasEndedHistory))
        news.append(LineQueue(isOpen: false))
        return sources.count - 1
    }

    /// Whether the node should wait until others, or the client, have caught up.
    package func isFull(_ source: Int) -> Bool {
        history[source].byteCount + news[source].byteCount
            > max(64 << 10, (4 << 20) / sources.count)
    }

    package func isCaughtUp(_ source: Int) -> Bool { sources[source].isCaughtUp }

    /// Where a new response of that node should go on; nil if it has sent no line.
    package func resumption(of source: Int) -> LogTime? { sources[source].lastTime.map { $0 &+ 1 } }

    /// Returns false if the node has sent what no node sends.
    package mutating func receive(_ bytes: [UInt8], from number: Int, at now: Instant) -> Bool {
        var source: Source = sources[number]
        var (old, new): ([UInt8], [UInt8]) = ([], [])
        var (isValid, latest): (Bool, LogTime) = (true, 0)
        let all: [UInt8] = source.rest + bytes
        let count: Int = all.withUnsafeBufferPointer { all in
            all.forEachLine { line in
                guard let time = LogWire.time(of: line) else {
                    let isMark: Bool = line.elementsEqual(LogWire.caughtUp.dropLast())
                    if isMark { source.isCaughtUp = true }
                    if !isMark, !line.isEmpty { isValid = false }
                    return
                }
                (source.lastTime, latest) = (time, max(latest, time))
                guard source.isCaughtUp else { return Self.append(line, of: source.name, to: &old) }
                Self.append(line, of: source.name, to: &new)
            }
        }
        source.rest = Array(all[count...])
        sources[number] = source
        if !old.isEmpty { history[number].append(old) }
        if source.isCaughtUp { history[number].isOpen = false }
        if !new.isEmpty {
            news[number].append(new)
            arrivals.append((now, latest))
        }
        return isValid && source.rest.count <= Self.lineBytesMax
    }

    private static func append(
        _ line: UnsafeBufferPointer<UInt8>, of node: [UInt8], to output: inout [UInt8]
    ) {
        output += line.part(0..<LogWire.timeDigits)
        output += node
        output += line.part(LogWire.timeDigits..<line.count)
        output.append(.lineFeed)
    }

    /// The others no longer wait for it. What it sends later counts as new.
    package mutating func end(_ source: Int) {
        (sources[source].rest, sources[source].isCaughtUp) = ([], true)
        history[source].isOpen = false
    }

    /// The lines that are due.
    package mutating func take(at now: Instant) -> [UInt8] {
        var output: [UInt8] = []
        if !hasEndedHistory {
            LineQueue.merge(&history, through: .max, into: &output)
            guard history.allSatisfy({ $0.isEmpty && !$0.isOpen }) else { return output }
            hasEndedHistory = true
            output += LogWire.caughtUp
        }
        let isUrgent: Bool = sources.count == 1 || sources.indices.contains(where: isFull)
        let ripe: Int = arrivals.prefix { isUrgent || $0.at + Self.delay <= now }.count
        guard let limit = arrivals.prefix(ripe).map(\.latest).max() else { return output }
        arrivals.removeFirst(ripe)
        LineQueue.merge(&news, through: limit, into: &output)
        return output
    }
}
