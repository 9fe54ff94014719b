package import Glibc

/// A name in a directory, as the kernel has it. Containers may choose bytes that are not UTF-8.
package struct FileName: Hashable, Sendable, CustomStringConvertible {
    /// With the terminating NUL.
    package let cString: [CChar]

    /// - Parameter bytes: without a NUL.
    package init(_ bytes: some Sequence<UInt8>) {
        cString = bytes.map { CChar(truncatingIfNeeded: $0) } + [0]
    }

    package static let current: FileName = FileName(".".utf8)
    package static let parent: FileName = FileName("..".utf8)

    package var description: String {
        String(decoding: cString.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}

/// An open directory whose contents a container controls. No method follows a symbolic link, so a
/// container that swaps one in meanwhile leads nothing out of it.
package final class Directory {
    /// `O_PATH` (open(2)), which Swift's Glibc leaves out: names a file without opening it.
    package static let pathOnly: Int32 = 0o10000000

    package let descriptor: Int32

    /// Takes over an open directory.
    package init(descriptor: Int32) { self.descriptor = descriptor }

    /// Links in this path are followed: it is the node's, not a container's.
    package convenience init(path: String) throws(SystemError) {
        let descriptor: Int32 = Glibc.open(path, Self.pathOnly | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw SystemError("open \(path)") }
        self.init(descriptor: descriptor)
    }

    deinit { close(descriptor) }

    /// Returns a descriptor of an entry. A link is an error, unless the flags have ``pathOnly``.
    package func open(_ name: FileName, _ flags: Int32, mode: mode_t = 0) throws(SystemError)
        -> Int32
    {
        let flags: Int32 = flags | O_NOFOLLOW | O_CLOEXEC
        var file: Int32 = openBeneath(name, flags, mode)
        // Linux before 5.6, or a seccomp filter.
        if file < 0, errno == ENOSYS || errno == EPERM {
            guard name != .parent, !name.cString.contains(0x2F) else {
                throw SystemError("open \(name)", errno: EXDEV)
            }
            file = openat(descriptor, name.cString, flags, mode)
        }
        guard file >= 0 else { throw SystemError("open \(name)") }
        return file
    }

    package func subdirectory(_ name: FileName) throws(SystemError) -> Directory {
        Directory(descriptor: try open(name, Self.pathOnly | O_DIRECTORY))
    }

    /// Nil if there is no such entry.
    package func status(of name: FileName) throws(SystemError) -> stat? {
        var status: stat = stat()
        if fstatat(descriptor, name.cString, &status, AT_SYMLINK_NOFOLLOW) == 0 { return status }
        guard errno == ENOENT else { throw SystemError("stat \(name)") }
        return nil
    }

    package func names() throws(SystemError) -> [FileName] {
        let file: Int32 = try open(.current, O_RDONLY | O_DIRECTORY)
        guard let stream = fdopendir(file) else {
            defer { close(file) }
            throw SystemError("read a directory")
        }
        defer { closedir(stream) }
        var names: [FileName] = []
        while let entry = readdir(stream) {
            let name: FileName = withUnsafeBytes(of: &entry.pointee.d_name) {
                FileName($0.prefix { $0 != 0 })
            }
            if name != .current, name != .parent { names.append(name) }
        }
        return names
    }

    private typealias SystemCall =
        @convention(c) (Int, Int, UnsafeRawPointer, UnsafeRawPointer, Int)
        -> Int

    // Glibc has no wrapper for openat2(2), and Swift does not import variadic functions.
    private static let systemCall: SystemCall = unsafeBitCast(
        dlsym(nil, "syscall"), to: SystemCall.self)
    private static let openat2: Int = 437
    /// `RESOLVE_BENEATH` and `RESOLVE_NO_SYMLINKS`.
    private static let confined: UInt64 = 0x08 | 0x04

    /// The kernel rejects a name that leads out of this directory.
    private func openBeneath(_ name: FileName, _ flags: Int32, _ mode: mode_t) -> Int32 {
        let how: [UInt64] = [UInt64(flags), UInt64(mode), Self.confined]
        return Int32(
            Self.systemCall(
                Self.openat2, Int(descriptor), name.cString, how, how.count * 8))
    }
}

extension stat {
    package var isDirectory: Bool { st_mode & S_IFMT == S_IFDIR }
}
