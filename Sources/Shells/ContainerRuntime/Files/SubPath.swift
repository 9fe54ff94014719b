import Base
import Glibc
import HostSystem
import Kubelet

/// A place inside a volume that a mount names by `subPath`.
///
/// The way is walked on open folders, one part after the other, and links are read, not followed:
/// whatever a container changes meanwhile, nothing outside of the volume is reached.
struct SubPath {
    private let volume: String
    private let makesMissing: Bool
    /// The open folders from the volume's own to the one reached.
    private var folders: [Directory]
    private var linksLeft = 40
    /// Each is an open file of the daemon, and a Pod's document may name a million.
    private static let foldersMax = 256

    /// Binds what the path names to `target`, which holds nothing else afterwards.
    static func bind(_ path: RelativePath, of volume: String, to target: String) throws {
        var walk = try SubPath(volume)
        let found = try walk.open(path)
        defer { close(found) }
        var status = stat()
        guard fstat(found, &status) == 0 else { throw SystemError("stat \(path)") }
        // What an earlier attempt of the container had bound, and what it may have been bound to.
        while umount2(target, Int32(MNT_DETACH)) == 0 {}
        try FileTree.remove(target)
        if status.st_mode & S_IFMT == S_IFDIR {
            try PodFiles.makeDirectories(target, mode: 0o750)
        } else {
            try PodFiles.makeDirectories(PodFiles.parent(of: target), mode: 0o750)
            try PodFiles.write([], to: target, mode: 0o640)
        }
        guard mount("/proc/self/fd/\(found)", target, "", UInt(MS_BIND | MS_REC), nil) == 0 else {
            throw SystemError("bind mount \(path) of \(volume)")
        }
    }

    /// The first bytes of a regular file; nothing is made that is missing.
    static func read(_ path: RelativePath, of volume: String, limit: Int) throws -> [UInt8] {
        var walk = try SubPath(volume, makesMissing: false)
        let found = try walk.open(path)
        defer { close(found) }
        var status = stat()
        guard fstat(found, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw SystemError("read \(path) of \(volume)", errno: EINVAL)
        }
        let file = Glibc.open("/proc/self/fd/\(found)", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError("read \(path) of \(volume)") }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: min(max(0, limit), Int(status.st_size)))
        let count = bytes.withUnsafeMutableBytes { Glibc.pread(file, $0.baseAddress, $0.count, 0) }
        guard count >= 0 else { throw SystemError("read \(path) of \(volume)") }
        bytes.removeLast(bytes.count - count)
        return bytes
    }

    private init(_ volume: String, makesMissing: Bool = true) throws {
        self.volume = volume
        self.makesMissing = makesMissing
        folders = [try Directory(path: volume)]
    }

    /// What the path names; folders that are missing are made with the mode of the one above.
    private mutating func open(_ path: RelativePath) throws -> Int32 {
        var rest = path.components.map { FileName($0.utf8) }[...]
        while let part = rest.popFirst() {
            if part == .parent {
                guard folders.count > 1 else { throw escape(path) }
                folders.removeLast()
                continue
            }
            guard folders.count < Self.foldersMax else {
                throw SystemError("open a path in \(volume)", errno: ENAMETOOLONG)
            }
            let next = try entry(part)
            var status = stat()
            guard fstat(next, &status) == 0 else {
                close(next)
                throw SystemError("stat \(path)")
            }
            switch status.st_mode & S_IFMT {
            case S_IFDIR: folders.append(Directory(descriptor: next))
            case S_IFLNK:
                defer { close(next) }
                rest = try target(of: next, in: path) + rest
            default:
                guard rest.isEmpty else {
                    close(next)
                    throw SystemError("open \(path)", errno: ENOTDIR)
                }
                return next
            }
        }
        return try folders[folders.count - 1].open(.current, Directory.pathOnly)
    }

    private func entry(_ name: FileName) throws -> Int32 {
        let folder = folders[folders.count - 1]
        guard makesMissing, try folder.status(of: name) == nil,
            let above = try folder.status(of: .current)
        else { return try folder.open(name, Directory.pathOnly) }
        let mode = above.st_mode & 0o7777
        guard mkdirat(folder.descriptor, name.cString, mode) == 0 || errno == EEXIST else {
            throw SystemError("create \(name) in \(volume)")
        }
        // It must still be a directory, or the mode would go to what a container put in its place.
        let made = try folder.subdirectory(name)
        // The process' umask has taken bits away; the group comes with the folder above.
        try PodFiles.setMode(made.descriptor, mode)
        return try made.open(.current, Directory.pathOnly)
    }

    /// A link leads on from the folder it is in; an absolute one would leave the volume.
    private mutating func target(
        of link: Int32, in path: RelativePath
    ) throws -> ArraySlice<FileName> {
        guard linksLeft > 0 else { throw SystemError("open \(path)", errno: ELOOP) }
        linksLeft -= 1
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = buffer.withUnsafeMutableBytes { bytes in
            let pointer = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            return pointer.map { readlinkat(link, "", $0, bytes.count) } ?? -1
        }
        guard count > 0 else { throw SystemError("read link \(path)") }
        let slash = UInt8(ascii: "/")
        guard buffer[0] != slash else { throw escape(path) }
        return buffer[..<count].split(separator: slash).map(FileName.init)
            .filter { $0 != .current }[...]
    }

    private func escape(_ path: RelativePath) -> SystemError {
        SystemError("\(path) is outside of volume \(volume)", errno: EINVAL)
    }
}
