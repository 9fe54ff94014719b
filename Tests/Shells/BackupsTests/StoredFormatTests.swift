import BackupPlan
import Backups
import Base
import ClusterSetup
import ContainerRuntime
import Daemon
import Disk
import Foundation
import Gossip
import HostSystem
import JSON
import Kubelet
import PKI
import Raft
import ReplicatedStorage
import Store
import TestSupport
import Testing

/// Data that released versions wrote still opens.
///
/// Each archive in `Tests/Formats` holds the `data` directory of a throwaway cluster of one node,
/// and a `backup` of it. The ConfigMap `in-snapshot` is in its snapshot, `in-wal` only in its WAL.
/// Since 0.14.0, `kubelet` has the records of one staged and published CSI volume. Since 0.15.0,
/// `data` has a scheduled snapshot and Ceph's records. `test-upgrade` covers Ceph's own files.
/// Since 0.16.0, `worker` is a worker's data directory, and `repository` is restic's.
/// Since 0.17.0, the CSI volume is one of CephFS, and the repository has it and a worker's PVC.
@Suite struct StoredFormatTests {
    func configMaps(in store: StoreCore) -> [String] {
        store.snapshot.list(.namespace(group: "", resource: "configmaps", namespace: "default"))
            .map(\.key.name).filter { $0.hasPrefix("in-") }
    }

    func unpack(_ version: String) throws -> TestFolder {
        let folder = try TestFolder()
        let archive = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../Formats/\(version).tar.gz").standardizedFileURL.path
        try SystemCommand.run("tar", ["-xzf", archive, "-C", folder.path])
        return folder
    }

    @Test(arguments: ["0.14.0"])
    func `CSI records and the list of volume directories open`(version: String) throws {
        let folder = try unpack(version)
        let points = CSIFiles(root: "\(folder.path)/kubelet").mountPoints()
        #expect(points.map { $0.podUID != nil } == [true, false])
        #expect(
            points.allSatisfy { $0.driver == "loop.test.podmesh.io" && $0.attachmentUID != nil })
        let directories = try LocalVolumeDirectories(dataDirectory: "\(folder.path)/data").read()
        #expect(directories == ["/var/lib/podmesh/volumes", "/var/lib/volumes"])
    }

    @Test(arguments: ["0.15.0", "0.17.0"])
    func `the records of replicated storage open, and are written as they were`(version: String)
        throws
    {
        let folder = try unpack(version)
        func json(_ name: String) throws -> JSON {
            try JSON(parsing: SystemFile.bytes(of: "\(folder.path)/data/ceph/\(name).json"))
        }
        let (secret, record) = try (json("cluster"), json("member"))
        let member = try #require(StorageMember(record))
        #expect(member.hasOSD && member.json == record)
        let cluster = try #require(StorageCluster(secret: secret))
        #expect(cluster.members == [member] && cluster.secret == secret)
        let points = CSIFiles(root: "\(folder.path)/kubelet").mountPoints()
        #expect(points.map(\.driver) == [StorageCluster.driver, StorageCluster.driver])
    }

    @Test(arguments: ["0.15.0"])
    func `a scheduled snapshot opens`(version: String) throws {
        let folder = try unpack(version)
        let path = "\(folder.path)/data"
        let names = try Folder.list("\(path)/backups").filter { $0.hasSuffix(".snapshot") }
        let archive = try SnapshotArchive(
            opening: "\(path)/backups/\(#require(names.first))",
            with: KeyEnvelope.Opener(dataDirectory: path))
        #expect(try archive.summary().objects > 0)
    }

    @Test(arguments: ["0.16.0", "0.17.0"])
    func `a worker's saved view opens, and is written as it was`(version: String) throws {
        let folder = try unpack(version)
        let path = "\(folder.path)/worker"
        let identity = try IdentityDirectory(dataDirectory: path).read()
        let file = ViewFile(
            dataDirectory: path, of: try #require(MachineName("machine-2")),
            key: try #require(GossipIdentity(secretKey: identity.vaultKey)))
        let bytes = try #require(try file.read())
        #expect(String(decoding: bytes, as: UTF8.self).contains("on-worker"))
        #expect(try SavedView(decoding: bytes).encoded() == bytes)
    }

    @Test(arguments: [("0.16.0", []), ("0.17.0", ["default/on-worker", "default/shared"])])
    func `a restic repository lists its backups`(version: String, claims: [String]) async throws {
        let folder = try unpack(version)
        defer { withExtendedLifetime(folder) {} }
        let restic = try ResticProcess(
            "\(folder.path)/repository",
            credentials: ["RESTIC_PASSWORD": Array("format-test".utf8)], in: "the test")
        let backups = try await restic.listPatiently()
        #expect(Set(backups.map(\.label.title)) == Set([BackupLabel.clusterTitle] + claims))
        let volumes = backups.filter { claims.contains($0.label.title) }
        #expect(volumes.filter(\.isSound).count == claims.count)
        #expect(volumes.filter(\.label.isArchive).map(\.label.title) == Array(claims.prefix(1)))
    }

    @Test(arguments: ["0.13.0", "0.14.0", "0.15.0", "0.16.0", "0.17.0"])
    func `the data directory, WAL, snapshot and backup open`(version: String) throws {
        let folder = try unpack(version)
        let path = "\(folder.path)/data"
        let identity = try IdentityDirectory(dataDirectory: path).read()
        let keys = try #require(identity.storageKeys)
        let directory = try DataDirectory.open(path, clusterID: identity.clusterID)
        let snapshot = try #require(try SnapshotFile(directory: path, keys: keys).open())
        var store = try snapshot.loadStore()
        #expect(configMaps(in: store) == ["in-snapshot"])

        let (_, records) = try WriteAheadLog.open(
            directory: directory.logPath, mayCreate: false, keys: keys)
        let restored = try RaftRestoredState.replay(
            records: records, snapshot: snapshot.raftMetadata())
        for entry in restored.entries {
            if case .command(let bytes) = entry.payload {
                _ = store.apply(bytes, index: entry.index)
            } else {
                store.skip(index: entry.index)
            }
        }
        #expect(configMaps(in: store) == ["in-snapshot", "in-wal"])

        let opener = try KeyEnvelope.Opener(dataDirectory: path)
        let backup = try SnapshotArchive(opening: "\(folder.path)/backup", with: opener).summary()
        #expect(backup.clusterID == identity.clusterID && backup.objects == store.snapshot.count)
    }
}
