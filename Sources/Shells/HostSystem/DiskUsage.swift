import Glibc

/// How much room a folder takes on its disk.
package struct DiskUsage {
    /// Of the folder and all below it, on its own file system; zero when there is none.
    package private(set) var bytes: Int64 = 0
    package private(set) var inodes: Int64 = 0

    package init(below path: String) {
        var found = stat()
        guard lstat(path, &found) == 0 else { return }
        add(found)
        guard found.isDirectory else { return }
        // What cannot be read is not counted.
        try? Directory(path: path).walk { _, _, entry in
            guard entry.st_dev == found.st_dev else { return false }
            add(entry)
            return true
        }
    }

    private mutating func add(_ entry: stat) {
        bytes &+= Int64(entry.st_blocks) &* 512
        inodes += 1
    }

    /// Saturates: servers of files tell of more room than any number of bytes holds.
    package static func bytes(of blocks: UInt64, each size: UInt64) -> Int64 {
        let (bytes, overflow) = blocks.multipliedReportingOverflow(by: size)
        return overflow ? .max : Int64(clamping: bytes)
    }
}
