import Foundation
import JSON
import ReplicatedStorage
import Testing

/// `Fixtures` has the output of Debian 12's Ceph 16.2.15, with JSON compacted. The cluster has:
///
/// - the monitor `a` at 192.0.2.1, OSD 0 on 2 GiB, and OSD 1, which was registered but never ran;
/// - three pools with 4, 2 and 2 placement groups;
/// - the images `pvc-a` (64 MiB, open, with an export snapshot and its clone), `pvc-b` (32 MiB,
///   with a snapshot `mine`), `pvc-c.a.new` (16 MiB) and `pvc-d`, whose ID object was removed;
/// - the directory `cephfs-a` with a quota of 100 MiB, a file of 1 MiB, and a deleted file of
///   3 MiB that a client still has open for writing.
///
/// The `-down` samples and the health checks follow `osd add-noup 0` and `osd down 0`.
@Suite struct CephOutputTests {
    /// As the clients themselves reported them.
    private let imageClient = "192.0.2.1:0/1115892284"
    private let sharedClient = (id: Int64(4140), address: "192.0.2.1:0/2888027169")
    private let deletedInode: Int64 = 1_099_511_627_778

    private let groups: Set = ["1.0", "1.1", "1.2", "1.3", "2.0", "2.1", "3.0", "3.1"]

    private func text(_ name: String) throws -> String {
        let directory = URL(filePath: #filePath).deletingLastPathComponent()
        return try String(
            contentsOf: directory.appending(path: "Fixtures/\(name)"), encoding: .utf8)
    }

    private func json(_ name: String) throws -> JSON {
        try JSON(parsing: Array(text("\(name).json").utf8))
    }

    private func list(_ name: String) throws -> [JSON] { try #require(try json(name).array) }

    private func state(_ map: String = "osd-dump") throws -> CephState {
        try CephState(map: json(map), quorum: json("quorum-status"))
    }

    @Test func `osd dump gives the OSDs, pools and blocklist`() throws {
        let state = try state()
        #expect(state.osds.map(\.number) == [0, 1])
        #expect(state.osds.map(\.uuid.first) == ["2", "3"])
        #expect(state.osds.map(\.isUp) == [true, false])
        #expect(state.osds[0].isIn && !state.osds[0].isHeld)
        #expect(state.blocklist == ["192.0.2.9:0/12345"])
        // One copy each, which is right while only one OSD has run.
        #expect(state.poolChanges == [])
    }

    @Test func `an OSD that is held down stays in, and has a health check`() throws {
        var state = try state("osd-dump-down")
        let osd = try #require(state.osds.first)
        #expect(!osd.isUp && osd.isIn && osd.isHeld)
        state.addChecks(try json("health-detail"))
        #expect(state.checks["OSD_DOWN"] == "1 osds down")
    }

    @Test func `placement groups are settled once their OSD reports them clean`() throws {
        var state = try state()
        #expect(!state.isSettled)
        state.addGroups(try json("pgstate-history"), of: 0)
        #expect(state.isAtRest)
        #expect(state.osds.map(\.groups) == [groups, nil])
    }

    @Test func `quorum_status, mon_status and monmaptool name the same monitor`() throws {
        let monitors = ["a": "192.0.2.1"]
        #expect(try state().quorum == ["a"])
        #expect(try state().monitors == monitors)
        #expect(CephState.monitors(in: try json("mon-status")) == monitors)
        #expect(CephOutput.monitors(inMap: try text("monmaptool-print.txt")) == monitors)
    }

    @Test func `osdmaptool names the holders of placement groups while they are down`() throws {
        let dumps = try [text("osdmaptool-down.txt"), text("osdmaptool-up.txt")]
        #expect(CephOutput.holders(in: [dumps[0]]).values.joined().isEmpty)
        let holders = CephOutput.holders(in: dumps)
        #expect(Set(holders.keys) == groups && Set(holders.values) == [[0]])
    }

    @Test func `rbd ls tells volumes from temporary and broken images`() throws {
        let pool = try PoolContents(
            names: list("rbd-ls").compactMap(\.string), details: json("rbd-ls-long"))
        #expect(pool.sizes == ["pvc-a": 64 << 20, "pvc-b": 32 << 20])
        #expect(pool.broken == ["pvc-d"])
        #expect(
            pool.leftovers == [
                "pvc-a@export": 64 << 20, "pvc-a.export": 0, "pvc-c.a.new": 16 << 20,
            ]
        )
    }

    @Test func `rbd gives an image's watchers and snapshots`() throws {
        #expect(CephOutput.watchers(in: try json("rbd-status")) == [imageClient])
        #expect(CephOutput.watchers(in: try json("rbd-status-unused")) == [])
        #expect(CephOutput.snapshots(in: try json("rbd-snap-ls")) == ["export"])
    }

    @Test func `auth ls gives users back as they were stored`() throws {
        let users = (try json("auth-ls")["auth_dump"]?.array ?? []).compactMap(CephUser.init)
        let key = "AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA=="
        for user in [
            CephUser.admin(key: key), .osd(0, key: key), .metadataServer(on: "a", key: key),
        ] {
            #expect(users.contains(user))
        }
    }

    @Test func `an OSD reports its usage and read errors`() throws {
        let usage = try #require(OSDUsage(try json("bluefs-device-info")))
        #expect(usage.totalBytes == 2 << 30)
        #expect((4 << 20..<512 << 20).contains(usage.usedBytes))
        #expect(CephOutput.readErrors(in: try json("perf-dump")) == 0)
        // The disk had no errors, so only a changed sample shows that the counter is found.
        let failing = try text("perf-dump.json").replacing("read_eio\":0", with: "read_eio\":2")
        #expect(CephOutput.readErrors(in: try JSON(parsing: Array(failing.utf8))) == 2)
    }

    @Test func `session ls gives a client's ID and address`() throws {
        let sessions = try list("session-ls").compactMap(SharedSession.init)
        #expect(sessions.map(\.id) == [sharedClient.id])
        #expect(sessions.map(\.address) == [sharedClient.address])
    }

    @Test func `dump tree gives a volume's quota, usage and deleted open file`() throws {
        let usage = try SharedUsage(
            root: list("dump-tree-root"), strays: list("dump-tree-strays"),
            sessions: [sharedClient.id: sharedClient.address])
        #expect(Array(usage.volumes.keys) == ["cephfs-a"])
        let volume = try #require(usage.volumes["cephfs-a"])
        #expect(volume.sizeBytes == 100 << 20 && volume.namedBytes == 1 << 20)
        #expect(volume.deleted.map(\.inode) == [deletedInode])
        let file = try #require(volume.deleted.first)
        #expect(file.bytes == 3 << 20 && file.isOpenForWriting)
        #expect(file.clients == [sharedClient.address])
    }
}
