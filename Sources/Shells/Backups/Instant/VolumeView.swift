import CoreFoundation
import Glibc
import HostSystem

/// A tree beside a live volume that shows it as it was during a pause. Busy directories are rebuilt
/// and busy files copied. Everything else is bind-mounted, so it costs no space and restic finds it
/// unchanged; ``VolumeInstant`` checks afterwards that it has stayed so.
///
/// The tree is built while the Pods run. In the pause, an unchanged entry costs only a `stat`.
struct VolumeView {
    /// Something has written to the volume although its Pods were frozen.
    struct Disturbed: Error {}

    /// What stands in the view for a name of the volume.
    private enum Entry {
        case rebuilt([FileName: Entry])
        case mounted(original: Inode)
        case copied(original: Inode, copy: Inode)
        /// Its original changed while it was being made, so it may exist in part.
        case unfinished
    }

    private static let depthMax: Int = 64
    /// A tick costs more than the check of an entry.
    private static let entriesPerTick: Int = 256

    /// A mount of its own, so that it can be moved or dropped with all that is mounted in it.
    let path: String
    /// What belongs to the view, and not to the volume.
    private(set) var own: Set<Inode> = []
    private let busy: Set<Inode>
    private let since: Int64
    private let window: ChangeWindow
    /// Has one copy of each busy file, to which all its names are linked. No link leads out of a
    /// mount, so it lies in the view, under a name that no container can guess.
    private let pool: String
    private var early: Set<Inode> = []
    private var frozen: Set<Inode> = []
    private var prepared: [FileName: Entry] = [:]
    /// Nil before the pause.
    private var pausedAt: Int64?

    init(in staging: String, _ survey: VolumeSurvey, since: Int64, _ window: ChangeWindow) throws {
        path = "\(staging)/view"
        pool = "\(path)/pool-\(UInt64.random(in: 0...UInt64.max))"
        (busy, self.since, self.window) = (survey.busy, since, window)
        for directory in [staging, path, pool] { try Folder.make(directory) }
        guard mount(path, path, nil, UInt(MS_BIND), nil) == 0 else {
            throw SystemError("mount \(path)")
        }
    }

    private func isBusy(_ status: stat) -> Bool {
        busy.contains(Inode(status)) || ChangeWindow.isBetween(status.st_ctim, since)
    }

    private func pooled(_ status: stat) -> String { "\(pool)/\(status.st_dev)-\(status.st_ino)" }

    /// Builds all that may stay as it is until the pause, to shorten it.
    mutating func prepare(_ root: Directory, tick: () throws -> Void) throws {
        prepared = try rebuild(root, as: Directory(path: path), [:], depth: 0, tick)
    }

    /// Call it during the pause.
    mutating func capture(_ root: Directory, tick: () throws -> Void) throws {
        pausedAt = ChangeWindow.now
        do {
            _ = try rebuild(root, as: Directory(path: path), prepared, depth: 0, tick)
        } catch let error as SystemError where [ENOENT, ENOTDIR, ENXIO].contains(error.errno) {
            throw Disturbed()
        }
    }

    /// Leaves each copy with as many links as its original, and shows the view in the volume's
    /// place. A recursive bind would double the mounts, of which Linux allows 100,000.
    func finish(over volume: String) throws {
        guard let top = try Directory(path: path).status(of: .current) else { throw Disturbed() }
        try FileTree.remove(pool)
        guard utimensat(AT_FDCWD, path, [top.st_atim, top.st_mtim], 0) == 0,
            mount(path, volume, nil, UInt(MS_MOVE), nil) == 0
        else { throw SystemError("mount \(path)") }
    }

    // MARK: Directories

    /// - Parameter known: what the target has.
    /// - Returns: before the pause, what it has afterwards.
    private mutating func rebuild(
        _ source: Directory, as target: Directory, _ known: [FileName: Entry], depth: Int,
        _ tick: () throws -> Void
    ) throws -> [FileName: Entry] {
        var (entries, gone): ([FileName: Entry], [FileName: Entry]) = ([:], known)
        for (index, name) in try source.names().enumerated() {
            if index % Self.entriesPerTick == 0 { try tick() }
            let former: Entry? = gone.removeValue(forKey: name)
            guard pausedAt == nil else {
                _ = try place(name, from: source, in: target, former, depth: depth, tick)
                continue
            }
            do {
                entries[name] = try place(name, from: source, in: target, nil, depth: depth, tick)
            } catch  where error is Disturbed || Self.mayBeRace(error) {
                entries[name] = .unfinished
            }
        }
        for (name, entry) in gone { try remove(name, entry, from: target, tick) }
        guard pausedAt != nil else { return entries }
        let original: Int32 = try source.open(.current, O_RDONLY)
        defer { close(original) }
        let copy: Int32 = try target.open(.current, O_RDONLY)
        defer { close(copy) }
        guard let status = try source.status(of: .current) else { throw Disturbed() }
        try FileCopy.metadata(of: original, status, to: copy)
        _ = try adopt(.current, from: source, in: target)
        return entries
    }

    /// A container that swaps an entry can cause nearly any error. A real one recurs in the pause.
    private static func mayBeRace(_ error: any Error) -> Bool {
        (error as? SystemError).map { $0.errno != ENOSPC } ?? false
    }

    private mutating func place(
        _ name: FileName, from source: Directory, in target: Directory, _ former: Entry?,
        depth: Int, _ tick: () throws -> Void
    ) throws -> Entry {
        guard let status = try source.status(of: name) else { throw Disturbed() }
        switch former {
        case .mounted(let original) where original == Inode(status) && !window.hasChanged(status):
            return .mounted(original: original)
        case .copied(let original, let copy)
        where original == Inode(status) && !window.hasChanged(status):
            own.insert(copy)
            return .copied(original: original, copy: copy)
        case .rebuilt(let known) where status.kind == S_IFDIR:
            return .rebuilt(
                try rebuild(
                    source.subdirectory(name), as: target.subdirectory(name), known,
                    depth: depth + 1, tick))
        case .some(let outdated): try remove(name, outdated, from: target, tick)
        case nil: break
        }
        try tick()
        guard status.kind == S_IFDIR else {
            return try placeFile(name, status, source, target, tick)
        }
        guard mkdirat(target.descriptor, name.cString, 0o700) == 0 else {
            throw SystemError("create a directory")
        }
        guard isBusy(status), depth < Self.depthMax else {
            return try bind(name, status, from: source, to: target, Directory.pathOnly)
        }
        return .rebuilt(
            try rebuild(
                source.subdirectory(name), as: target.subdirectory(name), [:], depth: depth + 1,
                tick
            ))
    }

    /// Nothing below a mount is touched, since that is the volume itself.
    private func remove(
        _ name: FileName, _ entry: Entry, from target: Directory, _ tick: () throws -> Void
    ) throws {
        try tick()
        switch entry {
        case .rebuilt(let entries):
            let directory: Directory = try target.subdirectory(name)
            for (name, entry) in entries { try remove(name, entry, from: directory, tick) }
        case .mounted:
            let point: Int32 = try target.open(name, Directory.pathOnly)
            defer { close(point) }
            guard umount2("/proc/self/fd/\(point)", Int32(MNT_DETACH)) == 0 else {
                throw SystemError("unmount a file")
            }
        case .copied, .unfinished: break
        }
        guard let status = try target.status(of: name) else { return }
        let flags: Int32 = status.kind == S_IFDIR ? AT_REMOVEDIR : 0
        guard unlinkat(target.descriptor, name.cString, flags) == 0 else {
            throw SystemError("remove a copy")
        }
    }

    // MARK: Files

    private mutating func placeFile(
        _ name: FileName, _ status: stat, _ source: Directory, _ target: Directory,
        _ tick: () throws -> Void
    ) throws -> Entry {
        if status.kind == S_IFREG, !isBusy(status) {
            return try bind(name, status, from: source, to: target, O_RDONLY | O_CREAT)
        }
        let hasChanged: Bool = window.hasChanged(status)
        // The pause would copy it again.
        guard pausedAt != nil || !hasChanged else { return .unfinished }
        if status.kind == S_IFREG {
            if hasChanged ? !frozen.contains(Inode(status)) : !early.contains(Inode(status)) {
                try copy(name, status, in: source, tick)
                if hasChanged { frozen.insert(Inode(status)) } else { early.insert(Inode(status)) }
            }
            guard linkat(AT_FDCWD, pooled(status), target.descriptor, name.cString, 0) == 0
            else { throw SystemError("link a copy") }
        } else {
            try FileCopy.special(name, status, from: source, to: target)
        }
        return .copied(original: Inode(status), copy: try adopt(name, from: source, in: target))
    }

    /// Returns a finished copy. In the pause, it also checks that the original has kept still.
    private mutating func adopt(_ name: FileName, from source: Directory, in target: Directory)
        throws -> Inode
    {
        guard let original = try source.status(of: name), let copy = try target.status(of: name)
        else { throw Disturbed() }
        guard let pausedAt else { return Inode(copy) }
        guard original.st_ctim.nanoseconds <= pausedAt || !window.hasChanged(original) else {
            throw Disturbed()
        }
        own.insert(Inode(copy))
        return Inode(copy)
    }

    private func copy(
        _ name: FileName, _ status: stat, in directory: Directory, _ tick: () throws -> Void
    ) throws {
        // A FIFO may have taken the name.
        let source: Int32 = try Self.open(name, status, in: directory, O_RDONLY | O_NONBLOCK)
        defer { close(source) }
        unlink(pooled(status))
        let target: File = try File(opening: pooled(status), O_WRONLY | O_CREAT | O_EXCL)
        defer { withExtendedLifetime(target) {} }
        try FileCopy.contents(of: source, size: status.st_size, to: target.descriptor, tick: tick)
        try FileCopy.metadata(of: source, status, to: target.descriptor)
    }

    /// The new mount is read-only and follows no links, as that of `source` does.
    private func bind(
        _ name: FileName, _ status: stat, from source: Directory, to target: Directory,
        _ flags: Int32
    ) throws -> Entry {
        let original: Int32 = try Self.open(name, status, in: source, Directory.pathOnly)
        defer { close(original) }
        let point: Int32 = try target.open(name, flags)
        defer { close(point) }
        guard
            mount("/proc/self/fd/\(original)", "/proc/self/fd/\(point)", nil, UInt(MS_BIND), nil)
                == 0
        else { throw SystemError("mount a file") }
        return .mounted(original: Inode(status))
    }

    /// Fails if another file has taken the name.
    private static func open(
        _ name: FileName, _ status: stat, in directory: Directory, _ flags: Int32
    ) throws -> Int32 {
        let file: Int32 = try directory.open(name, flags)
        var opened: stat = stat()
        guard fstat(file, &opened) == 0, Inode(opened) == Inode(status) else {
            close(file)
            throw Disturbed()
        }
        return file
    }
}
