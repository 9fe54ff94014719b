package import Base
import Glibc
package import HostSystem

/// What a machine's guard ends, and when. It lies on a file system in memory, so it outlives the
/// daemon, and not the clock that it speaks of.
///
///     821552349912 /kubepods/pod5f2c14b0-…       nanoseconds of CLOCK_BOOTTIME, and the cgroup
package struct GuardFile: Sendable {
    package let path: String

    static let folder = "/run/podmesh"

    package init(path: String) { self.path = path }

    /// The one of the daemon with this data folder.
    package init(dataDirectory: String) {
        let name = dataDirectory.splitBytes(separator: "/").joined(separator: "-")
        path = "\(Self.folder)/guard-\(name)"
    }

    /// The one for that daemon's ``WatchdogProcess``.
    package init(watchdogOf dataDirectory: String) {
        path = GuardFile(dataDirectory: dataDirectory).path + ".watchdog"
    }

    /// One order: what the path names must be gone when the instant has come.
    package struct Order: Sendable, Equatable {
        package var end: Instant
        /// Of a cgroup; for the watchdog, a part of a mount point's.
        package var path: String

        package init(end: Instant, path: String) {
            self.end = end
            self.path = path
        }
    }

    /// Takes the place of all orders before, at once.
    package func write(_ orders: [Order]) throws(ShellError) {
        let text = orders.map { "\($0.end.nanoseconds) \($0.path)\n" }.joined()
        var bytes: [UInt8] = Array(text.utf8)
        bytes += repeatElement(Self.newline, count: Self.blockBytes - bytes.count % Self.blockBytes)
        do throws(ShellError) {
            try File(opening: "\(path).new", O_WRONLY | O_CREAT | O_TRUNC).write(bytes)
            try Folder.rename("\(path).new", to: path, calls: DiskCalls())
        } catch {
            guard overwrite(with: bytes) else { throw error }
        }
    }

    /// The file is padded to a multiple of this, which holds the orders of some 200 Pods.
    private static let blockBytes: Int = 16_384
    private static let newline: UInt8 = UInt8(ascii: "\n")

    /// Works on a full file system, in the space that the file has.
    private func overwrite(with bytes: [UInt8]) -> Bool {
        guard let file = try? File(opening: path, O_WRONLY), let size = try? file.size(),
            size >= bytes.count, flock(file.descriptor, LOCK_EX | LOCK_NB) == 0
        else { return false }
        let padded: [UInt8] = bytes + repeatElement(Self.newline, count: size - bytes.count)
        return (try? file.write(padded)) != nil
    }

    /// Nil when there is no file, or one that nobody wrote as a whole.
    package func read() -> [Order]? {
        guard let file = try? File(opening: path, O_RDONLY),
            flock(file.descriptor, LOCK_SH | LOCK_NB) == 0, let bytes = try? file.read()
        else { return nil }
        var orders: [Order] = []
        for line in bytes.split(separator: Self.newline) {
            let words = String(decoding: line, as: UTF8.self).splitBytes(
                separator: " ", maxSplits: 1)
            guard words.count == 2, let end = Int64(words[0]) else { return nil }
            orders.append(Order(end: Instant(nanoseconds: end), path: String(words[1])))
        }
        return orders
    }

    /// Held by the guard as long as it looks at the file; nil when another one does.
    package func lock() throws(ShellError) -> File? {
        let lock = try File(opening: "\(path).lock", O_RDWR | O_CREAT)
        return flock(lock.descriptor, LOCK_EX | LOCK_NB) == 0 ? lock : nil
    }
}
