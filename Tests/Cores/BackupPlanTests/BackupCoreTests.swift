import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct BackupCoreTests {
    private var world = BackupWorld()

    /// With one backup of each PVC.
    init() {
        world.addClaim("files", on: "b")
        world.addClaim("db", on: nil)
        world.settle()
        world.settle(afterHours: 1)
    }

    private func backups(of name: String) -> [StoredBackup] {
        world.backups.filter { $0.label.title == "default/\(name)" }
    }

    private mutating func backUp(_ name: String) {
        world.request(.claim(world.claim(name).uid))
        world.settle()
    }

    @Test mutating func `everything is backed up once a day, but for a PVC that opts out`() {
        world.addClaim("cache", on: "a", annotations: ["podmesh.io/backup": "false"])
        for _ in 0..<12 { world.settle(afterHours: 4) }
        let counts = Dictionary(grouping: world.backups, by: \.label.title).mapValues(\.count)
        #expect(counts == ["cluster": 3, "default/db": 3, "default/files": 3])
        #expect(backups(of: "db").allSatisfy { $0.consistency == .snapshot })
        #expect(backups(of: "files").allSatisfy { $0.consistency == .snapshot })
        #expect(world.events.isEmpty && world.creationCount == 1)
        let report = world.report
        #expect(report.rows.map(\.status) == ["ok", "not covered: it has opted out", "ok", "ok"])
        #expect(report.problems.isEmpty)
    }

    @Test(arguments: [
        ("", "Fail", ["snapshot", "hooks"], ""), ("freeze", "Fail", ["snapshot"], "BackupFailed"),
        ("freeze", "Continue", ["snapshot", "snapshot"], "BackupHookFailed"),
        ("thaw", "Fail", ["snapshot", "hooks"], "BackupFailed"),
    ])
    mutating func `a backup says whether its hooks ran, and the post hook always runs`(
        failing: String, onError: String, consistencies: [String], event: String
    ) {
        let start = world
        for name in ["files", "db"] {
            world = start
            world.addHooks(to: name, onError: .string(onError))
            world.failingHooks = [failing]
            backUp(name)
            #expect(backups(of: name).map(\.consistency.rawValue) == consistencies, "\(name)")
            #expect(world.events.map { $0.prefix(beforeByte: ":") }.joined() == event, "\(name)")
            #expect(world.frozen.isEmpty)
        }
    }

    @Test mutating func `a backup without a node's writes is kept, is not sound, and is repeated`()
    {
        world.unsynced = ["db"]
        backUp("db")
        #expect(backups(of: "db").map(\.consistency) == [.snapshot, .unsynced])
        #expect(backups(of: "db").map(\.isSound) == [true, false])
        let cause = "a backup was saved, but it may lack the latest writes: node a is down"
        #expect(world.events == ["BackupFailed: \(cause)"] && world.report.problems.count == 1)
        for _ in 0..<5 { world.settle(afterHours: 1) }
        world.request(.prune)
        world.settle()
        #expect(backups(of: "db").map(\.isSound) == [true, false, false, false])
        world.unsynced = []
        world.settle(afterHours: 1)
        #expect(backups(of: "db").last?.isSound == true && world.report.problems.isEmpty)
    }

    @Test func `a snapshot needs each node that may still write, or has a hook`() throws {
        func attachment(_ node: String, to image: String = "a", isAttached: Bool = true)
            -> VolumeAttachment
        {
            var attachment = VolumeAttachment(
                driver: StorageCluster.driver, handle: image, persistentVolume: "pv", node: node)
            attachment.json["status"] = ["attached": .bool(isAttached)]
            return attachment
        }
        var (leaving, importing) = (attachment("leaving", isAttached: false), attachment("import"))
        leaving.metadata.json["annotations"] = ["podmesh.io/ceph-clients": "10.0.0.1:0/1"]
        importing.metadata.json["name"] = "import-pv"
        let all = [
            attachment("writer"), attachment("other", to: "b"), leaving, importing,
            attachment("waiting", isAttached: false),
        ]
        var pod = BackupWorld.pod(
            using: "db", annotations: ["pre.hook.backup.velero.io/command": "dump"])
        let target = try #require(world.objects.claims[world.claim("db").uid])
        func nodes() throws -> Set<String> {
            FlushRequest.nodes(using: "a", all, hooks: try [BackupHook](of: target, among: [pod]))
        }
        #expect(try nodes() == ["writer", "leaving", "a"])
        pod.metadata.json["deletionTimestamp"] = .string(world.wall.rfc3339)
        #expect(try nodes() == ["writer", "leaving"])
    }

    @Test mutating func `no hook runs while the repository is down, and the next hour retries`() {
        world.addHooks(to: "files")
        (world.isRepositoryUp, world.failingHooks) = (false, ["freeze", "thaw"])
        backUp("files")
        #expect(world.events == ["BackupFailed: unreachable"])
        #expect(world.report.problems.count == 1)
        (world.isRepositoryUp, world.failingHooks) = (true, [])
        world.settle(afterHours: 1)
        #expect(backups(of: "files").count == 2 && world.record("files")?.error == "")
    }

    @Test mutating func `a repository that hangs costs one run`() {
        world.isRepositoryStuck = true
        world.request(.claim(world.claim("db").uid))
        world.run(seconds: 1_000, step: 10)
        #expect(world.events == ["BackupFailed: restic has made no progress for 15 minutes"])
        world.isRepositoryStuck = false
        world.settle(afterHours: 1)
        #expect(backups(of: "db").count == 2)
    }

    @Test mutating func `a daemon that stops runs the post hook first`() {
        world.addHooks(to: "files")
        world.request(.claim(world.claim("files").uid))
        for _ in 0..<20 where world.frozen.isEmpty { world.run(seconds: 1) }
        #expect(world.frozen == ["files"])
        world.step("b", .stop)
        world.run(seconds: 1)
        #expect(world.frozen.isEmpty && backups(of: "files").count == 1)
    }

    @Test mutating func `a PVC whose node is down becomes overdue, and keeps its last backup`() {
        world.kill("b", for: .minutes(100 * 24 * 60))
        for _ in 0..<3 {
            world.now = world.now + .minutes(30 * 24 * 60)
            world.run(seconds: 60)
        }
        #expect(world.record("files")?.error.contains("overdue") == true)
        #expect(backups(of: "files").count == 1 && backups(of: "db").count == 4)
        #expect(world.events.contains { $0.contains("overdue") })
    }

    @Test mutating func `an incomplete backup is never restored, and is pruned`() throws {
        world.unreadable = ["files"]
        backUp("files")
        #expect(world.events == ["BackupFailed: cannot read a file"])
        #expect(
            world.repository.contents.filter { $0 != "" }.sorted() == ["db 1", "files 1"])
        #expect(world.objects.ledger?.discarded == [])
    }

    @Test mutating func `an incomplete backup is not restored after a power cut either`() throws {
        world.unreadable = ["files"]
        world.cutsAfterSave = true
        world.request(.claim(world.claim("files").uid))
        for _ in 0..<20 where backups(of: "files").count == 1 { world.run(seconds: 1) }
        #expect(backups(of: "files").count == 2)
        #expect(try world.restoreRequest("files").backup == backups(of: "files")[0])
        world.settle()
        #expect(!world.repository.contents.contains("half"))
    }

    @Test(arguments: [Int64(-400), 400])
    mutating func `a wrong clock neither hides nor prunes the newest backup`(days: Int64) throws {
        for (number, error) in [days, days, days, days, 0, days, 0].enumerated() {
            world.members["b"]?.clockError = .minutes(error * 24 * 60)
            world.data[world.claim("files").uid] = "version \(number)"
            world.settle(afterHours: 24)
            try world.restore("files", as: "copy-\(number)")
            world.settle()
            #expect(world.data[world.claim("copy-\(number)").uid] == "version \(number)")
            world.apply(.delete(BackupWorld.key("copy-\(number)")))
        }
    }

    @Test mutating func `retention thins out old backups, and a deleted PVC keeps its own`() throws
    {
        for _ in 0..<70 { world.settle(afterHours: 24) }
        // Pruning may come before or after the day's backup.
        let kept = backups(of: "files").map {
            (world.wall - $0.time).nanoseconds / 86_400_000_000_000
        }
        #expect((10...13).contains(kept.count) && Set(0...6).isSubset(of: kept) && kept[0] > 30)
        #expect(throws: BackupError.self) {
            try world.backups.forgettable(of: BackupWorld.key("files"), series: nil, world.objects)
        }
        let last = backups(of: "files").last
        world.apply(.delete(BackupWorld.key("files")))
        for _ in 0..<10 { world.settle(afterHours: 24 * 100) }
        #expect(backups(of: "files").last == last)
        let chosen = try world.backups.forgettable(
            of: BackupWorld.key("files"), series: nil, world.objects)
        world.apply(
            try #require(world.objects.ledger).write([], discarding: chosen.map(\.uniqueName)))
        world.settle()
        #expect(backups(of: "files").isEmpty && !backups(of: "db").isEmpty)
    }

    @Test mutating func `a PVC's backups are forgotten while the ledger still lists it`() throws {
        world.apply(.delete(BackupWorld.key("files")))
        let chosen = backups(of: "files")
        world.apply(
            try #require(world.objects.ledger).write([], discarding: chosen.map(\.uniqueName)))
        let surplus = try world.backups.surplus(
            #require(world.objects.settings), #require(world.objects.ledger))
        #expect(chosen.count == 1 && surplus == chosen)
    }

    @Test mutating func `a backup that the repository has lost is reported, and taken again`() {
        world.repository.snapshots.removeAll { $0.host == "default/db" }
        world.request(.prune)
        world.settle()
        #expect(backups(of: "db").count == 1 && backups(of: "files").count == 1)
    }

    @Test mutating func `only a new repository is created, and gets everything at once`() {
        world.isRepositoryUp = false
        world.settle(afterHours: 24)
        world.isRepositoryUp = true
        world.settle(afterHours: 1)
        #expect(world.creationCount == 1)
        world.repository = ModelRepository()
        world.apply(.patch(ClusterSettings.key, ["data": ["restic.repository": "/other"]]))
        world.settle()
        #expect(world.creationCount == 2 && world.backups.count == 3)
    }

    @Test mutating func `a restore that is cancelled leaves a local PVC as it was`() throws {
        world.data[world.claim("files").uid] = "newer"
        world.isRepositoryStuck = true
        try world.restore("files")
        world.run(seconds: 10)
        let release: JSON = ["metadata": ["annotations": [RestoreHold.annotation: .null]]]
        world.apply(.patch(BackupWorld.key("files"), release))
        world.settle()
        #expect(world.data[world.claim("files").uid] == "newer")
        #expect(world.objects.ledger?.records.keys.contains(where: \.isRestore) == false)
    }

    @Test mutating func `a restore that ends long after its last progress is not repeated`() throws
    {
        try world.restore("files")
        for _ in 0..<20 where world.members["b"]?.pending.last?.action != .open(mayCreate: false) {
            world.run(seconds: 1)
        }
        (world.isRepositoryStuck, world.ignoresCancel) = (true, true)
        world.run(seconds: 1_000, step: 10)
        #expect(world.claim("files").restoreHold == nil && world.events.isEmpty)
    }

    @Test mutating func `a tenant's flood of PVCs does not displace those that are covered`() {
        world.addClaims(1_001)
        world.run(seconds: 3)
        #expect(world.objects.ledger?.records.count == 1_004 && world.record("files") != nil)
        #expect(world.report.problems.map(\.message).joined().contains("at most"))
        #expect(world.events.count == 3 && world.events.allSatisfy { $0.contains("not backed up") })

        world.now = world.now + .seconds(1)
        world.addClaim("late", on: "a", in: "other")
        world.run(seconds: 2)
        let titles = world.objects.ledger?.records.values.map(\.title) ?? []
        #expect(titles.count == 1_004 && titles.contains("other/late") && world.events.count == 4)
    }

    @Test mutating func `a tenant's own hold restores nothing`() {
        world.addClaim(
            "thief", on: "a",
            annotations: [RestoreHold.annotation: .string(world.backups[1].shortID)])
        world.settle(afterHours: 24)
        #expect(world.data[world.claim("thief").uid] == "thief 1")
        #expect(world.report.problems.map(\.message).joined().contains("no backup"))
    }

    @Test(arguments: UInt64(1)...25)
    func `backups and restores converge, wherever daemons die and gossip errs`(seed: UInt64) throws
    {
        var world = BackupWorld(seed: seed)
        let names = ["one", "two", "three", "four"]
        for (name, node) in zip(names, ["a", "b", nil, nil]) { world.addClaim(name, on: node) }
        world.addHooks(to: "two")
        func endure() {
            world.cutChance = 0.08
            for _ in 0..<12 {
                world.silent = Set(world.names.filter { _ in world.random.chance(0.1) })
                world.run(seconds: 5)
                // The pauses after failures pass.
                if world.isIdle { world.now = world.now + .minutes(61) }
            }
            (world.cutChance, world.silent) = (0, [])
            for _ in 0..<2 {
                world.settle()
                world.settle(afterHours: 1)
            }
            #expect(world.frozen.isEmpty && world.report.problems.isEmpty)
        }
        for day in 1...3 {
            for name in names { world.data[world.claim(name).uid] = "\(name) \(day)" }
            world.now = world.now + .minutes(24 * 60)
            endure()
        }
        for name in names {
            world.data[world.claim(name).uid] = "ruined"
            try world.restore(name)
        }
        endure()
        #expect(names.map { world.data[world.claim($0).uid] } == names.map { "\($0) 3" })
    }
}
