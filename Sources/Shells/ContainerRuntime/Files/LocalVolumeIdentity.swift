import Base
import Glibc
import HostSystem
import Kubelet
import Objects

/// What a node notes about a local volume, in hidden files beside its directory. They stay on the
/// volume's disk, out of its Pods' reach. Everything here blocks.
package struct LocalVolumeIdentity: Sendable {
    private enum Note: String, CaseIterable {
        /// That of the directory, which differs from that of the mount point below a missing disk.
        case inode
        case stamp
    }

    private let path: String
    package let parent: String
    private let name: String

    package init(path: String) {
        (self.path, parent) = (path, PodFiles.parent(of: path))
        name = String(path.splitBytes(separator: "/").last ?? "")
    }

    /// Throws if the directory is missing, or an empty one has taken its place. Any other is
    /// adopted, so that volumes can be copied to a new disk.
    package func verify(isNew: Bool = false) throws {
        var status: stat = stat()
        let exists: Bool = stat(path, &status) == 0
        guard exists || errno == ENOENT else { throw SystemError("open \(path)") }
        let known: String? = read(.inode)
        if exists, known == "\(status.st_ino)" { return }
        guard exists, try isNew || known == nil || hasData else {
            throw Kubelet.RuntimeError(
                .other,
                "the volume \(path) is \(exists ? "an unknown, empty directory" : "missing"); "
                    + "mount its disk, stop its Pods and run \"podmesh backup restore\" on a "
                    + "server, or start empty with "
                    + "\"kubectl annotate pv \(name) \(LocalProvisioner.createdAnnotation)-\"")
        }
        // A full disk must not keep the Pod from starting.
        try? write("\(status.st_ino)", as: .inode)
    }

    package var hasData: Bool {
        get throws { try FileTree.entries(of: path).contains { $0 != "lost+found" } }
    }

    /// The last backup or restore that this directory took part in.
    package var stamp: String? { read(.stamp) }

    package func setStamp(_ stamp: String) throws { try write(stamp, as: .stamp) }

    package func remove() {
        guard name.hasBytePrefix(LocalProvisioner.volumePrefix) else { return }
        for note in Note.allCases { unlink("\(parent)/.\(name).\(note.rawValue)") }
    }

    private func read(_ note: Note) -> String? {
        try? SystemFile.text(of: "\(parent)/.\(name).\(note.rawValue)")
    }

    private func write(_ text: String, as note: Note) throws {
        try Folder.replace(".\(name).\(note.rawValue)", in: parent, with: [Array(text.utf8)])
    }
}
