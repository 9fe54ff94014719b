import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// Draws what happens to a small cluster, two events a day. Whenever a PVC's status is ok, a
/// restore must give what its volume held at that backup.
@Suite struct BackupYearTests {
    private enum Event: CaseIterable {
        case powerCuts, longOutage, falseVerdict, repositoryAway, wrongClock, missingDisk, fullDisk
        case wrongBytes, busyVolume, emptiedVolume, recreatedClaim, restore
        case rehearsal, clone, snapshotRestore, rollback, disaster
    }

    private let names = ["one", "two", "three"]
    private let nodes = ["one": "a", "two": "b"]
    private var world = BackupWorld()
    /// The cluster of some days ago, and a copy that runs beside it.
    private var past = BackupWorld()
    private var copy: BackupWorld?
    /// How many checks had run when bytes went wrong.
    private var damagedAt = 0
    private var okCount = 0

    @Test(arguments: UInt64(1)...18)
    mutating func `ok means that the data comes back`(seed: UInt64) throws {
        world = BackupWorld(seed: seed)
        if seed > 12 { world.makeWorker("b") }
        world.apply(.patch(ClusterSettings.key, ["data": ["restic.verifyDays": "2"]]))
        for name in names { world.addClaim(name, on: nodes[name]) }
        world.settle(afterHours: 1)
        past = world
        var history: [Event] = []
        for day in 1...14 {
            for name in names where world.random.chance(0.7) {
                world.data[world.claim(name).uid] = "\(name) of day \(day)"
            }
            for _ in 0..<2 {
                history.append(Event.allCases[world.random.below(Event.allCases.count)])
                try begin(history[history.count - 1], names[world.random.below(names.count)])
            }
            world.now = world.now + .minutes(24 * 60)
            if world.random.chance(0.5) { runCopy() }
            for _ in 0..<4 {
                world.run(seconds: 10)
                try check(history)
            }
            runCopy()
            recover()
            try check(history)
            if day % 3 == 0 { past = world }
        }
        #expect(okCount > 40, "\(history)")
    }

    private mutating func check(_ history: [Event]) throws {
        for row in world.report.rows.dropFirst() where row.status == "ok" {
            okCount += 1
            let name = String(row.title.dropFirst("default/".count))
            let backup = try world.restoreRequest(name, as: "restored").backup
            let expected = world.held[world.record(name)?.history.lastID ?? ""]
            #expect(backup.isSound && world.repository[backup.id] == expected, "\(name) \(history)")
            // Damage may stay unknown only until each part has had its turn.
            let parts = world.checkedParts.dropFirst(damagedAt)
            #expect(!world.repository.isDamaged(backup.id) || Set(parts).count < 2, "\(history)")
        }
    }

    private mutating func runCopy() {
        guard var other = copy else { return }
        for uid in other.data.keys { other.data[uid] = "the copy's" }
        world.share(with: &other) { $0.settle() }
        copy = other
    }

    private mutating func begin(_ event: Event, _ name: String) throws {
        let (uid, node) = (world.claim(name).uid, nodes[name] ?? "c")
        switch event {
        case .powerCuts: world.cutChance = 0.05
        case .longOutage: world.now = world.now + .minutes(365 * 24 * 60)
        case .falseVerdict: world.silent = [node]
        case .repositoryAway: world.isRepositoryUp = false
        case .wrongClock:
            world.members[node]?.clockError = .minutes(world.random.chance(0.5) ? 99_999 : -99_999)
        case .missingDisk: world.data[uid] = nil
        case .fullDisk: world.spareBytes = 0
        case .wrongBytes:
            guard let id = world.record(name)?.history.lastID, !id.isEmpty,
                let contents = world.repository[id], !contents.isEmpty
            else { return }
            (world.repository.damaged, damagedAt) = ([contents], world.checkedParts.count)
        case .busyVolume: world.tears[name] = world.random.below(7)
        case .emptiedVolume: world.data[uid] = ""
        case .recreatedClaim:
            world.apply(.delete(BackupWorld.key(name)))
            world.addClaim(name, on: nodes[name])
        case .restore: try? world.restore(name)
        case .clone: copy = past.cloned()
        case .rehearsal:
            var spare = past.cloned()
            spare.data = [:]
            try spare.restoreCluster(series: spare.objects.ledger?.series, isRehearsal: true)
            copy = spare
        case .snapshotRestore:
            copy = past.cloned()
            let name = String(world.random.uuid().prefix(8))
            let patch = try #require(past.objects.ledger).patch(beginning: name, isShared: false)
            copy?.apply(.patch(BackupLedger.key, patch))
        case .rollback:
            var earlier = past.cloned()
            world.share(with: &earlier) { _ in }
            (world, damagedAt) = (earlier, earlier.checkedParts.count)
        case .disaster:
            guard (try? world.restoreCluster(series: world.objects.ledger?.series)) != nil else {
                return
            }
            (world.data, world.stamps) = (copy?.data ?? [:], copy?.stamps ?? [:])
            (copy, damagedAt) = (nil, world.checkedParts.count)
        }
    }

    /// The faults end, and the user does what `doctor` advises.
    private mutating func recover() {
        (world.cutChance, world.silent, world.isRepositoryUp) = (0, [], true)
        (world.tears, world.spareBytes) = ([:], 1 << 40)
        for name in world.names { world.members[name]?.clockError = .zero }
        world.settle()
        for name in names {
            let uid = world.claim(name).uid
            if world.data[uid] ?? "half" == "half" { world.data[uid] = "\(name) anew" }
            let release: JSON = ["metadata": ["annotations": [RestoreHold.annotation: .null]]]
            world.apply(.patch(BackupWorld.key(name), release))
        }
        if world.objects.ledger?.damage != nil {
            world.repository.repair()
            world.request(.prune)
            world.checkAllData()
        }
        world.settle(afterHours: 1)
    }
}
