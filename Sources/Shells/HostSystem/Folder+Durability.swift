import Base
import Glibc

extension Folder {
    private typealias SyncCall = @convention(c) (Int32) -> Int32
    private typealias RenameCall =
        @convention(c) (Int32, UnsafePointer<CChar>, Int32, UnsafePointer<CChar>, UInt32) -> Int32

    // Swift's Glibc leaves out these GNU extensions.
    private static let syncfs: SyncCall = unsafeBitCast(dlsym(nil, "syncfs"), to: SyncCall.self)
    private static let renameat2: RenameCall = unsafeBitCast(
        dlsym(nil, "renameat2"), to: RenameCall.self)
    private static let renameExchange: UInt32 = 2

    /// Makes it durable that the path was created, renamed or removed.
    package static func syncName(of path: String) throws(ShellError) {
        try sync(parent(of: path), calls: DiskCalls())
    }

    /// Renames a synced file and syncs its directory, so a crash leaves the old file or the new.
    package static func commit(
        _ draft: String, to path: String, in folder: String? = nil, calls: DiskCalls = DiskCalls()
    ) throws(ShellError) {
        try rename(draft, to: path, calls: calls)
        try sync(folder ?? parent(of: path), calls: calls)
    }

    private static func parent(of path: String) -> String {
        path.lastByteIndex(of: "/").map { "\(path[..<$0])/" } ?? "."
    }

    /// Makes everything on the path's file system durable, for files that other programs wrote.
    package static func syncFileSystem(of path: String) throws(ShellError) {
        let file: File = try File(opening: path, O_RDONLY)
        defer { withExtendedLifetime(file) {} }
        guard syncfs(file.descriptor) == 0 else { throw .system("sync the file system of \(path)") }
    }

    /// Swaps two paths in one step.
    package static func exchange(_ first: String, _ second: String) throws(ShellError) {
        guard renameat2(AT_FDCWD, first, AT_FDCWD, second, renameExchange) == 0 else {
            throw .system("exchange \(first) and \(second)")
        }
    }
}
