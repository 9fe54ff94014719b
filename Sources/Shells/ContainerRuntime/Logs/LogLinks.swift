import Base
import Glibc
import HostSystem
package import Kubelet

/// The names by which collectors of logs find those of containers:
/// `/var/log/containers/POD_NAMESPACE_CONTAINER-ID.log` leads to the file below `/var/log/pods`.
package struct LogLinks {
    private let folder: String

    private static let nameBytesMax = 255

    /// - Parameter podLogs: the log folder of a Pod. Links are kept beside the folder of all of
    ///   these.
    package init(besideFolderOf podLogs: String) {
        folder = PodFiles.parent(of: PodFiles.parent(of: podLogs)) + "/containers"
    }

    /// Links to the log of a container; a link that is there stays.
    package func add(
        _ container: String, _ id: String, of sandbox: SandboxConfiguration, to log: String
    ) throws {
        try PodFiles.makeDirectories(folder, mode: 0o755)
        let name = "\(sandbox.podName)_\(sandbox.podNamespace)_\(container)-\(id)"
        let link = "\(folder)/\(name.prefix(Self.nameBytesMax - 4)).log"
        guard symlink(log, link) == 0 || errno == EEXIST else {
            throw SystemError("create \(link)")
        }
    }

    /// Removes those that lead to a log, or to any in a folder.
    package func removeAll(to path: String) throws {
        for name in try FileTree.entries(of: folder) {
            let link = "\(folder)/\(name)"
            guard let target = FileTree.target(of: link),
                target == path || target.hasBytePrefix(path + "/")
            else { continue }
            try PodFiles.removeFile(link)
        }
    }
}
