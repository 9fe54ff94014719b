import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct RestoreTests {
    private var world = BackupWorld()

    init() {
        world.addClaim("files", on: "b")
        world.addClaim("photos", on: "c")
        world.addClaim("db", on: nil)
        world.addClaim("cache", on: "a", annotations: ["podmesh.io/backup": "false"])
        world.settle()
        world.settle(afterHours: 1)
    }

    private func rejection(_ body: () throws -> Void) -> String {
        #expect(throws: BackupError.self, performing: body)?.description ?? ""
    }

    @Test mutating func `an ID chooses its backup, and a class the new PVC's storage`() throws {
        let first = try world.restoreRequest("db").backup
        world.settle(afterHours: 24)
        let found = try world.backups.identified(by: first.shortID)
        let key = try #require(try found.claim(expecting: true, named: nil))
        var choice = BackupChoice(found)
        choice.className = "local"
        func request(as name: String?) throws -> RestoreRequest {
            let local = StorageClass([
                "metadata": ["name": "local"], "provisioner": "podmesh.io/local",
            ])
            return try RestoreRequest(
                key, as: name, choice, from: world.backups, world.objects, classes: [local], on: "c"
            )
        }
        #expect(try request(as: "copy").backup == first)
        #expect(rejection { _ = try request(as: nil) }.contains("another StorageClass"))
        world.apply(try request(as: "copy").hold)
        #expect(world.claim("copy").className == "local")
        #expect(
            rejection { _ = try found.claim(expecting: true, named: BackupWorld.key("files")) }
                .contains("is of PVC default/db"))
        #expect(
            rejection { _ = try [found, found].identified(by: first.shortID) }.contains("several"))
    }

    @Test mutating func `the ID of the cluster's backup brings the PVCs of its run`() throws {
        let known = Set(world.backups.map(\.id))
        world.settle(afterHours: 24)
        let run = world.backups.filter { !known.contains($0.id) }
        world.settle(afterHours: 24)
        let origin = try #require(run.last { $0.label.title == BackupLabel.clusterTitle })
        let choice = BackupChoice(origin)
        let sources = RestoreSources(
            choice.accompanying(world.backups), origin, world.objects.ledger,
            until: choice.dataLimit)
        let found = ["files", "photos", "db"].compactMap { sources.backup(of: world.claim($0)) }
        #expect(found.count == 3 && found.allSatisfy(run.contains))
        #expect(found.contains { $0.time.seconds > origin.time.seconds })
    }

    @Test mutating func `a time chooses the backup, and a deleted PVC comes back on its node`()
        throws
    {
        let (first, time) = (try world.restoreRequest("files").backup, world.wall)
        world.data[world.claim("files").uid] = "files 2"
        world.settle(afterHours: 24)
        #expect(try world.restoreRequest("files", until: time).backup == first)
        #expect(try world.restoreRequest("files").summary.contains("default/files is overwritten"))
        #expect(
            rejection { _ = try world.restoreRequest("files", until: WallTime(seconds: 1)) }
                .contains("no backup until"))
        world.apply(.delete(BackupWorld.key("files")))
        #expect(try world.restoreRequest("files").summary.contains("Nothing is overwritten"))
        try world.restore("files")
        world.settle()
        let claim = world.claim("files")
        #expect(world.data[claim.uid] == "files 2" && claim.restoreHold == nil)
        #expect(world.objects.claims[claim.uid]?.volume?.homeNode == "b")
    }

    @Test mutating func `a new PVC avoids cordoned nodes`() throws {
        for name in ["b", "c"] {
            world.apply(.patch(ObjectKey(.nodes, name: name), ["spec": ["unschedulable": true]]))
        }
        try world.restore("files", as: "copy")
        world.settle()
        #expect(world.objects.claims[world.claim("copy").uid]?.volume?.homeNode == "a")
    }

    @Test func `a copy keeps only the annotation that lets Pods mount it`() throws {
        var request = try world.restoreRequest("db", as: "copy")
        let annotations: JSON = ["podmesh.io/allow-ceph-fuse": "true", "helm.sh/hook": "test"]
        request.original = world.claim("db").json.merged(with: [
            "metadata": ["annotations": annotations]
        ])
        guard case .create(_, let json) = request.hold else {
            Issue.record("the copy is not created")
            return
        }
        let kept = VolumeClaim(json).metadata.annotations
        #expect(kept["podmesh.io/allow-ceph-fuse"] == "true" && kept["helm.sh/hook"] == nil)
    }

    @Test mutating func `a restore is rejected where it would harm, or could not end`() throws {
        let user = BackupWorld.pod(using: "db")
        #expect(
            rejection { try world.restoreRequest("db").requireUnused(by: [user]) }.contains(
                "Pod db uses"))
        try world.restoreRequest("db", as: "copy").requireUnused(by: [user])
        let changes: [(JSON, String)] = [
            (["resources": ["requests": ["storage": "16Mi"]]], "smaller"),
            (["volumeMode": "Block"], "volumeMode"),
        ]
        for (spec, text) in changes {
            world.apply(.patch(BackupWorld.key("db"), ["spec": spec]))
            #expect(rejection { _ = try world.restoreRequest("db") }.contains(text))
        }
        let node = ObjectKey(.nodes, name: "b")
        world.apply(.patch(node, ["status": .null]))
        #expect(rejection { _ = try world.restoreRequest("files") }.contains("not Ready"))
    }

    private mutating func loseEverything() throws -> ClusterRestorePlan {
        let plan = try world.restoreCluster()
        for name in world.names { world.kill(name, for: name == "a" ? .zero : .minutes(1 << 20)) }
        world.data = [:]
        return plan
    }

    @Test mutating func `after a disaster, each PVC is held until its data is back`() throws {
        let volume = ObjectKey(.persistentVolumes, name: world.claim("files").volumeName)
        world.apply(.patch(volume, ["spec": ["persistentVolumeReclaimPolicy": "Retain"]]))
        let earlier = world.backups
        let plan = try loseEverything()
        #expect(plan.claims.filter { $0.backup == nil }.map(\.title) == ["default/cache"])
        world.run(seconds: 60)
        #expect(world.data.values.sorted() == ["db 1"])
        #expect(
            rejection {
                _ = try world.backups.forgettable(
                    of: nil, series: earlier[0].label.series, world.objects)
            }.contains("waiting to be restored"))

        // One node returns under its name. The other's PVC goes where the scheduler says.
        world.members["b"]?.startAt = .zero
        world.members["c"] = nil
        world.apply(.delete(ObjectKey(.nodes, name: "c")))
        world.settle()
        #expect(world.claim("photos").restoreHold == .unplaced)
        let choice: JSON = ["volume.kubernetes.io/selected-node": "a"]
        world.apply(.patch(BackupWorld.key("photos"), ["metadata": ["annotations": choice]]))
        world.settle()
        #expect(world.data.values.sorted() == ["db 1", "files 1", "photos 1"])
        #expect(world[volume].map(PersistentVolume.init)?.isReclaimed == false)
        let held: [VolumeClaim] = world.all().filter { $0.restoreHold != nil }
        #expect(held.map(\.name) == ["cache"])

        // It may be a rehearsal, so the first cluster's backups are not the new one's to prune.
        for _ in 0..<10 { world.settle(afterHours: 24) }
        #expect(earlier.allSatisfy(world.backups.contains))
        #expect(
            rejection {
                _ = try ClusterRestorePlan.choose(among: world.backups, BackupChoice())
            }.contains("--series"))
    }

    @Test mutating func `a volume that has survived the disaster keeps its newer data`() throws {
        _ = try loseEverything()
        world.data[world.claim("files").uid] = "newer"
        for name in world.names { world.members[name]?.startAt = .zero }
        world.settle()
        #expect(world.data[world.claim("files").uid] == "newer")
        #expect(world.claim("files").restoreHold == nil)
    }

    @Test mutating func `a second disaster finds the sources of restores that had not ended`()
        throws
    {
        _ = try loseEverything()
        world.run(seconds: 60)
        world.repository.snapshots.removeFirst()
        #expect(try loseEverything().claims.count { $0.backup != nil } == 3)
    }
}
