import Glibc
import HostSystem
import Kubelet

/// Checks what a `hostPath` volume names (`v1.HostPathType`), and makes it where that is asked.
enum HostPath {
    static func check(_ path: String, type: String) throws {
        let kind: mode_t
        let name: String
        switch type {
        case "": return
        case "DirectoryOrCreate":
            if !exists(path) { return try PodFiles.makeDirectories(path, mode: 0o755) }
            (kind, name) = (S_IFDIR, "a directory")
        case "FileOrCreate":
            if !exists(path) { return try PodFiles.write([], to: path, mode: 0o644) }
            (kind, name) = (S_IFREG, "a file")
        case "Directory": (kind, name) = (S_IFDIR, "a directory")
        case "File": (kind, name) = (S_IFREG, "a file")
        case "Socket": (kind, name) = (S_IFSOCK, "a socket file")
        case "CharDevice": (kind, name) = (S_IFCHR, "a character device")
        case "BlockDevice": (kind, name) = (S_IFBLK, "a block device")
        default:
            throw RuntimeError(.invalidArgument, "\(type) is an invalid volume type")
        }
        guard exists(path), try PodFiles.status(path).kind == kind else {
            throw RuntimeError(
                .invalidArgument, "hostPath type check failed: \(path) is not \(name)")
        }
    }

    /// See ``PreparationStep/expectedData(path:proof:reason:)``.
    static func expectData(at path: String, proof: String, reason: String) throws {
        guard !exists(proof) else { return }
        var info: stat = stat()
        guard stat(path, &info) == 0, holdsData(at: path, info) else {
            throw RuntimeError(.misconfigured, reason)
        }
        // Without the proof, the next Pod merely checks again.
        try? PodFiles.makeDirectories(PodFiles.parent(of: proof), mode: 0o700)
        try? PodFiles.write([], to: proof, mode: 0o600)
    }

    /// Directories alone are no data: `mkfs`, administrators and other Pods' mounts create them.
    private static func holdsData(at path: String, _ info: stat) -> Bool {
        guard info.st_mode & S_IFMT == S_IFDIR else {
            return info.st_mode & S_IFMT != S_IFREG || info.st_size > 0
        }
        return ((try? FileTree.entries(of: path)) ?? []).contains { name in
            var entry: stat = stat()
            // Such as a name that is not UTF-8.
            guard lstat("\(path)/\(name)", &entry) == 0 else { return errno == ENOENT }
            return entry.st_mode & S_IFMT != S_IFDIR || holdsData(at: "\(path)/\(name)", entry)
        }
    }

    private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
}
