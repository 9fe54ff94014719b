import Glibc

/// How much room a folder takes on its disk.
package struct DiskUsage {
    /// Of the folder and all below it, on its own file system; zero when there is none.
    package private(set) var bytes: Int64 = 0
    package private(set) var inodes: Int64 = 0

    package init(below path: String) {
        var found = stat()
        guard lstat(path, &found) == 0 else { return }
        add(path, found, device: found.st_dev)
    }

    private mutating func add(_ path: String, _ entry: stat, device: dev_t) {
        bytes &+= Int64(entry.st_blocks) &* 512
        inodes += 1
        guard entry.st_mode & S_IFMT == S_IFDIR else { return }
        for name in Folder.names(in: path) ?? [] {
            let child = "\(path)/\(name)"
            var found = stat()
            guard lstat(child, &found) == 0, found.st_dev == device else { continue }
            add(child, found, device: device)
        }
    }

    /// Saturates: servers of files tell of more room than any number of bytes holds.
    package static func bytes(of blocks: UInt64, each size: UInt64) -> Int64 {
        let (bytes, overflow) = blocks.multipliedReportingOverflow(by: size)
        return overflow ? .max : Int64(clamping: bytes)
    }
}
