import Backups
import Base
import ClusterSetup
import Disk
import Foundation
import HostSystem
import NodeConfiguration
import PKI
import Store
import TestSupport
import Testing

/// On the data directories of ``StoredFormatTests``, which have an object only in their WAL.
@Suite struct DiskRecoveryTests {
    private let formats = StoredFormatTests()
    private let all = ["in-snapshot", "in-wal"]

    private func node(in folder: TestFolder) throws -> MachineConfiguration {
        try MachineConfiguration(
            yaml: "{name: machine-1, address: 192.0.2.1, dataDirectory: \(folder.path)/data}",
            file: "")
    }

    private func configMaps(in path: String) throws -> [String] {
        let keys = try #require(IdentityDirectory(dataDirectory: path).read().storageKeys)
        return formats.configMaps(in: try StoredState.read(path, keys: keys).store)
    }

    @Test(arguments: ["0.13.0", "0.14.0"])
    func `a recovery that is cut at any rename or sync is finished by the next`(version: String)
        throws
    {
        var interruptions = 0
        for calls in 0..<100 {
            let folder = try formats.unpack(version)
            let node = try node(in: folder)
            let path = node.dataDirectory
            let disk = FaultyDisk(failingAfter: calls)
            let isCut = (try? DiskRecovery(node, calls: disk.calls).run(at: .now)) == nil
            if DiskRecovery(node).isInterrupted {
                interruptions += 1
                let error = #expect(throws: ShellError.self) { try configMaps(in: path) }
                #expect(error?.description.contains("podmesh recover") == true)
            } else {
                #expect(try configMaps(in: path) == all)
            }
            if isCut { try DiskRecovery(node).run(at: .now) }
            #expect(try configMaps(in: path) == all && configMaps(in: "\(path)/old") == all)
            #expect(try DiskRecovery(node).preview().revision > 1_000_000_000)
            withExtendedLifetime(folder) {}
            if !isCut { break }
        }
        #expect(interruptions > 10)
    }

    @Test func `earlier snapshots open after a recovery, and doctor finds one that does not`()
        throws
    {
        let folder = try formats.unpack("0.15.0")
        let node = try node(in: folder)
        let directory = try BackupDirectory(node)
        try directory.saveStoredState()
        try DiskRecovery(node).run(at: .now)
        try FileTree.remove("\(node.dataDirectory)/old")
        #expect(directory.problem == nil)

        let identity = IdentityDirectory(dataDirectory: node.dataDirectory)
        var rejoined = try identity.read()
        rejoined.vaultKey.reverse()
        try identity.write(rejoined)
        #expect(directory.problem?.message.contains("does not open") == true)
        withExtendedLifetime(folder) {}
    }

    @Test func `a node that never votes does not become the only member`() throws {
        let folder = try formats.unpack("0.14.0")
        var node = try node(in: folder)
        node.raft.neverVote = true
        let recovery = #expect(throws: ShellError.self) { try DiskRecovery(node).run(at: .now) }
        #expect(try configMaps(in: node.dataDirectory) == all)
        node.dataDirectory = "\(folder.path)/new"
        let restore = #expect(throws: ShellError.self) { try SnapshotArchive.checkTarget(node) }
        let creation = #expect(throws: ShellError.self) {
            try ClusterCreation(configuration: node).create(at: .now)
        }
        for error in [recovery, restore, creation] {
            #expect(error?.description.contains("raft.neverVote") == true)
        }
        withExtendedLifetime(folder) {}
    }

    @Test func `a full disk leaves the old state as it is`() throws {
        let folder = try formats.unpack("0.14.0")
        var node = try node(in: folder)
        let small = "\(folder.path)/small"
        try Folder.make(small)
        try SystemCommand.run("mount", ["-t", "tmpfs", "-o", "size=32m", "tmpfs", small])
        defer { umount2("\(folder.path)/small", Int32(MNT_DETACH)) }
        try SystemCommand.run("cp", ["-aT", node.dataDirectory, small])
        try SystemCommand.run("sh", ["-c", "! cat /dev/zero >\(small)/filler"])
        node.dataDirectory = small
        let before = try Folder.list(small)
        let error = #expect(throws: ShellError.self) { try DiskRecovery(node).run(at: .now) }
        #expect(error?.code == .noSpace)
        #expect(try Folder.list(small) == before && configMaps(in: small) == all)
    }
}
