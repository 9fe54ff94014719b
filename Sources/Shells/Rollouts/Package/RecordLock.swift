import Glibc
import HostSystem

/// A lock on a whole file by `fcntl`, as dpkg takes it. It ends with this value, or its process.
package struct RecordLock {
    /// Those of open file descriptions, which also exclude other threads. Glibc hides them.
    private static let (test, take): (Int32, Int32) = (36, 37)

    private let file: File

    /// Nil if somebody else holds it.
    init?(_ path: String) throws(ShellError) {
        file = try File(opening: path, O_RDWR | O_CREAT)
        var range: flock = Self.whole
        guard fcntl(file.descriptor, Self.take, &range) != 0 else { return }
        guard errno == EAGAIN || errno == EACCES else { throw .system("lock \(path)") }
        return nil
    }

    private static var whole: flock {
        var range: flock = flock()
        range.l_type = Int16(F_WRLCK)
        return range
    }

    static func isHeld(_ path: String) -> Bool {
        guard let file = try? File(opening: path, O_RDONLY) else { return false }
        defer { withExtendedLifetime(file) {} }
        var range: flock = whole
        return fcntl(file.descriptor, test, &range) == 0 && range.l_type != F_UNLCK
    }
}
