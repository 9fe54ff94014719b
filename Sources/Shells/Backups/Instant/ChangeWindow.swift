import Base
import CoreFoundation
import Glibc
import HostSystem

/// Tells by their change times which files have changed since a moment. No container can set those.
struct ChangeWindow {
    static let second: Int64 = 1_000_000_000

    /// In nanoseconds of the wall clock.
    let start: Int64
    private let opened: Instant = .now

    static var now: Int64 {
        var time: timespec = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return time.nanoseconds
    }

    /// A write through a memory mapping sets the file's times only if the page was clean, so this
    /// syncs the file system.
    init(on path: String) throws {
        // The kernel's clock for files lags by up to a tick.
        start = Self.now - Self.second / 50
        try Folder.syncFileSystem(of: path)
    }

    /// A time in the future is from a clock that was wrong, and shows no change.
    static func isBetween(_ time: timespec, _ start: Int64) -> Bool {
        // Some file systems count whole seconds.
        time.nanoseconds &+ (time.tv_nsec == 0 ? second : 0) >= start
            && time.nanoseconds <= now + 2 * second
    }

    func hasChanged(_ status: stat) -> Bool {
        // Deleting a file leaves its contents to the mount that holds it.
        let isDeleted: Bool = status.st_nlink == 0 && status.kind != S_IFDIR
        return Self.isBetween(isDeleted ? status.st_mtim : status.st_ctim, start)
    }

    /// False if the clock was set meanwhile, so that the times prove nothing.
    var isSteady: Bool { abs(Self.now - start - (Instant.now - opened).nanoseconds) < Self.second }
}

/// Identifies a file under all its names.
struct Inode: Hashable {
    let device: dev_t
    let number: ino_t

    init(_ status: stat) { (device, number) = (status.st_dev, status.st_ino) }
}

extension timespec {
    var nanoseconds: Int64 { Int64(tv_sec) &* ChangeWindow.second &+ Int64(tv_nsec) }
}

// In this module, Swift takes `stat` from CoreFoundation, and so misses the extensions of others.
extension stat {
    var kind: mode_t { st_mode & S_IFMT }
}
