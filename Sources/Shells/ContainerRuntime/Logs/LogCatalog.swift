import Base
import Glibc
import HostSystem
import PodLogs

/// Finds the files that a search has to read, among the logs of running Pods and the kept ones.
struct LogCatalog {
    struct Place {
        let path: String
        let inode: ino_t
        var size: Int
    }

    struct Entry {
        let directory: String
        let pod: String
        let container: String
        /// Such as `0.log.20270109-155911`, also when it has been kept since.
        let name: String
        var place: Place
        let modifiedAt: LogTime
        /// No earlier line may be shown.
        let start: LogTime
        /// The file that a rotation has ended for this one, maybe within a line.
        var predecessor: Place?
        var hasSuccessor: Bool = false

        var isRotated: Bool { !name.hasByteSuffix(".log") }
        /// The files of one run of a container sort in the order of their writing.
        fileprivate var order: (String, Substring, String) {
            (container, name.prefix(beforeByte: "."), isRotated ? name : "~")
        }
    }

    private let logs: KeptLogs
    private let query: LogQuery
    private let matches: ([String: String]) -> Bool
    /// The directories that the last listing has found.
    private var live: Set<String> = []
    private var kept: Set<String> = []
    private var keptChangedAt: LogTime?
    /// See ``LogQuery/start(for:)``.
    private var starts: [String: LogTime?] = [:]

    /// - Parameter matches: tells whether a Pod with these labels is asked for.
    init(_ logs: KeptLogs, _ query: LogQuery, matches: @escaping ([String: String]) -> Bool) {
        (self.logs, self.query, self.matches) = (logs, query, matches)
    }

    /// All files at first, and then those that may have grown or appeared.
    mutating func list(pulse: () throws -> Void) throws -> [Entry] {
        // In the order in which files move, so that none slips through.
        let former: Set<String> = exchange(&live, with: try names(in: logs.root))
        var directories: Set<String> = live.union(former)
        let changedAt: LogTime? = Self.status(of: logs.directory).map(Self.modification)
        if exchange(&keptChangedAt, with: changedAt) != changedAt {
            let known: Set<String> = exchange(&kept, with: try names(in: logs.directory))
            directories.formUnion(kept.subtracting(known))
        }
        defer { starts = starts.filter { live.contains($0.key) } }
        return try directories.sorted().flatMap { directory -> [Entry] in
            try pulse()
            return try start(of: directory).map { try entries(in: directory, start: $0) } ?? []
        }
    }

    private func names(in path: String) throws -> Set<String> {
        let prefix: String = "\(query.namespace)_" + (query.pod.map { "\($0)_" } ?? "")
        return Set(try FileTree.entries(of: path).filter { $0.hasBytePrefix(prefix) })
    }

    private mutating func start(of directory: String) -> LogTime? {
        if let known = starts[directory] { return known }
        var record: LogRecord?
        // The API has the current labels, but a Pod there must not vouch for logs that were kept.
        if live.contains(directory) {
            record =
                LogDirectoryName(directory).flatMap(logs.describe)
                ?? KeptLogs.record(in: "\(logs.root)/\(directory)")
        }
        record = record ?? KeptLogs.record(in: "\(logs.directory)/\(directory)")
        let start: LogTime? =
            matches(record?.labels ?? [:]) ? query.start(for: record ?? LogRecord()) : nil
        if record != nil { starts[directory] = .some(start) }
        return start
    }

    private func entries(in directory: String, start: LogTime) throws -> [Entry] {
        guard let name = LogDirectoryName(directory) else { return [] }
        func entries(below path: String, container: String?) throws -> [Entry] {
            // A rotation between the listing and a look at the file would hide that file.
            for _ in 0..<10 {
                let files: [String] = try FileTree.entries(of: path)
                let found: [Entry] = files.compactMap { file in
                    let parts: [Substring] = file.splitBytes(separator: ".")
                    let original: String =
                        container == nil
                        ? parts.dropFirst(2).dropLast().joined(separator: ".") : file
                    let container: String = container ?? String(parts.first ?? "")
                    guard file != KeptLogs.recordName, query.container ?? container == container,
                        let status = Self.status(of: "\(path)/\(file)")
                    else { return nil }
                    return Entry(
                        directory: directory, pod: name.pod, container: container,
                        name: original,
                        place: Place(
                            path: "\(path)/\(file)", inode: status.st_ino, size: Int(status.st_size)
                        ),
                        modifiedAt: Self.modification(status), start: start)
                }
                if try container == nil || FileTree.entries(of: path) == files { return found }
            }
            return []
        }
        let own: String = "\(logs.root)/\(directory)"
        let running: [Entry] = try FileTree.entries(of: own).filter { $0 != KeptLogs.recordName }
            .flatMap { try entries(below: "\(own)/\($0)", container: $0) }
        var seen: Set<ino_t> = []
        var all: [Entry] = try
            (running + entries(below: "\(logs.directory)/\(directory)", container: nil))
            .filter { $0.place.size > 0 && seen.insert($0.place.inode).inserted }.sorted {
                $0.order < $1.order
            }
        for index in all.indices.dropLast() where all[index].isRotated {
            let (own, next) = (all[index].order, all[index + 1].order)
            guard (own.0, own.1) == (next.0, next.1) else { continue }
            all[index].hasSuccessor = true
            all[index + 1].predecessor = all[index].place
        }
        return all
    }

    func open(_ entry: Entry) throws -> LogFile? { try open(entry.place, in: entry.directory) }

    /// Follows a file that has been rotated or kept since it was listed. Nil if it is gone.
    func open(_ place: Place, in directory: String) throws -> LogFile? {
        if let file = try? LogFile(path: place.path), file.inode == place.inode { return file }
        let places: [Place] = try entries(in: directory, start: 0).map(\.place)
        guard let moved = places.first(where: { $0.inode == place.inode }) else { return nil }
        do {
            let file: LogFile = try LogFile(path: moved.path)
            return file.inode == place.inode ? file : nil
        } catch  where Self.status(of: moved.path) == nil {
            return nil
        }
    }

    private static func status(of path: String) -> stat? {
        var status: stat = stat()
        return lstat(path, &status) == 0 ? status : nil
    }

    private static func modification(_ status: stat) -> LogTime {
        WallTime(seconds: Int64(status.st_mtim.tv_sec), nanoseconds: Int32(status.st_mtim.tv_nsec))
            .logTime
    }
}
