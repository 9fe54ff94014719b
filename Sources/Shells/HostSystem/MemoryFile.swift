import Glibc

/// A file that exists only in memory, and only as long as this value: for secrets that another
/// program must read.
package final class MemoryFile: Sendable {
    private typealias Create = @convention(c) (UnsafePointer<CChar>, UInt32) -> Int32

    // A GNU extension, which Glibc does not export to Swift.
    private static let create: Create = unsafeBitCast(dlsym(nil, "memfd_create"), to: Create.self)
    private static let closeOnExec: UInt32 = 1

    package let descriptor: Int32

    /// Opens it in every process of root.
    package var path: String { "/proc/\(getpid())/fd/\(descriptor)" }

    package init(_ bytes: [UInt8] = []) throws(ShellError) {
        let descriptor: Int32 = Self.create("podmesh", Self.closeOnExec)
        guard descriptor >= 0 else { throw .system("create a file in memory") }
        self.descriptor = descriptor
        fchmod(descriptor, 0o600)
        try File(opening: path, O_WRONLY).write(bytes)
    }

    deinit { close(descriptor) }
}
