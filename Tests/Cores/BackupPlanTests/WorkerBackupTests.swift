import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct WorkerBackupTests {
    private var world = BackupWorld()
    private var files: String { world.claim("files").uid }
    private var status: String {
        world.report.rows.first { $0.title == "default/files" }?.status ?? ""
    }

    init() {
        world.makeWorker("b")
        world.addClaim("files", on: "b")
        world.settle()
        world.settle(afterHours: 1)
    }

    @Test mutating func `a server backs up a worker's PVC, and restores it there`() throws {
        #expect(status == "ok" && world.report.problems.isEmpty)
        #expect(try world.restoreRequest("files").backup.label.isArchive)
        // Version 0.16 lists by this tag, and must not find an archive.
        let listed = world.repository.snapshots.filter {
            $0.json["tags"].strings.contains("podmesh")
        }
        #expect(Set(listed.map(\.host)) == ["cluster"])
        world.apply(.delete(BackupWorld.key("files")))
        try world.restore("files")
        world.settle()
        #expect(world.data[files] == "files 1" && world.objects.claims[files]?.worker == "b")
    }

    @Test mutating func `a Node that was created by hand stops no backup or restore`() throws {
        world.apply(.create(.nodes, ObjectKey(.nodes, name: "manual").emptyObject))
        world.data[files] = "newer"
        world.settle(afterHours: 24)
        #expect(world.objects.node(named: "manual") != nil && status == "ok")
        world.data[files] = "spoiled"
        try world.restore("files")
        world.settle()
        #expect(world.data[files] == "newer")
    }

    @Test(arguments: ["", "freeze", "thaw"])
    mutating func `the hooks that a worker runs count as a server's do`(failing: String) throws {
        world.addHooks(to: "files", onError: "Continue")
        world.failingHooks = [failing]
        world.settle(afterHours: 24)
        let consistency = try world.restoreRequest("files").backup.consistency
        #expect(consistency == (failing == "freeze" ? .snapshot : .hooks))
        #expect(status.contains("post hook of Pod files failed") == (failing == "thaw"))
    }

    @Test mutating func `a restore that a worker keeps failing cancels no backup`() throws {
        world.refusing = ["b"]
        try world.restore("files")
        world.run(seconds: 10)
        world.isRepositoryStuck = true
        world.request(.cluster)
        world.run(seconds: 90)
        #expect(world.objects.ledger?[.cluster]?.runner?.node == "a")
        // The user's own request does.
        try world.restore("files")
        world.run(seconds: 10)
        #expect(world.objects.ledger?[.cluster]?.error == "it gave way to a restore")
    }

    @Test(arguments: ["a", "b"], [true, false])
    mutating func `a volume that has survived is recognized, also without a backup`(
        node: String, survives: Bool
    ) throws {
        world.addClaim("new", on: node)
        try world.restoreCluster()
        world.data[files] = "newer"
        if !survives { world.data = [:] }
        world.settle()
        #expect(world.data[files] == (survives ? "newer" : "files 1"))
        #expect(world.claim("files").restoreHold == nil)
        #expect((world.claim("new").restoreHold == nil) == survives)
        #expect(!world.report.problems.contains { $0.fix.contains("delete") })
    }

    @Test mutating func `a clone's backup is not chosen while a new series has none`() throws {
        var clone = world.cloned()
        clone.data[files] = "cloned"
        world.share(with: &clone) { $0.settle(afterHours: 24) }
        let series = world.objects.ledger?.series
        world.silent = ["b"]
        world.settle(afterHours: 24)
        #expect(world.objects.ledger?.series != series)
        #expect(try world.repository[world.restoreRequest("files").backup.id] == "files 1")
        #expect(
            try world.repository[world.restoreRequest("files", series: series).backup.id]
                == "cloned")
    }

    @Test mutating func `a PVC of a lost server is restored on a worker`() throws {
        world.addClaim("photos", on: "c")
        world.settle(afterHours: 1)
        try world.restoreCluster()
        (world.data, world.members["c"]) = ([:], nil)
        world.apply(.delete(ObjectKey(.nodes, name: "c")))
        world.settle()
        let choice: JSON = ["volume.kubernetes.io/selected-node": "b"]
        world.apply(.patch(BackupWorld.key("photos"), ["metadata": ["annotations": choice]]))
        world.settle()
        #expect(world.data[world.claim("photos").uid] == "photos 1")
    }

    @Test(arguments: [true, false])
    mutating func `a restore from a damaged backup says that old data is intact`(hasData: Bool)
        throws
    {
        world.repository.damaged = ["files 1"]
        if !hasData { world.data = [:] }
        try world.restore("files")
        world.settle()
        #expect(status.contains("is damaged") && status.contains("old data is intact") == hasData)
    }

    @Test(arguments: [60, 70])
    func `a trickle uses up the patience, whatever came before`(kilobytes: Int) {
        var patience = TransferPatience(silence: .seconds(10))
        _ = patience.note(bytes: 1 << 30, after: .zero)
        let lasts = (0..<200).allSatisfy { _ in
            patience.note(bytes: kilobytes << 10, after: .seconds(1))
        }
        #expect(lasts == (kilobytes > 64))
    }

    @Test func `a worker's report is bounded, and cannot name another backup`() {
        var lie = SavedBackup(id: "other", size: .min)
        lie.stamp = String(repeating: "\u{1B}", count: 9_999)
        let saved = SavedBackup(SavedBackup(id: "own", size: 1), reported: lie)
        #expect(saved.id == "own" && saved.size == 0)
        #expect(saved.stamp == String(repeating: " ", count: 32))
        var state = VolumeState(hasData: true, stamp: nil, spareBytes: .max)
        state.usedBytes = .max
        state = VolumeState(reported: state)
        #expect(!state.spareBytes.addingReportingOverflow(state.usedBytes).overflow)
    }
}
