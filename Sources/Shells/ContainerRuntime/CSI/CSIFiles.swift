import Base
import Glibc
import HostSystem
import JSON
package import Kubelet
import Objects

/// The directories that the kubelet shares with CSI drivers. Everything here blocks.
package struct CSIFiles: Sendable {
    /// Name and members are Kubernetes', because some drivers read the file.
    private static let recordName: String = "vol_data.json"

    let root: String

    package init(root: String = CSIMountPoint.root) { self.root = root }

    /// Creates the directories that drivers' manifests expect.
    package func create() throws {
        for name in ["pods", "plugins", "plugins_registry"] {
            try PodFiles.makeDirectories("\(root)/\(name)", mode: 0o750)
        }
    }

    /// The registration sockets by path, each with a text that changes when it is replaced.
    package func sockets() -> [String: String] {
        var found: [String: String] = [:]
        var directories: [String] = ["\(root)/plugins_registry"]
        while let directory = directories.popLast() {
            for name in (try? FileTree.entries(of: directory)) ?? [] where !name.hasBytePrefix(".")
            {
                let path: String = "\(directory)/\(name)"
                var file: stat = stat()
                guard lstat(path, &file) == 0 else { continue }
                if file.st_mode & S_IFMT == S_IFDIR { directories.append(path) }
                guard file.st_mode & S_IFMT == S_IFSOCK else { continue }
                found[path] = "\(file.st_ino) \(file.st_mtim.tv_sec).\(file.st_mtim.tv_nsec)"
            }
        }
        return found
    }

    /// The recorded mount points, published ones first. It touches no mount: one may hang.
    package func mountPoints() -> [CSIMountPoint] {
        func entries(of directory: String) -> [String] {
            ((try? FileTree.entries(of: directory)) ?? []).map { "\(directory)/\($0)" }
        }
        let published: [String] = entries(of: "\(root)/pods")
            .flatMap { entries(of: "\($0)/volumes/kubernetes.io~csi") }
        let staged: [String] = entries(of: "\(root)/\(CSIMountPoint.pluginDirectory)")
            .flatMap(entries)
        return (published + staged).compactMap(mountPoint)
    }

    /// Nil also for what another kubelet has left.
    private func mountPoint(in directory: String) -> CSIMountPoint? {
        guard let bytes = try? SystemFile.bytes(of: "\(directory)/\(Self.recordName)") else {
            return nil
        }
        let record: [String: String] = (try? JSON(parsing: bytes)).stringMap
        guard let driver = record["driverName"], let handle = record["volumeHandle"],
            let name = record["specVolID"], let mode = record["volumeMode"]
        else { return nil }
        var point: CSIMountPoint = CSIMountPoint(
            driver: driver, handle: handle, name: name, podUID: record["podUID"])
        point.isBlock = mode == "Block"
        point.isInline = record["volumeLifecycleMode"] == "Ephemeral"
        point.attachmentUID = record["attachmentUID"]
        return point.directory(in: root) == directory ? point : nil
    }

    /// Records a mount point and creates what the driver expects: the staging directory, or the
    /// parent of the target path.
    func prepare(_ point: CSIMountPoint) throws {
        let (directory, path) = (point.directory(in: root), point.path(in: root))
        if mountPoint(in: directory) != point {
            let members: [(String, String?)] = [
                ("driverName", point.driver), ("volumeHandle", point.handle),
                ("specVolID", point.name), ("podUID", point.podUID),
                ("volumeLifecycleMode", point.isInline ? "Ephemeral" : "Persistent"),
                ("volumeMode", point.isBlock ? "Block" : "Filesystem"),
                ("attachmentUID", point.attachmentUID),
            ]
            let record: JSONObject = JSONObject(
                members.compactMap { name, value in value.map { (name, .string($0)) } })
            try PodFiles.makeDirectories(directory, mode: 0o750)
            try PodFiles.prepare([
                .record(path: "\(directory)/\(Self.recordName)", content: JSON.object(record).bytes)
            ])
        }
        try PodFiles.makeDirectories(PodFiles.parent(of: path), mode: 0o750)
        // One that exists is not examined: it may be a broken mount that the driver will repair.
        guard point.podUID != nil || mkdir(path, 0o750) == 0 || errno == EEXIST else {
            throw SystemError("create directory \(path)")
        }
    }

    /// Removes a mount point, and last its record. Files that are in it once it is unmounted are
    /// somebody's data, and stay.
    ///
    /// - Parameter mayDetach: whether a busy file system may stay in use, out of sight.
    func remove(_ point: CSIMountPoint, mayDetach: Bool = false) throws {
        let (directory, path) = (point.directory(in: root), point.path(in: root))
        try PodFiles.unmount(below: path, mayDetach: mayDetach)
        guard unlink(path) == 0 || rmdir(path) == 0 || errno == ENOENT || errno == ENOTEMPTY else {
            throw SystemError("remove \(path)")
        }
        try PodFiles.removeFile("\(directory)/\(Self.recordName)")
        rmdir(directory)
        guard let uid = point.podUID else { return }
        // These go with their last volume.
        if point.isBlock { rmdir(PodFiles.parent(of: path)) }
        for rest in ["/volumes/kubernetes.io~csi", "/volumes", ""] {
            rmdir("\(root)/pods/\(uid)\(rest)")
        }
    }

    /// Unmounts all volumes without their drivers, for a node that is reset. Their data stays.
    package func removeAll() throws {
        for point in mountPoints() { try remove(point, mayDetach: true) }
    }
}
