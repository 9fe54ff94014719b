package import Base
import Glibc
import HostSystem

/// The log of one container: the file that is written, and those that were set aside, named after
/// it and the time (`0.log.20261121-170102`).
package struct LogFiles {
    let path: String

    package init(_ path: String) { self.path = path }

    private var folder: String { PodFiles.parent(of: path) }
    private var name: String { path.splitBytes(separator: "/").last.map(String.init) ?? "" }

    /// Of the file that is written; nil when there is none.
    package var bytes: Int64? {
        var found = stat()
        return stat(path, &found) == 0 ? Int64(found.st_size) : nil
    }

    /// From the oldest to the newest.
    package func setAside() throws -> [String] {
        try FileTree.entries(of: folder).filter { $0.hasBytePrefix("\(name).") }
            .map { "\(folder)/\($0)" }
    }

    /// Renames the file; until the runtime opens another, it writes on into the renamed one.
    package func setAside(at time: WallTime) throws -> String {
        let digits = time.rfc3339.filter(\.isNumber)
        var target: String = "\(path).\(digits.prefix(8))-\(digits.dropFirst(8))"
        // A counter keeps the names in order within one second, and after the clock was set back.
        if let newest = try setAside().last, newest >= target {
            let length: Int = target.utf8.count
            let count: UInt32 = UInt32(newest.dropFirstBytes(length + 1)) ?? 100_000_000
            target = String(decoding: newest.utf8.prefix(length), as: UTF8.self) + "-\(count &+ 1)"
        }
        guard rename(path, target) == 0 else { throw SystemError("rename \(path)") }
        return target
    }

    /// Keeps the newest of those set aside.
    package func removeOldest(keeping count: Int) throws {
        for path in try setAside().dropLast(max(0, count)) { try PodFiles.removeFile(path) }
    }

    /// Keeps as many of the newest of those set aside as fit into this size.
    package func removeOldest(beyondBytes bytesMax: Int64) throws {
        var total: Int64 = 0
        for path in try setAside().reversed() {
            total += LogFiles(path).bytes ?? 0
            if total > bytesMax { try PodFiles.removeFile(path) }
        }
    }

    /// Opens the file that is written. In the middle of a rotation it is the newest renamed one.
    func openCurrent() throws -> LogFile {
        if let file = try? LogFile(path: path) { return file }
        return try LogFile(path: setAside().last ?? path)
    }

    /// Opens the file that was written next, since a slow reader may be several rotations behind.
    func open(after file: LogFile) throws -> LogFile {
        // It is opened first, because a rotation after the listing would hide a file.
        let current: LogFile = try openCurrent()
        let later: [String] = try setAside().reversed().prefix { file.precedes($0) }
        for path in later.reversed() {
            if let next = try? LogFile(path: path) { return next }
        }
        return current
    }

    /// Also the one that is written.
    package func removeAll() throws {
        try removeOldest(keeping: 0)
        try PodFiles.removeFile(path)
    }
}
