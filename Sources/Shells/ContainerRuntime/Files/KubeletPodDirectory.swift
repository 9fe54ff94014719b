import Glibc
import HostSystem
import Kubelet

/// A Pod's directory at Kubernetes' path, with bind mounts of its volumes. Everything here blocks.
struct KubeletPodDirectory {
    private static let root: String = "\(CSIMountPoint.root)/pods"
    private let path: String

    init(uid: some StringProtocol) { path = "\(Self.root)/\(uid)" }

    /// - Parameter volumes: directories by their paths below `volumes`.
    func create(with volumes: [String: String]) throws {
        // The daemon has logged that at its start, and Pods run without.
        guard access(Self.root, W_OK) == 0 else { return }
        try PodFiles.makeDirectories(path, mode: 0o750)
        for (name, source) in volumes {
            let target: String = "\(path)/volumes/\(name)"
            guard source != target, try PodFiles.mountPoints(below: target).isEmpty else {
                continue
            }
            try PodFiles.makeDirectories(target, mode: 0o750)
            // Private, or unmounting below it would also unmount below the source.
            guard mount(source, target, nil, UInt(MS_BIND), nil) == 0,
                mount(nil, target, nil, UInt(MS_PRIVATE), nil) == 0
            else { throw SystemError("mount \(source) at \(target)") }
        }
    }

    /// Deletes no file, and leaves CSI volumes to their drivers.
    func remove() throws {
        for plugin in (try? FileTree.entries(of: "\(path)/volumes")) ?? []
        where plugin != "kubernetes.io~csi" {
            let directory: String = "\(path)/volumes/\(plugin)"
            try PodFiles.unmount(below: directory)
            for name in try FileTree.entries(of: directory) { rmdir("\(directory)/\(name)") }
            rmdir(directory)
        }
        rmdir("\(path)/volumes")
        rmdir(path)
    }
}
