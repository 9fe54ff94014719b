import Backups
import Base
import Foundation
import HostSystem
package import NodeConfiguration
import ReplicatedStorage
package import RolloutPlan

/// One upgrade's directory on a node: packages by their architecture, and the node's own unpacked.
///
/// It is outside of the data directory, which may forbid programs, or be set aside. A daemon that
/// has passed its trial runs from here until it next restarts.
package struct UpgradeFiles: Sendable {
    package static let root: String = "/var/lib/podmesh-upgrade"

    package let id: String
    private let directory: String

    package init(id: String = UUID().uuidString.lowercased()) throws(RolloutError) {
        (self.id, directory) = (id, "\(Self.root)/\(try Self.checked(id))")
    }

    private static func checked(_ name: String) throws(RolloutError) -> String {
        if name.wholeMatch(of: /[a-z0-9-]{1,40}/) != nil { return name }
        throw RolloutError("\"\(name.escapedForTerminal)\" is no valid name")
    }

    var tree: String { "\(directory)/tree" }
    package var program: String { tree + DebianPackage.program }

    func package(for architecture: String) throws(RolloutError) -> String {
        "\(directory)/\(try Self.checked(architecture)).deb"
    }

    package func ownPackage() throws(RolloutError) -> String {
        try package(for: DebianPackage.ownArchitecture())
    }

    /// Creates the directory, unless the bytes would bring its disk to where Pods are evicted.
    func makeRoom(for bytes: Int, _ node: MachineConfiguration) throws {
        for path in [Self.root, directory] { try Folder.make(path) }
        try Self.requireRoom(for: bytes, in: Self.root, node)
    }

    static func requireRoom(for bytes: Int, in path: String, _ node: MachineConfiguration)
        throws(RolloutError)
    {
        let needed: Int = bytes + BackupWorkspace.reserveBytes(in: path, node)
        guard let free = FileSystemHealth.freeBytes(at: path), free < needed else { return }
        throw RolloutError(
            "the disk of \(path) has \(sizeText(Int64(free))) free, and needs "
                + "\(sizeText(Int64(needed))) with what is reserved for Pods; free space on it")
    }

    /// Copies and checks the user's packages. Nobody but root can change the copies.
    package func take(_ paths: [String], on node: MachineConfiguration) throws -> Upgrade {
        var (packages, versions): ([Upgrade.Package], Set<String>) = ([], [])
        for path in paths {
            do {
                let (package, version): (Upgrade.Package, String) = try take(path, node)
                guard !packages.contains(where: { $0.architecture == package.architecture }) else {
                    throw RolloutError(
                        "it is the second for \(package.architecture); name one version")
                }
                packages.append(package)
                versions.insert(version)
            } catch {
                throw RolloutError("cannot use \(path.escapedForTerminal): \(error)")
            }
        }
        guard let version = versions.first, versions.count == 1 else {
            throw RolloutError(
                "the packages differ in version (\(versions.sorted().joined(separator: ", "))); "
                    + "name those of one")
        }
        packages.sort { $0.architecture < $1.architecture }
        return Upgrade(id: id, source: node.name.text, version: version, packages: packages)
    }

    private func take(_ path: String, _ node: MachineConfiguration) throws
        -> (Upgrade.Package, version: String)
    {
        var status: stat = stat()
        guard stat(path, &status) == 0 else { throw ShellError.system("open it") }
        guard status.st_mode & S_IFMT == S_IFREG else { throw RolloutError("it is no file") }
        try makeRoom(for: status.st_size, node)
        let draft: String = "\(directory)/package"
        try SystemCommand.run("cp", ["--", path, draft], limit: .minutes(10))
        let package: DebianPackage = try DebianPackage(draft)
        try package.checkContents()
        let entry: Upgrade.Package = Upgrade.Package(
            architecture: package.architecture, digest: try DebianPackage.digest(of: draft),
            bytes: try File(opening: draft, O_RDONLY).size(), unpackedBytes: package.unpackedBytes)
        try keep(draft, as: package.architecture)
        return (entry, package.version)
    }

    /// It outlasts a power cut.
    func keep(_ draft: String, as architecture: String) throws {
        try File(opening: draft, O_RDONLY).sync()
        try Folder.commit(draft, to: package(for: architecture))
    }

    // MARK: Removal

    private func holds(_ program: String?) -> Bool {
        program?.containsBytes("/\(id)/tree/") ?? false
    }

    /// - Parameter program: that of the running daemon, whose tree stays.
    package func remove(but program: String?) throws {
        guard holds(program) else { return try FileTree.remove(directory) }
        for name in try Folder.list(directory) where name != "tree" {
            try FileTree.remove("\(directory)/\(name)")
        }
    }

    private static var all: [UpgradeFiles] {
        ((try? Folder.list(root)) ?? []).compactMap { try? UpgradeFiles(id: $0) }
    }

    func removeOthers(but program: String?) throws {
        for files in Self.all where files.id != id { try files.remove(but: program) }
    }

    static func removeTrees(but program: String) throws {
        for files in all where !files.holds(program) {
            try FileTree.remove(files.tree)
            rmdir(files.directory)
        }
    }
}
