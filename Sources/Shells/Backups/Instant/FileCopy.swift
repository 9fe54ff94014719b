import CoreFoundation
import Glibc
import HostSystem

/// Copies between open files, so that no name of a tenant's is resolved twice.
enum FileCopy {
    private typealias CopyRange =
        @convention(c) (Int32, UnsafeMutablePointer<Int>, Int32, UnsafeRawPointer?, Int, UInt32) ->
        Int
    private typealias List = @convention(c) (Int32, UnsafeMutableRawPointer?, Int) -> Int
    private typealias Get =
        @convention(c) (Int32, UnsafePointer<CChar>, UnsafeMutableRawPointer, Int) -> Int
    private typealias Put =
        @convention(c) (Int32, UnsafePointer<CChar>, UnsafeRawPointer, Int, Int32) -> Int32

    // Swift's Glibc leaves out these GNU extensions.
    private static let copyRange: CopyRange = unsafeBitCast(
        dlsym(nil, "copy_file_range"), to: CopyRange.self)
    private static let list: List = unsafeBitCast(dlsym(nil, "flistxattr"), to: List.self)
    private static let get: Get = unsafeBitCast(dlsym(nil, "fgetxattr"), to: Get.self)
    private static let put: Put = unsafeBitCast(dlsym(nil, "fsetxattr"), to: Put.self)
    private static let seekData: Int32 = 3
    private static let seekHole: Int32 = 4
    private static let chunkBytes: Int = 16 << 20
    private static let attributeBytesMax: Int = 64 << 10

    /// Keeps holes. XFS and Btrfs share the blocks instead of copying them.
    static func contents(of source: Int32, size: Int, to target: Int32, tick: () throws -> Void)
        throws
    {
        guard ftruncate(target, size) == 0 else { throw SystemError("copy a file") }
        var offset: Int = 0
        while offset < size {
            offset = lseek(source, offset, seekData)
            if offset < 0, errno == ENXIO { return }
            let end: Int = min(size, lseek(source, offset, seekHole))
            guard offset >= 0, end >= 0, lseek(target, offset, SEEK_SET) >= 0 else {
                throw SystemError("copy a file")
            }
            while offset < end {
                try tick()
                let wanted: Int = min(chunkBytes, end - offset)
                var count: Int = copyRange(source, &offset, target, nil, wanted, 0)
                // The volume may be a file system of its own.
                if count < 0 { count = sendfile(target, source, &offset, wanted) }
                guard count > 0 else {
                    throw SystemError("copy a file", errno: count == 0 ? ENXIO : errno)
                }
            }
        }
    }

    /// The owner comes first, because setting it clears setuid bits and capabilities.
    static func metadata(of source: Int32, _ status: stat, to target: Int32) throws {
        guard fchown(target, status.st_uid, status.st_gid) == 0 else {
            throw SystemError("copy an owner")
        }
        if list(source, nil, 0) > 0 {
            var names: [CChar] = Array(repeating: 0, count: attributeBytesMax)
            var value: [CChar] = names
            let length: Int = list(source, &names, attributeBytesMax)
            for name in names.prefix(max(0, length)).split(separator: 0).map({ Array($0) + [0] }) {
                let count: Int = get(source, name, &value, attributeBytesMax)
                guard count >= 0, put(target, name, value, count, 0) == 0 else {
                    throw SystemError("copy an extended attribute")
                }
            }
        }
        guard fchmod(target, status.st_mode & 0o7777) == 0,
            futimens(target, [status.st_atim, status.st_mtim]) == 0
        else { throw SystemError("copy a mode") }
    }

    /// A symbolic link, a FIFO, a socket or a device.
    static func special(
        _ name: FileName, _ status: stat, from source: Directory, to target: Directory
    )
        throws
    {
        let (directory, name): (Int32, [CChar]) = (target.descriptor, name.cString)
        var text: [CChar] = Array(repeating: 0, count: Int(PATH_MAX) + 1)
        let isLink: Bool = status.kind == S_IFLNK
        let isMade: Bool =
            isLink
            ? readlinkat(source.descriptor, name, &text, Int(PATH_MAX)) > 0
                && symlinkat(text, directory, name) == 0
            : mknodat(directory, name, status.st_mode, status.st_rdev) == 0
        guard isMade,
            fchownat(directory, name, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW) == 0,
            isLink || fchmodat(directory, name, status.st_mode & 0o7777, 0) == 0,
            utimensat(directory, name, [status.st_atim, status.st_mtim], AT_SYMLINK_NOFOLLOW) == 0
        else { throw SystemError("copy a special file") }
    }
}
