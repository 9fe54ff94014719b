import Glibc

/// Mount points for network namespaces that containerd created and never used, because it was
/// killed before it mounted the namespace. `ip netns` and `ip link` report errors for them.
package enum StaleNamespaceFiles {
    /// containerd mounts the namespace within milliseconds.
    private static let ageMinSeconds: Int = 30

    package static func remove(in directory: String = "/run/netns") {
        var parent = stat()
        guard stat(directory, &parent) == 0 else { return }
        for name in (try? FileTree.entries(of: directory)) ?? [] where name.hasPrefix("cni-") {
            let path = "\(directory)/\(name)"
            var file = stat()
            // A mounted namespace is on a device of its own.
            guard lstat(path, &file) == 0, file.st_dev == parent.st_dev, file.st_size == 0,
                time(nil) - file.st_mtim.tv_sec >= ageMinSeconds
            else { continue }
            unlink(path)
        }
    }
}
