import Glibc

/// Checks of directories that write nothing, so they neither wear a disk nor wait for it.
package enum FileSystemHealth {
    /// Bytes that an ordinary process can still write there; nil if the path does not exist.
    package static func freeBytes(at path: String) -> Int? {
        var status: statvfs = statvfs()
        // Some file systems have no limit of size or of inodes, and report zero.
        guard statvfs(path, &status) == 0, status.f_blocks > 0 else { return nil }
        guard status.f_files == 0 || status.f_favail > 0 else { return 0 }
        return Int(clamping: status.f_bavail &* status.f_frsize)
    }

    package static func readOnly(_ paths: [String]) -> [HostProblem] {
        paths.filter { access($0, W_OK) != 0 && errno == EROFS }.prefix(1).map {
            HostProblem(
                "the file system of \($0) is read-only",
                fix: "see dmesg, repair the file system, and mount it read-write")
        }
    }

    package static func full(_ paths: [String]) -> [HostProblem] {
        paths.filter { freeBytes(at: $0) ?? .max < 1 << 20 }.prefix(1).map {
            HostProblem("the file system of \($0) is full", fix: "free space there")
        }
    }
}
