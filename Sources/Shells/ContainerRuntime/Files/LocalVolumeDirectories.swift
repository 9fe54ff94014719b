import Base
import Glibc
import HostSystem
import Objects

/// The directories in which this node creates local volumes, or once did. It deletes volumes in
/// these alone, and keeps the list on its own disk, where no client of the API can add to it.
package struct LocalVolumeDirectories: Sendable {
    private let dataDirectory: String
    private static let fileName: String = "volume-directories"

    package init(dataDirectory: String) { self.dataDirectory = dataDirectory }

    package func read() throws -> [String] {
        let path: String = "\(dataDirectory)/\(Self.fileName)"
        guard access(path, F_OK) == 0 else { return [LocalProvisioner.root] }
        return try SystemFile.text(of: path).splitBytes(separator: "\n").map(String.init)
    }

    /// Adds the directory, and returns all.
    package func add(_ directory: String) throws -> [String] {
        var directories: [String] = try read()
        guard !directories.contains(directory) else { return directories }
        directories.append(directory)
        let lines: [[UInt8]] = directories.map { Array("\($0)\n".utf8) }
        try Folder.replace(Self.fileName, in: dataDirectory, with: lines)
        return directories
    }

    /// Deletes all volumes, and the list. What else a configured directory holds stays.
    package func removeVolumes() throws {
        try FileTree.remove(LocalProvisioner.root)
        for directory in try read() where access(directory, F_OK) == 0 {
            for name in try Folder.list(directory)
            where name.hasBytePrefix(LocalProvisioner.volumePrefix) {
                try FileTree.remove("\(directory)/\(name)")
                LocalVolumeIdentity(path: "\(directory)/\(name)").remove()
            }
        }
        try Folder.remove("\(dataDirectory)/\(Self.fileName)")
    }
}
