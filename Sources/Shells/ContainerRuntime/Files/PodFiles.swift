import Base
import Glibc
import HostSystem
import Kubelet
import Objects

/// Folders and files of Pods. Everything here blocks and belongs on a thread for that.
enum PodFiles {
    static func prepare(_ steps: [PreparationStep]) throws {
        for step in steps { try prepare(step) }
    }

    private static func prepare(_ step: PreparationStep) throws {
        // They are put together from names in objects.
        for path in step.paths {
            do throws(RelativePath.Fault) {
                _ = try RelativePath(fromRoot: path)
            } catch {
                throw Kubelet.RuntimeError(
                    .invalidArgument, "the path \(path.debugDescription) \(error.rawValue)")
            }
        }
        switch step {
        case .directory(let path, let mode, let group):
            try makeDirectories(path, mode: mode)
            try setGroup(path, group)
            // Changing the group clears the bit that hands it on.
            try setMode(path, mode)
        case .memoryDirectory(let path, let sizeLimit, let group):
            let size = sizeLimit.map { ["size=\($0)"] } ?? []
            // Older kernels know no memory that stays off the disk whatever happens.
            try mountOnce("tmpfs", at: path, group: group, options: [size + ["noswap"], size])
        case .hugePageDirectory(let path, let pageBytes, let group):
            try mountOnce("hugetlbfs", at: path, group: group, options: [["pagesize=\(pageBytes)"]])
        case .file(let path, let content, let mode):
            try makeDirectories(parent(of: path), mode: 0o755)
            // A full disk would leave nothing of it to the containers that have it mounted.
            if (try? tail(of: path, limit: content.count + 1)) == content {
                return try setMode(path, mode)
            }
            try write(content, to: path, mode: mode)
        case .record(let path, let content):
            try makeDirectories(parent(of: path), mode: 0o755)
            try write(content, to: path + ".new", mode: 0o600, isSynced: true)
            try Folder.commit(path + ".new", to: path)
        case .touch(let path, let mode):
            try makeDirectories(parent(of: path), mode: 0o755)
            try touch(path, mode: mode)
        case .fileSet(let path, let files, let group):
            try FileSet(path: path, files: files, group: group).install()
        case .nfs(let source, let path, let options):
            try mountRemote(source, at: path, options: options)
        case .localVolume(let mount): try LocalVolume(mount).prepare()
        case .provisionedVolume(let path, let mayCreate):
            if mayCreate { try makeEmptyDirectory(path, group: nil) }
            try LocalVolumeIdentity(path: path).verify(isNew: mayCreate)
        case .hostPath(let path, let type):
            try HostPath.check(path, type: type)
        case .expectedData(let path, let proof, let reason):
            try HostPath.expectData(at: path, proof: proof, reason: reason)
        case .emptyDirectory(let path, let group):
            try makeEmptyDirectory(path, group: group)
        case .group(let path, let group, let onlyOnMismatch):
            try VolumeHelper.setGroup(group, of: path, onlyOnMismatch: onlyOnMismatch)
        case .kubeletDirectory(let uid, let volumes):
            try KubeletPodDirectory(uid: uid).create(with: volumes)
        case .subPath(let volume, let path, let target, let reason):
            do {
                try VolumeHelper.bind(path, of: volume, to: target)
            } catch {
                throw Kubelet.RuntimeError(.misconfigured, reason)
            }
        }
    }

    /// Makes a folder and those above it; an existing one is left as it is.
    static func makeDirectories(_ path: String, mode: mode_t) throws {
        if mkdir(path, mode) == 0 { return try setMode(path, mode) }
        if errno == EEXIST {
            guard try status(path).isDirectory else {
                throw SystemError("create directory \(path)", errno: ENOTDIR)
            }
            return
        }
        guard errno == ENOENT, path.count > 1 else { throw SystemError("create directory \(path)") }
        try makeDirectories(parent(of: path), mode: 0o755)
        guard mkdir(path, mode) == 0 || errno == EEXIST else {
            throw SystemError("create directory \(path)")
        }
        try setMode(path, mode)
    }

    /// Made under another name and then renamed, so that one that is there has its mode.
    private static func makeEmptyDirectory(_ path: String, group: Int64?) throws {
        guard access(path, F_OK) != 0 else { return }
        let fresh = path + ".new"
        try makeDirectories(fresh, mode: 0o777)
        try setGroup(fresh, group)
        try setMode(fresh, group == nil ? 0o777 : 0o2777)
        guard rename(fresh, path) == 0 else { throw SystemError("create directory \(path)") }
        try syncIfLocalVolume(path)
    }

    /// A Pod cannot sync the name of its volume, and nobody would remove a volume again that came
    /// back after its PersistentVolume was deleted. A Pod's own directories need no such wait.
    static func syncIfLocalVolume(_ path: String) throws {
        let name: Substring = path.splitBytes(separator: "/").last ?? ""
        guard name.hasBytePrefix(LocalProvisioner.volumePrefix), access(parent(of: path), F_OK) == 0
        else { return }
        try Folder.syncName(of: path)
    }

    /// Mounts a file system in memory, with the first options that the kernel takes. As everywhere
    /// in memory, only its owner may remove a file.
    private static func mountOnce(
        _ type: String, at path: String, group: Int64?, options choices: [[String]]
    ) throws {
        try makeDirectories(path, mode: 0o777)
        guard try status(path).device == status(parent(of: path)).device else { return }
        let rights = group.map { ["mode=03777", "gid=\($0)"] } ?? ["mode=01777"]
        let isMounted = choices.contains { options in
            mount(type, path, type, 0, (rights + options).joined(separator: ",")) == 0
        }
        guard isMounted else { throw SystemError("mount \(type) at \(path)") }
    }

    /// Mounted once. A server that does not answer holds a thread for no longer than this; the
    /// kubelet tries again.
    private static func mountRemote(_ source: String, at path: String, options: [String]) throws {
        guard try mountPoints(below: path).isEmpty else { return }
        try makeDirectories(path, mode: 0o750)
        let options = (["retry=0"] + options).joined(separator: ",")
        try SystemCommand.run(
            "mount", ["-t", "nfs", "-o", options, "--", source, path], limit: .seconds(20))
    }

    /// Writes in place: a container that has the file mounted sees the new content.
    static func write(
        _ content: [UInt8], to path: String, mode: mode_t, isSynced: Bool = false
    ) throws {
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard file >= 0 else { throw SystemError("write \(path)") }
        defer { close(file) }
        guard fchmod(file, mode) == 0 else { throw SystemError("set the mode of \(path)") }
        try write(content, to: file, named: path)
        if isSynced, fsync(file) != 0 { throw SystemError("write \(path)") }
    }

    static func write(_ content: [UInt8], to file: Int32, named path: String) throws {
        var written = 0
        while written < content.count {
            let count = content[written...].withUnsafeBytes {
                Glibc.write(file, $0.baseAddress, $0.count)
            }
            guard count > 0 else { throw SystemError("write \(path)") }
            written += count
        }
    }

    private static func touch(_ path: String, mode: mode_t) throws {
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, mode)
        guard file >= 0 else { throw SystemError("create \(path)") }
        defer { close(file) }
        guard fchmod(file, mode) == 0 else { throw SystemError("set the mode of \(path)") }
    }

    static func setMode(_ path: String, _ mode: mode_t) throws {
        guard chmod(path, mode) == 0 else { throw SystemError("set the mode of \(path)") }
    }

    /// Unlike fchmod(2), this takes a descriptor that only names its file.
    static func setMode(_ file: Int32, _ mode: mode_t) throws {
        try setMode("/proc/self/fd/\(file)", mode)
    }

    private static func setGroup(_ directory: String, _ group: Int64?) throws {
        guard group != nil else { return }
        let opened = try Directory(path: directory)
        try withExtendedLifetime(opened) { try setOwner(opened.descriptor, group: group) }
    }

    static func setOwner(_ file: Int32, user: Int64? = nil, group: Int64?) throws {
        guard user != nil || group != nil else { return }
        let unchanged = uid_t.max
        guard
            let user = user.map(uid_t.init(exactly:)) ?? unchanged,
            let group = group.map(gid_t.init(exactly:)) ?? unchanged
        else { throw SystemError("set the owner of a volume's file", errno: EINVAL) }
        let emptyPath: Int32 = 0x1000  // AT_EMPTY_PATH
        guard fchownat(file, "", user, group, emptyPath) == 0 else {
            throw SystemError("set the owner of a volume's file")
        }
    }

    static func removeFile(_ path: String) throws {
        guard unlink(path) == 0 || errno == ENOENT else { throw SystemError("remove \(path)") }
    }

    /// The last `limit` bytes.
    static func tail(of path: String, limit: Int) throws -> [UInt8] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError("open \(path)") }
        defer { close(file) }
        let size = max(0, lseek(file, 0, SEEK_END))
        let start = max(0, size - max(0, limit))
        var bytes = [UInt8](repeating: 0, count: size - start)
        let count = bytes.withUnsafeMutableBytes { pread(file, $0.baseAddress, $0.count, start) }
        guard count >= 0 else { throw SystemError("read \(path)") }
        bytes.removeLast(bytes.count - count)
        return bytes
    }

    static func parent(of path: String) -> String {
        guard let slash = path.lastByteIndex(of: "/"), slash > path.startIndex else { return "/" }
        return String(path[..<slash])
    }

    static func status(_ path: String) throws -> FileStatus {
        var found = stat()
        guard stat(path, &found) == 0 else { throw SystemError("stat \(path)") }
        return FileStatus(mode: found.st_mode, device: found.st_dev)
    }
}

/// What `stat` tells of a path.
struct FileStatus {
    var mode: mode_t
    var device: dev_t

    var kind: mode_t { mode & S_IFMT }
    var isDirectory: Bool { kind == S_IFDIR }
}
