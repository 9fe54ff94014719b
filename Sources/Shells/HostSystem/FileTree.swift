import Glibc

/// Walks and removes trees of files without following symbolic links.
package enum FileTree {
    /// Sorted, without `.` and `..`; empty when there is no such folder.
    package static func entries(of path: String) throws -> [String] {
        guard let names = Folder.names(in: path) else {
            if errno == ENOENT { return [] }
            throw SystemError("read directory \(path)")
        }
        return names.sorted()
    }

    /// Paths of all regular files, relative to `path`.
    package static func files(below path: String) throws -> [String] {
        var found: [String] = []
        for name in try entries(of: path) {
            if try isDirectory("\(path)/\(name)") {
                found += try files(below: "\(path)/\(name)").map { "\(name)/\($0)" }
            } else {
                found.append(name)
            }
        }
        return found
    }

    /// Removes a file or a folder with all below it; succeeds when there is none. Fails at a mount
    /// point without entering it.
    package static func remove(_ path: String) throws {
        let top = FileName(path.utf8)
        guard try !removeUnlessFull(top, in: AT_FDCWD) else { return }
        let descriptor = open(path, Directory.pathOnly | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { throw SystemError("remove \(path)") }
        try Directory(descriptor: descriptor).walk { directory, name, _ in
            try !removeUnlessFull(name, in: directory.descriptor)
        } leave: { directory, name in
            _ = try removeUnlessFull(name, in: directory.descriptor)
        }
        guard rmdir(path) == 0 || errno == ENOENT else { throw SystemError("remove \(path)") }
    }

    /// False for a directory that has entries.
    private static func removeUnlessFull(_ name: FileName, in directory: Int32) throws -> Bool {
        if unlinkat(directory, name.cString, 0) == 0 || errno == ENOENT { return true }
        guard errno == EISDIR || errno == EPERM else { throw SystemError("remove \(name)") }
        // rmdir(2) fails with EBUSY on a mount point before it checks for entries. Unlike device
        // numbers and the mount table, that holds for bind mounts and for any spelling of the path.
        if unlinkat(directory, name.cString, AT_REMOVEDIR) == 0 || errno == ENOENT { return true }
        guard errno == ENOTEMPTY || errno == EEXIST else { throw SystemError("remove \(name)") }
        return false
    }

    /// Where a symbolic link leads; nil when it is none.
    package static func target(of link: String) -> String? {
        var buffer = [UInt8](repeating: 0, count: 4096)
        let count = buffer.withUnsafeMutableBytes { bytes in
            let pointer = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            return pointer.map { readlink(link, $0, bytes.count) } ?? -1
        }
        guard count > 0 else { return nil }
        return String(decoding: buffer[..<count], as: UTF8.self)
    }

    private static func isDirectory(_ path: String) throws -> Bool {
        var found = stat()
        guard lstat(path, &found) == 0 else { throw SystemError("stat \(path)") }
        return found.st_mode & S_IFMT == S_IFDIR
    }
}
