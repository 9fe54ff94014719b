import CoreFoundation
import Glibc
import HostSystem

/// A tree beside a live volume that shows it as it was during a pause. Busy directories are rebuilt
/// and busy files copied. Everything else is bind-mounted, so it costs no space and restic finds it
/// unchanged; ``VolumeInstant`` checks afterwards that it has stayed so.
struct VolumeView {
    /// Something has written to the volume although its Pods were frozen.
    struct Disturbed: Error {}

    private static let depthMax: Int = 64

    let path: String
    /// What belongs to the view, and not to the volume.
    private(set) var own: Set<Inode> = []
    private let busy: Set<Inode>
    private let since: Int64
    private let window: ChangeWindow
    /// Has one copy of each busy file, to which all its names are linked.
    private let pool: String
    private var early: Set<Inode> = []
    private var frozen: Set<Inode> = []
    private var pausedAt: Int64 = 0

    init(in staging: String, _ survey: VolumeSurvey, since: Int64, _ window: ChangeWindow) throws {
        (path, pool) = ("\(staging)/view", "\(staging)/pool")
        (busy, self.since, self.window) = (survey.busy, since, window)
        for directory in [staging, path, pool] { try Folder.make(directory) }
    }

    private func isBusy(_ status: stat) -> Bool {
        busy.contains(Inode(status)) || ChangeWindow.isBetween(status.st_ctim, since)
    }

    private func pooled(_ status: stat) -> String { "\(pool)/\(status.st_dev)-\(status.st_ino)" }

    /// Copies the busy files that may stay as they are until the pause, to shorten it.
    mutating func prepare(_ root: Directory, tick: () throws -> Void) throws {
        do {
            try root.walk { directory, name, status in
                guard isBusy(status) else { return false }
                if status.kind == S_IFREG, !window.hasChanged(status),
                    !early.contains(Inode(status))
                {
                    try copy(name, status, in: directory, tick)
                    early.insert(Inode(status))
                }
                return true
            }
        } catch  where error is SystemError || error is Disturbed {
            // A file has gone meanwhile. The rest is copied during the pause.
        }
    }

    /// Call it during the pause.
    mutating func capture(_ root: Directory, tick: () throws -> Void) throws {
        pausedAt = ChangeWindow.now
        do {
            try rebuild(root, as: Directory(path: path), depth: 0, tick)
        } catch let error as SystemError where [ENOENT, ENOTDIR, ENXIO].contains(error.errno) {
            throw Disturbed()
        }
    }

    /// Leaves each copy with as many links as its original.
    func finish() throws { try FileTree.remove(pool) }

    private mutating func rebuild(
        _ source: Directory, as target: Directory, depth: Int, _ tick: () throws -> Void
    ) throws {
        for name in try source.names() {
            try tick()
            guard let status = try source.status(of: name) else { throw Disturbed() }
            if status.kind == S_IFDIR {
                guard mkdirat(target.descriptor, name.cString, 0o700) == 0 else {
                    throw SystemError("create a directory")
                }
                if isBusy(status), depth < Self.depthMax {
                    try rebuild(
                        source.subdirectory(name), as: target.subdirectory(name), depth: depth + 1,
                        tick)
                } else {
                    try bind(name, from: source, to: target, Directory.pathOnly)
                }
            } else if status.kind == S_IFREG, !isBusy(status) {
                try bind(name, from: source, to: target, O_RDONLY | O_CREAT)
            } else if status.kind == S_IFREG {
                let isCurrent: Bool = early.contains(Inode(status)) && !window.hasChanged(status)
                if !isCurrent, frozen.insert(Inode(status)).inserted {
                    try copy(name, status, in: source, tick)
                }
                guard linkat(AT_FDCWD, pooled(status), target.descriptor, name.cString, 0) == 0
                else { throw SystemError("link a copy") }
                try adopt(name, from: source, in: target)
            } else {
                try FileCopy.special(name, status, from: source, to: target)
                try adopt(name, from: source, in: target)
            }
        }
        let original: Int32 = try source.open(.current, O_RDONLY)
        defer { close(original) }
        let copy: Int32 = try target.open(.current, O_RDONLY)
        defer { close(copy) }
        guard let status = try source.status(of: .current) else { throw Disturbed() }
        try FileCopy.metadata(of: original, status, to: copy)
        try adopt(.current, from: source, in: target)
    }

    /// Notes a finished copy, and checks that its original has kept still meanwhile.
    private mutating func adopt(_ name: FileName, from source: Directory, in target: Directory)
        throws
    {
        guard let original = try source.status(of: name), let copy = try target.status(of: name),
            original.st_ctim.nanoseconds <= pausedAt || !window.hasChanged(original)
        else { throw Disturbed() }
        own.insert(Inode(copy))
    }

    private func copy(
        _ name: FileName, _ status: stat, in directory: Directory, _ tick: () throws -> Void
    ) throws {
        // A FIFO may have taken the name.
        let source: Int32 = try directory.open(name, O_RDONLY | O_NONBLOCK)
        defer { close(source) }
        var opened: stat = stat()
        guard fstat(source, &opened) == 0, Inode(opened) == Inode(status) else { throw Disturbed() }
        unlink(pooled(status))
        let target: File = try File(opening: pooled(status), O_WRONLY | O_CREAT | O_EXCL)
        defer { withExtendedLifetime(target) {} }
        try FileCopy.contents(of: source, size: status.st_size, to: target.descriptor, tick: tick)
        try FileCopy.metadata(of: source, status, to: target.descriptor)
    }

    /// The new mount is read-only and follows no links, as that of `source` does.
    private func bind(
        _ name: FileName, from source: Directory, to target: Directory, _ flags: Int32
    )
        throws
    {
        let original: Int32 = try source.open(name, Directory.pathOnly)
        defer { close(original) }
        let point: Int32 = try target.open(name, flags)
        defer { close(point) }
        guard
            mount("/proc/self/fd/\(original)", "/proc/self/fd/\(point)", nil, UInt(MS_BIND), nil)
                == 0
        else { throw SystemError("mount a file") }
    }
}
