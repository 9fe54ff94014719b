import Base
import Glibc
import HostSystem
import NIOConcurrencyHelpers
import Objects
package import PodLogs

/// Searches this node's logs and merges them by time. It blocks, and has open only the files whose
/// times overlap.
package struct LogSearch {
    /// How far one file has been read.
    private struct Cursor {
        var entry: LogCatalog.Entry
        /// Of its first line. A file that has taken over an inode has another.
        let firstTime: LogTime
        var offset: Int = 0
        var scanner: LogScanner
    }

    private static let lineBytesMax: Int = 16 << 20
    /// More than the longest line.
    private static let overlapBytes: Int = 320 << 10
    private static let pollMicroseconds: UInt32 = 100_000
    /// A file's time of change is coarser than those of its lines, which are not quite in order.
    private static let slack: LogTime = 2_000_000_000
    /// Searches take turns, so that together they use one core.
    private static let turn: ConditionLock<Int> = ConditionLock(value: 0)
    private static let tickets: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

    private let query: LogQuery
    private let send: ([UInt8]) throws -> Void
    private var catalog: LogCatalog
    private var filter: LogFilter
    private var cursors: [ino_t: Cursor] = [:]

    /// - Parameters:
    ///   - matches: tells whether a Pod with these labels is asked for.
    ///   - send: takes lines of ``LogWire``, or none as a sign of life. It may wait, and ends the
    ///     search by throwing.
    package init(
        _ query: LogQuery, in logs: KeptLogs, matches: @escaping ([String: String]) -> Bool,
        send: @escaping ([UInt8]) throws -> Void
    ) throws {
        (self.query, self.send) = (query, send)
        catalog = LogCatalog(logs, query, matches: matches)
        let since: LogTime? = query.since.map { (WallTime.now + (.zero - $0)).logTime }
        filter = LogFilter(
            matcher: try query.matcher(), from: max(query.from, since ?? 0), through: query.through)
    }

    package mutating func run() throws {
        var pending: [Cursor] = try refresh()
        if let tail = query.tail { filter.from = try cutoff(forLast: tail, of: pending) }
        for index in pending.indices { try skipOldLines(&pending[index]) }
        try merge(pending, isLast: !query.follows)
        try send(LogWire.caughtUp)
        filter.from = 0
        while query.follows {
            usleep(Self.pollMicroseconds)
            try merge(try refresh(), isLast: false)
            try send([])
        }
    }

    /// Returns the files that have grown. For the others, a line that has begun is over.
    private mutating func refresh() throws -> [Cursor] {
        var (grown, output): ([Cursor], [UInt8]) = ([], [])
        let entries: [LogCatalog.Entry] = try catalog.list { [send] in try send([]) }
        for entry in entries {
            try send([])
            var known: Cursor? = cursors[entry.place.inode]
            if known?.entry.directory == entry.directory,
                known?.entry.place.size == entry.place.size
            {
                if !entry.isRotated {
                    cursors[entry.place.inode]?.scanner.flush(&filter, into: &output)
                }
                continue
            }
            guard let head = try catalog.open(entry)?.read(at: 0, countMax: 64) else { continue }
            // After a power cut, a file may begin with anything.
            let firstTime: LogTime = LogScanner.firstTime(in: head, isAtStart: true)?.0 ?? 0
            if known?.firstTime != firstTime { known = nil }
            known?.entry = entry
            let scanner: LogScanner = .init(
                pod: entry.pod, container: entry.container, start: entry.start)
            grown.append(known ?? Cursor(entry: entry, firstTime: firstTime, scanner: scanner))
        }
        try send(output)
        return grown
    }

    /// The time of the earliest of the last lines.
    private mutating func cutoff(forLast count: Int, of files: [Cursor]) throws -> LogTime {
        guard count > 0 else { return .max }
        var latest: [LogTime] = []
        for var cursor in files.sorted(by: { $0.entry.modifiedAt > $1.entry.modifiedAt }) {
            try skipOldLines(&cursor)
            guard cursor.offset < cursor.entry.place.size, let file = try catalog.open(cursor.entry)
            else { continue }
            while cursor.offset < cursor.entry.place.size {
                latest += LogScanner.times(of: try scan(&cursor, file, isLast: true))
                guard latest.count >= 2 * count || cursor.offset >= cursor.entry.place.size else {
                    continue
                }
                latest = latest.sorted().suffix(count)
                if latest.count == count { filter.from = latest[0] }
            }
        }
        return filter.from
    }

    /// Bisects the file, down to a piece that is not worth it.
    private func skipOldLines(_ cursor: inout Cursor) throws {
        guard filter.from > Self.slack else { return }
        let (limit, size): (LogTime, Int) = (filter.from - Self.slack, cursor.entry.place.size)
        guard cursor.entry.modifiedAt >= limit else {
            cursor.offset = size
            return
        }
        guard size > LogFile.chunkBytes, let file = try catalog.open(cursor.entry) else { return }
        var end: Int = size
        while end - cursor.offset > LogFile.chunkBytes {
            let middle: Int = (cursor.offset + end) / 2
            let found: (time: LogTime, offset: Int)? =
                LogScanner.firstTime(
                    in: try file.read(at: middle, countMax: 20_000), isAtStart: false)
            if let found, found.time < limit {
                cursor.offset = middle + found.offset
            } else {
                end = middle
            }
        }
    }

    private mutating func merge(_ files: [Cursor], isLast: Bool) throws {
        var waiting: [Cursor] = files.sorted { $0.firstTime > $1.firstTime }
        var open: [(cursor: Cursor, file: LogFile)] = []
        var queues: [LineQueue] = []
        while !waiting.isEmpty || !open.isEmpty {
            var output: [UInt8] = []
            LineQueue.merge(&queues, through: waiting.last?.firstTime ?? .max, into: &output)
            try send(output)
            if let index = queues.firstIndex(where: \.isEmpty) {
                guard queues[index].isOpen else {
                    queues.remove(at: index)
                    note(open.remove(at: index).cursor)
                    continue
                }
                queues[index].append(
                    try scan(&open[index].cursor, open[index].file, isLast: isLast))
                queues[index].isOpen =
                    open[index].cursor.offset < open[index].cursor.entry.place.size
            } else if let cursor = waiting.popLast() {
                guard cursor.offset < cursor.entry.place.size,
                    let file = try catalog.open(cursor.entry)
                else {
                    note(cursor)
                    continue
                }
                open.append((cursor, file))
                queues.append(LineQueue(isOpen: true))
            }
        }
    }

    private mutating func note(_ cursor: Cursor) {
        if query.follows { cursors[cursor.entry.place.inode] = cursor }
    }

    /// Begins a file with the lines that its predecessor has left unfinished.
    private func takeOverLines(_ cursor: inout Cursor) throws {
        guard let place = cursor.entry.predecessor,
            let file = try catalog.open(place, in: cursor.entry.directory)
        else { return }
        // The runtime writes the old file's last lines just after it has begun the new one.
        if cursor.firstTime + Self.slack > WallTime.now.logTime {
            usleep(Self.pollMicroseconds / 2)
        }
        let end: [UInt8] = try file.read(
            at: max(0, place.size - Self.overlapBytes), countMax: 2 * Self.overlapBytes)
        var (nothing, output): (LogFilter, [UInt8]) = (LogFilter(matcher: nil, from: .max), [])
        _ = cursor.scanner.scan(end, &nothing, into: &output)
    }

    /// Reads the next piece. A line that is being written is read to its end, so the offset may
    /// pass the size that was listed.
    private mutating func scan(_ cursor: inout Cursor, _ file: LogFile, isLast: Bool) throws
        -> [UInt8]
    {
        try send([])
        if cursor.offset == 0 { try takeOverLines(&cursor) }
        let ticket: Int = Self.tickets.withLockedValue { count in
            count += 1
            return count - 1
        }
        Self.turn.lock(whenValue: ticket)
        defer { Self.turn.unlock(withValue: ticket + 1) }
        var (output, count): ([UInt8], Int) = ([], LogFile.chunkBytes)
        while true {
            let bytes: [UInt8] = try file.read(at: cursor.offset, countMax: count)
            let taken: Int = cursor.scanner.scan(bytes, &filter, into: &output)
            if taken == 0, bytes.count == count, count < Self.lineBytesMax {
                count *= 4
                continue
            }
            cursor.offset += taken > 0 || bytes.count < count ? taken : count
            // The rest is still being written, or a power cut has left it.
            if taken == 0, bytes.count < count { cursor.entry.place.size = cursor.offset }
            break
        }
        let isQuiet: Bool = cursor.entry.modifiedAt + Self.slack < WallTime.now.logTime
        let isOver: Bool =
            !cursor.entry.hasSuccessor && (isLast || (isQuiet && !cursor.entry.isRotated))
        if isOver, cursor.offset >= cursor.entry.place.size {
            cursor.scanner.flush(&filter, into: &output)
        }
        return output
    }
}
