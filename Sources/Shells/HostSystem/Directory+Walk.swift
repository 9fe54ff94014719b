package import Glibc

extension Directory {
    private struct Level {
        var remaining: [FileName]
        /// In the level above.
        let name: FileName
        let status: stat
    }

    /// Visits every entry below this directory. It holds one descriptor, whatever the depth: a
    /// container can nest directories deeper than any path, stack or limit on open files.
    ///
    /// - Parameters:
    ///   - visit: gets an entry and its directory, and returns whether to enter it.
    ///   - leave: gets each directory that was entered, after its contents.
    package func walk(
        visit: (Directory, FileName, stat) throws -> Bool,
        leave: (Directory, FileName) throws -> Void = { _, _ in }
    ) throws {
        guard let top = try status(of: .current) else { return }
        var levels: [Level] = [Level(remaining: try names(), name: .current, status: top)]
        var current: Directory = self
        while true {
            if let name = levels[levels.count - 1].remaining.popLast() {
                guard let status = try current.status(of: name), try visit(current, name, status),
                    status.isDirectory, let below = try current.subdirectoryUnlessGone(name)
                else { continue }
                levels.append(Level(remaining: try below.names(), name: name, status: status))
                current = below
                continue
            }
            let finished: Level = levels.removeLast()
            guard let above = levels.last else { return }
            current = try current.parent(expecting: above.status)
            try leave(current, finished.name)
        }
    }

    private func subdirectoryUnlessGone(_ name: FileName) throws(SystemError) -> Directory? {
        do {
            return try subdirectory(name)
        } catch {
            guard error.errno == ENOENT || error.errno == ENOTDIR else { throw error }
            return nil
        }
    }

    /// Fails if this directory was moved, since `..` could then lead out of the tree.
    private func parent(expecting expected: stat) throws(SystemError) -> Directory {
        let file: Int32 = openat(descriptor, "..", Self.pathOnly | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError("open a parent directory") }
        let parent: Directory = Directory(descriptor: file)
        guard let found = try parent.status(of: .current),
            (found.st_dev, found.st_ino) == (expected.st_dev, expected.st_ino)
        else { throw SystemError("return from a directory that was moved", errno: ESTALE) }
        return parent
    }
}
