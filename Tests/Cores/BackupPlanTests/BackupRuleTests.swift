import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct BackupRuleTests {
    private var world = BackupWorld()
    private var files: String { world.claim("files").uid }
    private var db: String { world.claim("db").uid }
    private var status: String { world.report.rows.last?.status ?? "" }
    private var series: String { world.objects.ledger?.series ?? "" }

    /// With one backup of each PVC.
    init() {
        world.addClaim("files", on: "b")
        world.addClaim("db", on: nil)
        world.settle()
        world.settle(afterHours: 1)
    }

    private mutating func pass(days: Int) { for _ in 0..<days { world.settle(afterHours: 24) } }

    private mutating func set(_ settings: JSON) {
        world.apply(.patch(ClusterSettings.key, ["data": settings]))
    }

    private mutating func keepOnlyTheLast() {
        set(["restic.keepLast": "1", "restic.keepDaily": "0"])
        set(["restic.keepWeekly": "0", "restic.keepMonthly": "0"])
    }

    private func chosen(series: String? = nil, until limit: WallTime? = nil) throws -> String? {
        world.repository[try world.restoreRequest("files", series: series, until: limit).backup.id]
    }

    // MARK: One instant

    @Test mutating func `an attempt that was torn is repeated, and never restored`() throws {
        (world.tears["files"], world.data[files]) = (3, "files 2")
        pass(days: 1)
        #expect(try status == "ok" && chosen() == "files 2")
    }

    @Test(arguments: [false, true])
    mutating func `without an instant, it is not ok, and Pods wait for consent`(isDeclined: Bool)
        throws
    {
        keepOnlyTheLast()
        world.tears["files"] = isDeclined ? 0 : 99
        let annotations: JSON = [BackupClaim.pauseAnnotation: .string("\(!isDeclined)")]
        world.apply(.patch(BackupWorld.key("files"), ["metadata": ["annotations": annotations]]))
        pass(days: 3)
        #expect(status.contains("no single instant") && world.report.problems.count == 1)
        #expect(world.repository.contents.contains("files 1"))
        #expect(try world.restoreRequest("files").summary.contains("the earlier one"))
        world.data = [:]
        try world.restoreCluster()
        pass(days: 1)
        #expect(world.data[files] == "torn" && world.claim("files").restoreHold != nil)
        #expect(world.events.contains { $0.hasPrefix("RestoreNeedsAcceptance") })
        world.change(.restore(files)) { $0.restore.defect = nil }
        world.settle()
        #expect(world.claim("files").restoreHold == nil)
    }

    @Test mutating func `a disaster restores no backup whose run was cut off`() throws {
        (world.tears["files"], world.cutsAfterSave) = (1, true)
        var restored = world.cloned()
        world.request(.claim(files))
        for _ in 0..<20 where !world.repository.contents.contains("torn") { world.run(seconds: 1) }
        (restored.data, restored.cutsAfterSave, restored.tears) = ([:], false, [:])
        try world.share(with: &restored) {
            #expect($0.repository.contents.contains("torn"))
            try $0.restoreCluster()
            $0.settle()
        }
        #expect(restored.data[files] == "files 1")
    }

    @Test(arguments: ["live", "hooks", "snapshot"])
    func `of version 0.16, only a snapshot is sound`(consistency: String) {
        var (repository, random) = (ModelRepository(), Random(seed: 1))
        let tags = ["podmesh", "consistency=\(consistency)"]
        _ = repository.add("", host: "a/b", tags, at: world.wall, &random)
        #expect(repository.listing.backups.map(\.isSound) == [consistency == "snapshot"])
    }

    // MARK: Identity

    @Test(arguments: ["rehearsal", "rollback"])
    mutating func `an older copy of a volume does not pass for the survivor`(origin: String) throws
    {
        var spare = world.cloned()
        if origin == "rehearsal" {
            spare.data = [:]
            try spare.restoreCluster(isRehearsal: true)
            spare.settle()
        }
        (world.data[files], world.data[db]) = ("files 2", "db 2")
        pass(days: 1)
        (world.data, world.stamps) = (spare.data, spare.stamps)
        try world.restoreCluster()
        world.settle()
        #expect(world.data[files] == "files 2" && world.keptAside == ["files 1"])
        // A replicated volume cannot be set aside, so the user chooses.
        #expect(world.data[db] == "db 1" && world.claim("db").restoreHold != nil)
        try world.restore("db")
        world.settle()
        #expect(world.data[db] == "db 2")
    }

    @Test mutating func `a backup that shrinks warns, and the last full one stays`() {
        keepOnlyTheLast()
        world.data[files] = ""
        pass(days: 4)
        #expect(status.contains("shrunk") && world.repository.contents.contains("files 1"))
        #expect(world.events.contains { $0.hasPrefix("BackupUnreliable") })
        world.change(.claim(files)) { $0.history.acceptLoss() }
        pass(days: 1)
        #expect(status == "ok" && !world.repository.contents.contains("files 1"))
    }

    @Test mutating func `a lost node's PVC is advised a restore only if it has a backup`() {
        world.addClaim("new", on: "b")
        world.apply(.delete(ObjectKey(.nodes, name: "b")))
        #expect(world.report.problems.map { $0.fix.contains("restore") } == [true, false])
    }

    @Test mutating func `a PVC that was recreated empty counts as shrunk`() {
        world.apply(.delete(BackupWorld.key("files")))
        world.addClaim("files", on: "b")
        world.data[files] = ""
        pass(days: 1)
        #expect(status.contains("shrunk"))
    }

    @Test(arguments: [false, true])
    mutating func `a volume that was rolled back warns until it is restored`(isCut: Bool) throws {
        keepOnlyTheLast()
        let (data, stamp) = (world.data, world.stamps[files])
        world.data[files] = "files 2"
        pass(days: 1)
        let time = world.wall
        (world.data, world.stamps[files]) = (data, stamp)
        world.cutsAfterSave = isCut
        pass(days: 1)
        world.cutsAfterSave = false
        pass(days: 3)
        #expect(status.contains("older copy"))
        let request = try world.restoreRequest("files", until: time)
        world.apply(request.hold)
        let ledger = try #require(world.objects.ledger)
        world.apply(try request.record(for: world.claim("files"), in: ledger, at: world.wall))
        world.settle()
        #expect(try status == "ok" && chosen() == "files 2")
    }

    // MARK: Reading back

    @Test mutating func `a month reads every part once`() {
        pass(days: 28)
        #expect(world.repository.checks == (1...28).map { .part($0, of: 28) })
    }

    @Test mutating func `damage stays noted until a check covers it, and no backup builds on it`() {
        set(["restic.verifyDays": "3"])
        keepOnlyTheLast()
        world.repository.damaged = ["files 1"]
        pass(days: 3)
        world.request(.check)
        let before = world.backups
        pass(days: 3)
        #expect(world.report.problems.contains { $0.isError && $0.fix.contains("backup repair") })
        #expect(status.contains("not sound") && before.allSatisfy(world.backups.contains))
        world.repository.repair()
        world.checkAllData()
        #expect(world.report.problems.isEmpty)
    }

    @Test mutating func `a listing and a check notice a repository that was rolled back`() throws {
        let earlier = world.repository
        world.data[files] = "files 2"
        pass(days: 1)
        world.repository = earlier
        #expect(
            !BackupReport(world.objects, backups: world.backups, at: world.wall).problems.isEmpty)
        world.request(.check)
        world.settle()
        #expect(try chosen() == "files 2")
    }

    @Test mutating func `a repair gives up nothing that a restore needs or a volume may mend`()
        throws
    {
        try world.objects.requireRepairable(givingUp: world.backups)
        world.data[files] = nil
        pass(days: 1)
        try world.objects.requireRepairable()
        #expect(throws: BackupError.self) {
            try world.objects.requireRepairable(givingUp: world.backups)
        }
        try world.restore("db")
        #expect(throws: BackupError.self) { try world.objects.requireRepairable() }
    }

    @Test mutating func `nothing is pruned while a snapshot is unreadable`() {
        keepOnlyTheLast()
        world.repository.unreadable = "invalid data"
        let before = world.backups
        pass(days: 2)
        #expect(before.allSatisfy(world.backups.contains) && world.objects.ledger?.damage != nil)
    }

    @Test mutating func `doctor is content only with recent backups of every PVC`() {
        #expect(world.report.problems.isEmpty)
        // No daemon has noted anything.
        let later = [2, 4].map {
            BackupReport(world.objects, at: world.wall + .minutes($0 * 1_500))
        }
        #expect(later.allSatisfy { !$0.problems.isEmpty })
        #expect(later.map { $0.problems.contains(where: \.isError) } == [false, true])
        #expect(world.report.failures.isEmpty)
        #expect(later[0].failures.contains { $0.summary.hasSuffix("/files is overdue") })
        let volume = ObjectKey(.persistentVolumes, name: world.claim("files").volumeName)
        world.apply(.patch(volume, ["spec": ["local": .null]]))
        #expect(world.report.problems.map { $0.message.contains("neither local nor") } == [true])
        set(["restic.repository": .null])
        #expect(world.report.problems.map { $0.message.contains("backups are off") } == [true])
    }

    @Test mutating func `a lock goes only if its holder is idle, or has not renewed it`() {
        world.members["a"]?.clockError = .minutes(90 * 24 * 60)
        for number in 1...3 {
            let host = ResticLock.host(node: "a", series: "other")
            world.repository.locks = [ResticLock(id: "\(number)", host: host)]
            world.settle(afterHours: 1)
            #expect(!world.repository.locks.isEmpty)
        }
        world.settle(afterHours: 1)
        #expect(world.repository.locks.isEmpty)
        world.repository.locks = [
            ResticLock(id: "own", host: ResticLock.host(node: "b", series: series))
        ]
        world.request(.prune)
        world.settle()
        #expect(world.repository.locks.isEmpty)
    }

    // MARK: Restores

    @Test(arguments: ["files", "db"], [Int64(0), 1 << 40])
    mutating func `a restore from a damaged backup leaves the live data`(name: String, room: Int64)
        throws
    {
        let uid = world.claim(name).uid
        (world.data[uid], world.spareBytes) = ("the live data", room)
        world.repository.damaged = ["\(name) 1"]
        for isPartial in [false, true] {
            try world.restore(name, isPartial: isPartial)
            world.settle()
            #expect(world.data[uid] == "the live data" && world.objects.ledger?.damage != nil)
        }
        try world.restore(name, as: "copy", isPartial: true)
        world.settle()
        #expect(world.data[world.claim("copy").uid] == "most of \(name) 1")
        #expect(world.claim("copy").restoreHold != nil)
        world.repository.damaged = []
        try world.restore(name)
        world.settle()
        #expect(world.data[uid] == "\(name) 1")
    }

    @Test mutating func `a cluster restore accounts for PVCs that are newer than its snapshot`()
        throws
    {
        var restored = world.cloned()
        restored.data = [:]
        world.apply(.delete(BackupWorld.key("files")))
        for name in ["files", "late"] { world.addClaim(name, on: "a") }
        world.data[files] = "recreated"
        world.settle(afterHours: 2)
        // The snapshots that follow a PVC's first backup are lost.
        let later = world.repository.snapshots.filter { $0.host == "cluster" }.dropFirst()
        #expect(!later.isEmpty)
        world.repository.snapshots.removeAll(where: later.contains)
        try world.share(with: &restored) {
            let lines = try $0.restoreCluster().lines
            #expect(lines.count == 3 && lines[2].hasPrefix("default/late: NOT RESTORED"))
            $0.settle()
        }
        #expect(restored.data[restored.claim("files").uid] == "recreated")
    }

    // MARK: Copies

    @Test mutating func `a rehearsal writes nothing, not even to remove a lock`() throws {
        world.repository.locks = [ResticLock(id: "old", host: "")]
        let before = world.repository
        world.data = [:]
        try world.restoreCluster(isRehearsal: true)
        pass(days: 2)
        world.request(.cluster, .check, .prune, .repository)
        try world.restore("files")
        pass(days: 1)
        #expect(world.repository == before && world.data[files] == "files 1")
    }

    @Test(arguments: [false, true])
    mutating func `a clone neither outranks nor prunes the original`(isFirst: Bool) throws {
        var clone = world.cloned()
        (clone.data[files], world.data[files]) = ("cloned", "files 2")
        if !isFirst { pass(days: 1) }
        for _ in 0..<10 {
            world.share(with: &clone) { $0.settle(afterHours: 24) }
            #expect(try chosen() != "cloned")
            pass(days: 1)
        }
        #expect(try chosen() == "files 2" && world.repository.contents.contains("files 1"))
        #expect(Set(world.backups.map(\.label.series)).count == 3)
        #expect(throws: BackupError.self) { try world.restoreCluster() }
    }

    @Test mutating func `a cluster restore asks if only a clone has written since`() throws {
        let time = world.wall
        var clone = world.cloned()
        clone.address = "10.0.0.9"
        world.share(with: &clone) { $0.settle(afterHours: 24) }
        let error = #expect(throws: BackupError.self) { try world.restoreCluster() }
        #expect(error?.description.contains("@10.0.0.9 since") == true)
        let origin = try ClusterRestorePlan.choose(among: world.backups, BackupChoice(until: time))
        #expect(origin.time <= time)
        for var choice in [BackupChoice(series: series), BackupChoice(until: clone.wall)] {
            #expect(throws: BackupError.self) {
                try ClusterRestorePlan.choose(among: world.backups, choice)
            }
            choice.acceptsNewAddress = true
            #expect(try ClusterRestorePlan.choose(among: world.backups, choice).time > time)
        }
    }

    @Test mutating func `a namespace restore sees none of a clone's backups`() throws {
        var clone = world.cloned()
        (clone.address, clone.data[files]) = ("10.0.0.9", "the clone's")
        world.share(with: &clone) { $0.settle(afterHours: 24) }
        // Before this cluster has left the series, and afterwards.
        for _ in 0..<2 {
            let own = try #require(world.objects.ledger)
                .withoutClones(world.backups)
                .map { world.repository[$0.id] }
            #expect(world.repository.contents.contains("the clone's"))
            #expect(own.contains("files 1") && !own.contains("the clone's"))
            world.settle(afterHours: 25)
        }
    }

    @Test(arguments: ["10.0.0.8", "10.0.0.9"])
    mutating func `a restore by time takes a moved node's backups, and no clone's`(address: String)
        throws
    {
        let beforeMove = world.wall
        (world.address, world.data[files]) = ("10.0.0.8", "files 2")
        pass(days: 1)
        var clone = world.cloned()
        (clone.address, clone.data[files]) = (address, "the clone's")
        world.share(with: &clone) { $0.settle(afterHours: 24) }
        world.data[files] = "files 3"
        world.settle(afterHours: 30)
        #expect(try chosen() == "files 3" && world.repository.contents.contains("the clone's"))
        #expect(try chosen(until: clone.wall) == "files 2")
        #expect(try chosen(until: beforeMove) == "files 1")
    }

    @Test mutating func `a series that begins before revisions are skipped is one`() throws {
        let patch = try #require(world.objects.ledger).patch(beginning: "next", isShared: false)
        world.apply(.patch(BackupLedger.key, patch))
        world.settle()
        world.revision += 1_000_000_000
        pass(days: 1)
        try world.restoreCluster(series: "next")
    }

    @Test mutating func `a copy that 0.16 has restored does not outrank the original`() throws {
        var copy = world.cloned()
        (copy.revision, copy.data[files]) = (copy.revision + 1_000_000_000, "the copy's")
        copy.request(.cluster, .claim(files))
        world.share(with: &copy) { $0.settle() }
        #expect(try chosen() == "files 1" && world.repository.contents.contains("the copy's"))
        let error = #expect(throws: BackupError.self) { try world.restoreCluster() }
        #expect(error?.description.contains("successor of \(series).0") == true)
        world.data = [:]
        try world.restoreCluster(series: "\(series).0")
        world.settle()
        #expect(world.data[files] == "files 1")
    }

    @Test mutating func `a restored cluster prefers the series that it came from`() throws {
        var copy = world.cloned()
        let (original, uid) = (series, files)
        try world.share(with: &copy) {
            try $0.restoreCluster()
            $0.data[uid] = "the copy's"
            $0.settle(afterHours: 24)
        }
        world.now = copy.now + .minutes(60)
        try world.restoreCluster(series: original)
        world.settle()
        #expect(try chosen(until: copy.wall) == "files 1")
        #expect(try chosen(series: copy.objects.ledger?.series) == "the copy's")
    }
}
