import Base
import Glibc
import HostSystem

/// Entries of `/run/netns` that containerd created for a sandbox and never recorded, because it
/// was killed in between: empty files, and mounted network namespaces that no process uses.
package enum StaleNamespaceFiles {
    /// Another program, such as Podman, may be about to use a newer entry.
    private static let ageMinSeconds: Int = 30

    /// Removes what earlier runs of the runtime left. The runtime creates its socket at start.
    static func remove(runtimeSocket: String) {
        var socket = stat()
        guard stat(runtimeSocket, &socket) == 0 else { return }
        let limit: Int = min(socket.st_mtim.tv_sec, time(nil) - ageMinSeconds)
        remove(in: "/run/netns", createdUntil: limit)
    }

    /// - Parameter limit: seconds since 1970.
    package static func remove(in directory: String, createdUntil limit: Int) {
        var old: [(path: String, inode: ino_t)] = []
        for name in (try? FileTree.entries(of: directory)) ?? [] where name.hasBytePrefix("cni-") {
            let path = "\(directory)/\(name)"
            var file = stat()
            if lstat(path, &file) == 0, file.st_size == 0, file.st_mtim.tv_sec <= limit {
                old.append((path, file.st_ino))
            }
        }
        guard !old.isEmpty, let used = namespacesInUse() else { return }
        // containerd can still stop a sandbox whose processes and namespace are both gone.
        for (path, inode) in old where !used.contains(inode) {
            umount2(path, Int32(MNT_DETACH | UMOUNT_NOFOLLOW))
            unlink(path)
        }
    }

    /// Nil when a process cannot be inspected: it may use any of them.
    private static func namespacesInUse() -> Set<ino_t>? {
        guard let entries = try? FileTree.entries(of: "/proc") else { return nil }
        var used: Set<ino_t> = []
        // Init runs in no Pod, and some hosts deny access to it.
        for entry in entries where (pid_t(entry) ?? 0) > 1 {
            var namespace = stat()
            if stat("/proc/\(entry)/ns/net", &namespace) == 0 {
                used.insert(namespace.st_ino)
            } else if errno != ENOENT, errno != ESRCH {
                return nil
            }
        }
        return used
    }
}
