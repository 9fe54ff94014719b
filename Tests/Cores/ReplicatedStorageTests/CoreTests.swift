import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// What a node must not do on a false verdict. `StorageScenarioTests` covers what it must do.
@Suite struct CoreTests {
    private var view = StorageView()
    private var local = LocalStorage()
    private var clients = LocalClients()
    private var pool = PoolContents.of([:])
    private var ceph: CephState? = state("uuu")
    private var isViewStale = false

    init() {
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        view.cluster = .of(3)
        (local.member, local.isConfigured) = (view.cluster?["n1"], true)
        (local.hasMonitor, local.isInQuorum, local.running) = (true, true, [.osd, .monitor])
        local.monitors = ["n0": "10.0.0.0", "n1": "10.0.0.1", "n2": "10.0.0.2"]
    }

    /// What n1 does, if nothing that it does has any effect.
    private func actions(within seconds: Int64 = 30) -> [StorageAction] {
        var (core, local) = (StorageCore(node: "n1", address: "10.0.0.1"), local)
        local.cluster = view.cluster ?? .of(3)
        var done: [StorageAction] = []
        var inputs: [StorageInput] = []
        for second in 0...seconds {
            var out = Outbox<StorageEffect>()
            for input in [.view(view)] + exchange(&inputs, with: []) {
                core.step(input, at: .zero + .seconds(second), into: &out)
            }
            for case .perform(let ticket, let action) in out.take() {
                var result = StorageResult.success(.done)
                switch action {
                case .inspectNode: result = .success(.node(local))
                case .inspectClients: result = .success(.clients(clients))
                case .listImages: result = .success(.images(pool))
                case .probeOSDs: result = .success(.ports([.open, .open]))
                case .inspectCeph:
                    result = ceph.map { .success(.ceph($0)) } ?? .failure(StorageError("timeout"))
                case .write where isViewStale:
                    result = .failure(StorageError("modified", isConflict: true))
                default: if !done.contains(action) { done.append(action) }
                }
                inputs.append(.finished(ticket, result))
            }
        }
        return done
    }

    @Test mutating func `a restored snapshot that has forgotten a node costs no disk and no vote`()
    {
        view.cluster?["n2"] = nil
        (local.isInQuorum, ceph) = (false, nil)
        #expect(actions() == [])
        view.cluster = nil
        local.goal = .leave(isForced: true)
        #expect(actions() == [])
    }

    @Test mutating func `a node that was given up stops, and keeps its copy`() {
        view.cluster?["n1"]?.removal = .lost
        #expect(actions() == [.stop(.osd), .stop(.monitor)])
        (local.running, ceph) = ([], state("u"))
        #expect(actions() == [])
        view.cluster?["n1"] = nil
        #expect(
            actions() == [.stop(.monitor), .rejectMonitorClients, .setGoal(.idle, replacing: nil)])
    }

    @Test mutating func `a retired node sends its monitor's clients to the others`() {
        view.cluster?["n1"] = nil
        (local.goal, ceph) = (.leave(isForced: false), state("u"))
        #expect(
            actions() == [
                .stop(.osd), .stop(.monitor), .rejectMonitorClients, .discardMonitor, .eraseOSD,
            ])
    }

    @Test mutating func `a removed node that has not heard of it creates no monitor`() {
        (view.isCurrent, local.hasMonitor, local.isInQuorum) = (false, false, false)
        #expect(actions() == [.createMonitor(isFirst: false)])
        ceph = state("u")
        #expect(actions() == [])
    }

    @Test mutating func `a removed node takes its own monitor out of the map, and no other`() {
        func removes(monitors: [String: String]) -> Bool {
            let listed = monitors.map { ["name": .string($0), "addr": .string($1)] as JSON }
            ceph = CephState(map: [:], quorum: ["monmap": ["mons": .array(listed)]])
            return actions().contains(.removeMonitor("n1"))
        }
        let both = ["n0": "10.0.0.0", "n1": "10.0.0.1"]
        view.cluster?["n1"] = StorageMember(
            name: "n1", address: "10.0.0.1", uuid: "successor", osd: 1, bytes: 1)
        #expect(!removes(monitors: both))
        view.cluster?["n1"] = nil
        #expect(removes(monitors: both))
        #expect(!removes(monitors: ["n0": "10.0.0.0", "n1": "10.0.0.9"]))
        #expect(!removes(monitors: ["n1": "10.0.0.1"]))
    }

    @Test mutating func `no OSD is dropped until the others have shown all data`() {
        view.cluster?["n2"]?.removal = .lost
        view.cluster?["n2"]?.remover = "n1"
        ceph = state("uud", isSettled: false)
        #expect(actions() == [])
        ceph?.addGroups(["pgs": [["pg": "1.0"]]], of: 1)
        #expect(actions().dropFirst() == [.holdDown(osd: 2), .purge(osd: 2)])
    }

    @Test(arguments: [StorageMember.Stage.requested, .approved])
    mutating func `a removal that may have been cancelled changes nothing in Ceph`(
        _ removal: StorageMember.Stage
    ) {
        view.cluster = .of(4)
        view.cluster?["n3"]?.removal = removal
        view.cluster?["n3"]?.remover = "n1"
        ceph = state("uuuu")
        ceph?.addGroups(["pgs": [["pg": "1.0"]]], of: 1)
        #expect(actions().contains(removal == .requested ? .markOut(osd: 3) : .purge(osd: 3)))
        isViewStale = true
        #expect(actions() == [])
    }

    @Test mutating func `a retiring node stays until its OSD has given up every copy`() {
        view.cluster = .of(4)
        view.cluster?["n3"]?.removal = .requested
        view.cluster?["n3"]?.remover = "n1"
        // The other OSDs have not noticed yet, and still call their placement groups clean.
        ceph = state("uuuo")
        ceph?.addGroups(["pgs": [["pg": "1.0"]]], of: 3)
        #expect(actions() == [])
        ceph?.addGroups(["pgs": []], of: 3)
        #expect(actions().count == 1)
    }

    @Test mutating func `a blocklist entry is lifted late, and not while an attachment names it`() {
        clients.gone = ["a", "b"]
        view.objects.attachments = [
            VolumeAttachment(["metadata": ["annotations": ["podmesh.io/ceph-clients": "b"]]])
        ]
        #expect(actions(within: 290) == [])
        #expect(actions(within: 310) == [.unblocklist(client: "a"), .forgetClient("a")])
    }

    @Test mutating func `only what nobody uses, and what holds no data, is swept`() {
        view.alive = ["n1"]
        pool = .of(["pvc-used": 1, "pvc-empty": 1, "a@export": 1, "a.export": 1, "b@export": 1])
        (pool.unused, pool.watched) = (["pvc-empty"], ["a.export"])
        func swept(within seconds: Int64) -> [StorageAction] {
            actions(within: seconds).filter { if case .write = $0 { false } else { true } }
        }
        #expect(swept(within: 50) == [])
        #expect(
            swept(within: 90) == [
                .removeImage("b.export"), .renameImage("pvc-empty", to: "pvc-empty.unclaimed.new"),
                .removeExportSnapshot(of: "b"), .removeImage("pvc-empty.unclaimed.new"),
            ])
    }

    @Test mutating func `a shared volume's client is cut off after its lease, if another waits`() {
        view.cluster?.isSharing = true
        let source: JSON = ["driver": "rbd.podmesh.io", "volumeHandle": "cephfs-a"]
        view.objects.volumes = [
            PersistentVolume(["metadata": ["name": "pv"], "spec": ["csi": source]])
        ]
        view.objects.attachments = ["n3", "n1"].map {
            var attachment = VolumeAttachment(
                driver: StorageCluster.driver, handle: "cephfs-a", persistentVolume: "pv", node: $0)
            attachment.metadata.json["annotations"] = ["podmesh.io/ceph-clients": .string($0)]
            attachment.json["status"] = ["attached": true]
            return attachment
        }
        let cut = StorageAction.write(.delete(view.objects.attachments[0].key, uid: ""))
        (view.alive, view.lostClients) = (["n1", "n2"], ["n3"])
        #expect(!actions(within: 3).contains(cut) && actions(within: 4).contains(cut))
        view.objects.attachments.removeLast()
        #expect(!actions().contains(cut))
        // A metadata server that takes over waits for every client.
        (view.lost, view.lostClients) = (["n0"], ["n0", "n3"])
        #expect(actions().contains(cut) && actions().contains(.failMetadataServer(node: "n0")))
        view.hasLeader = false
        #expect(!actions().contains(cut))
        view.hasLeader = true
        view.objects.attachments[0].metadata.json["name"] = "import-pv"
        #expect(actions().contains(.blocklist(client: "n3")))
    }

    @Test mutating func `the death of an import's client leaves its attachment`() {
        clients.dead = ["disk": "uid"]
        view.objects.attachments = [
            VolumeAttachment(["metadata": ["name": "import-pv", "uid": "uid"]])
        ]
        #expect(actions() == [])
    }
}
