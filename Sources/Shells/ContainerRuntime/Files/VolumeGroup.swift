import Glibc
import HostSystem

/// Gives a volume to the group of a Pod (`fsGroup`): everything in it gets the group, which may
/// read and write it, and folders hand the group on to what is made in them.
struct VolumeGroup {
    private let group: Int64

    init(_ group: Int64) { self.group = group }

    func take(_ volume: String, onlyOnMismatch: Bool) throws {
        let top = try Directory(path: volume)
        guard let found = try top.status(of: .current) else { return }
        let wanted = mode(of: found)
        if onlyOnMismatch, Int64(found.st_gid) == group, found.st_mode & 0o7777 == wanted { return }
        try top.walk { directory, name, status in
            // On a shared volume, each change takes the file out of the other nodes' caches.
            if Int64(status.st_gid) == group, status.st_mode & 0o7777 == mode(of: status) {
                return true
            }
            do {
                try take(name, in: directory)
            } catch let error as SystemError where [ENOENT, ESTALE].contains(error.errno) {
                // Another Pod has just removed it.
                return false
            }
            return true
        }
        // Last of all the folder itself, so that an interrupted walk is seen as a mismatch.
        try take(.current, in: top)
    }

    /// By a descriptor: chmod(2) would follow a link that another Pod has just put in its place.
    private func take(_ name: FileName, in directory: Directory) throws {
        let file = try directory.open(name, Directory.pathOnly)
        defer { close(file) }
        var found = stat()
        guard fstat(file, &found) == 0 else { throw SystemError("stat \(name)") }
        try PodFiles.setOwner(file, group: group)
        guard found.st_mode & S_IFMT != S_IFLNK else { return }
        try PodFiles.setMode(file, mode(of: found))
    }

    private func mode(of found: stat) -> mode_t {
        let isFolder = found.st_mode & S_IFMT == S_IFDIR
        return (found.st_mode & 0o7777) | (isFolder ? 0o2770 : 0o660)
    }
}
