import Glibc

/// restic 0.14, which Debian 12 has, restores the holes of sparse files as zeros.
package enum SparseFiles {
    private static let holeBytesMin: Int = 64 << 10
    /// `FALLOC_FL_KEEP_SIZE` and `FALLOC_FL_PUNCH_HOLE`.
    private static let punchHole: Int32 = 0x01 | 0x02

    private typealias Allocate = @convention(c) (Int32, Int32, Int, Int) -> Int32
    private typealias GetAttribute =
        @convention(c) (Int32, UnsafePointer<CChar>, UnsafeMutableRawPointer?, Int) -> Int

    // GNU extensions, which Glibc does not export to Swift.
    private static let allocate: Allocate = unsafeBitCast(
        dlsym(nil, "fallocate"), to: Allocate.self)
    private static let getAttribute: GetAttribute = unsafeBitCast(
        dlsym(nil, "fgetxattr"), to: GetAttribute.self)

    /// Frees the blocks of zeros in all files, and keeps their times.
    package static func digHoles(below path: String) throws {
        let zeros: [UInt8] = [UInt8](repeating: 0, count: holeBytesMin)
        var block: [UInt8] = zeros
        try Directory(path: path).walk { directory, name, status in
            guard status.st_mode & S_IFMT == S_IFREG, status.st_size >= holeBytesMin else {
                return true
            }
            let file: Int32 = try directory.open(name, O_RDWR)
            defer { close(file) }
            // The kernel drops the capabilities of a file that changes.
            guard getAttribute(file, "security.capability", nil, 0) < 0 else { return false }
            for offset in stride(from: 0, to: status.st_size, by: holeBytesMin)
            where pread(file, &block, holeBytesMin, offset) == holeBytesMin
                && memcmp(block, zeros, holeBytesMin) == 0
            {
                // A file system without holes keeps the zeros.
                _ = allocate(file, punchHole, offset, holeBytesMin)
            }
            futimens(file, [status.st_atim, status.st_mtim])
            return false
        }
    }
}
