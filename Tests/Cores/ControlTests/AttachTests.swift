import Base
import Control
import JSON
import Objects
import Testing

/// VolumeAttachments and `status.volumesAttached`, on nodes that are alive.
@Suite struct AttachTests {
    private static let name = "kubernetes.io/csi/disks.example.com^data"

    /// The Pod `one` has the volume attached and mounted on machine-1.
    private func mounted(mode: JSON = "ReadWriteOnce") -> ControlHarness {
        var cluster = ControlHarness.withDriver(mode: mode)
        cluster.addPod("one", on: "machine-1")
        cluster.runAttacher()
        cluster.use(["data"], on: "machine-1")
        return cluster
    }

    @Test func `a volume is listed once it is attached, and the Pod is told how that goes`() throws
    {
        var cluster = ControlHarness.withDriver()
        cluster.silenceKubelet(of: "machine-1")
        cluster.addPod("one", on: "machine-1")
        let attachment = try #require(cluster.attachments.first)
        #expect(attachment.persistentVolumeName == "disk-data")
        #expect(attachment.name == VolumeAttachment.name(ofVolume: Self.name, node: "machine-1"))
        cluster.must(.patch(attachment.key, ["status": ["attachError": ["message": "no slot"]]]))
        #expect(cluster.listedVolumes(of: "machine-1").isEmpty)
        #expect(
            cluster.events("FailedAttachVolume")
                == ["AttachVolume.Attach failed for volume \"disk-data\" : no slot"])
        cluster.runAttacher()
        #expect(cluster.listedVolumes(of: "machine-1") == [Self.name])
        #expect(cluster.events("SuccessfulAttachVolume").count == 1)
    }

    @Test func `a PVC that is being restored is neither attached nor scheduled`() {
        var cluster = ControlHarness.withDriver()
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
        cluster.must(.patch(claim, ["metadata": ["annotations": [RestoreHold.annotation: "true"]]]))
        cluster.addPod("one", on: "machine-1")
        var set = ControlHarness.workload(.replicaSets, replicas: 1)
        set[path: ["spec", "template", "spec", "volumes"]] = ControlHarness.volumes("data")
        cluster.must(.create(.replicaSets, set))
        cluster.settle()
        #expect(cluster.attachments.isEmpty && cluster.pods().count { $0.nodeName == nil } == 1)
        #expect(cluster.events("FailedScheduling").joined().contains("waiting to be restored"))
        cluster.must(.patch(claim, ["metadata": ["annotations": [RestoreHold.annotation: .null]]]))
        cluster.settle()
        #expect(cluster.attachments.count == 1 && cluster.pods().allSatisfy { $0.nodeName != nil })
    }

    @Test func `a volume moves only after it is unmounted and detached`() throws {
        var cluster = mounted()
        cluster.addPod("two", on: "machine-2")
        #expect(
            cluster.events("FailedAttachVolume") == [
                "Multi-Attach error for volume \"disk-data\" Volume is already used by pod(s) one"
            ])
        cluster.removePod("one")
        cluster.lead()
        cluster.run(for: .minutes(10))
        #expect(cluster.attachedNodes == ["machine-1"])
        #expect(cluster.listedVolumes(of: "machine-1") == [Self.name])
        cluster.check = { cluster in
            let isListed = !cluster.listedVolumes(of: "machine-1").isEmpty
            #expect(!isListed || cluster.attachedNodes == ["machine-1"])
        }
        cluster.use([], on: "machine-1")
        #expect(cluster.attachments.map(\.isBeingDeleted) == [true])
        let key = try #require(cluster.attachments.first).key
        cluster.must(.patch(key, ["status": ["detachError": ["message": "busy"]]]))
        #expect(cluster.events("FailedDetachVolume").count == 1)
        cluster.runAttacher()
        #expect(cluster.attachedNodes == ["machine-2"])
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func `two PersistentVolumes of one volume get one attachment`(seed: UInt64) {
        var cluster = ControlHarness.withDriver(seed: seed)
        cluster.addVolume("same", handle: "data")
        cluster.feed(.stopped)
        cluster.addPod("one", on: "machine-1")
        cluster.addPod("two", on: "machine-2", claim: "same")
        cluster.lead()
        cluster.settle()
        #expect(cluster.attachedNodes == ["machine-1"])
    }

    @Test func `a shared volume is attached to each node`() {
        var cluster = mounted(mode: "ReadWriteMany")
        cluster.addPod("two", on: "machine-2")
        #expect(cluster.attachedNodes == ["machine-1", "machine-2"])
    }

    @Test func `a driver that turns out to need no attachment loses it`() {
        var cluster = ControlHarness.withDriver()
        cluster.addPod("one", on: "machine-1")
        let driver = ObjectKey(.csiDrivers, name: ControlHarness.driver)
        cluster.must(.patch(driver, ["spec": ["attachRequired": false]]))
        #expect(cluster.attachments.isEmpty)
    }

    @Test func `a leader that has loaded only a part detaches nothing`() {
        var cluster = mounted()
        cluster.use([], on: "machine-1")
        let objects = cluster.api.objects.filter { $0.key.resource != .pods }
        let count = cluster.writes.count
        cluster.feed(.started)
        cluster.feed(.loaded(objects.map { ($0.key, StoredObject($0.value)) }))
        cluster.run(for: .minutes(1))
        #expect(cluster.writes.count == count)
    }

    @Test func `a volume is detached without its PersistentVolume, and others' objects stay`() {
        var cluster = mounted()
        var foreign = VolumeAttachment(
            driver: "other", handle: "h", persistentVolume: "none", node: "machine-1")
        foreign.json["metadata"]?["name"] = "mine"
        cluster.must(.create(.volumeAttachments, foreign.json))
        cluster.removePod("one")
        cluster.user { $0.remove(ObjectKey(.persistentVolumes, name: "disk-data")) }
        cluster.settle()
        #expect(cluster.attachedNodes.count == 2)
        cluster.use([], on: "machine-1")
        cluster.runAttacher()
        #expect(cluster.attachments.map(\.name) == ["mine"])
    }

    @Test func `a PVC that names another's volume gets it attached nowhere`() {
        var cluster = ControlHarness.withDriver()
        let metadata: JSON = [
            "name": "thief", "namespace": "default",
            "annotations": ["pv.kubernetes.io/bind-completed": "yes"],
        ]
        let claim: JSON = ["metadata": metadata, "spec": ["volumeName": "disk-data"]]
        cluster.must(.create(.persistentVolumeClaims, claim))
        cluster.addPod("one", on: "machine-1", claim: "thief")
        #expect(cluster.attachments.isEmpty)
    }
}
