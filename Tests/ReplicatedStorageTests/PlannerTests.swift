import JSON
import Objects
import ReplicatedStorage
import Testing

extension StorageCluster {
    /// Members n0, n1 and so on, with room for just under 8 GiB of volumes.
    static func of(_ count: Int64) -> StorageCluster {
        var cluster = StorageCluster(fsid: "f", monitorKey: "m", adminKey: "a", founder: "n0")
        for osd in 0..<count {
            cluster["n\(osd)"] = StorageMember(
                name: "n\(osd)", address: "10.0.0.\(osd)", uuid: "u\(osd)", osd: osd,
                bytes: 11 << 30)
        }
        return cluster
    }
}

@Suite struct PlannerTests {
    private var objects = StorageObjects()
    private static let driver: JSON = "rbd.podmesh.io"
    private static let finalizers: JSON = ["podmesh.io/replicated-storage"]

    init() {
        objects.classes = [StorageClass(["metadata": ["name": "replicated"]])]
        let spec: JSON = [
            "csi": ["driver": Self.driver, "volumeHandle": "disk"], "capacity": ["storage": "1Gi"],
            "claimRef": ["uid": "bound"],
        ]
        let metadata: JSON = ["name": "pv", "finalizers": Self.finalizers]
        objects.volumes = [PersistentVolume(["metadata": metadata, "spec": spec])]
    }

    private mutating func claim(_ uid: JSON, _ size: JSON, mode: JSON = "ReadWriteOnce") {
        let annotations: JSON = ["volume.kubernetes.io/storage-provisioner": Self.driver]
        let spec: JSON = [
            "storageClassName": "replicated", "accessModes": [mode],
            "resources": ["requests": ["storage": size]],
        ]
        objects.claims.append(
            VolumeClaim(["metadata": ["uid": uid, "annotations": annotations], "spec": spec]))
    }

    private func attachment(on node: String, client: JSON? = nil) -> VolumeAttachment {
        var attachment = VolumeAttachment(
            driver: StorageCluster.driver, handle: "disk", persistentVolume: "pv", node: node)
        guard let client else { return attachment }
        attachment.json["status"] = ["attached": true]
        attachment.metadata.json["annotations"] = ["podmesh.io/ceph-clients": client]
        attachment.metadata.json["finalizers"] = Self.finalizers
        return attachment
    }

    private func words(_ tasks: [StorageTask]) -> [String] {
        tasks.flatMap(\.steps).map { step in
            switch step {
            case .createImage(let name, _): return "create \(name)"
            case .growImage(let name, _): return "grow \(name)"
            case .removeImage(let name): return "remove \(name)"
            case .blocklist(let client): return "blocklist \(client)"
            case .warn(let reason, _): return reason
            case .write(.patch(_, let patch, _)):
                #expect(patch["metadata"]?["resourceVersion"] != nil)
                return patch["status"]?["attached"] == true ? "attach" : "patch"
            case .write: return "write"
            }
        }
    }

    private func plan(nodes: Int64 = 3, _ images: [String: Int64] = ["disk": 1 << 30]) -> [String] {
        words(VolumePlanner.tasks(objects, .of(nodes), images: images))
    }

    @Test mutating func `nothing is overcommitted, and an interrupted task counts once`() {
        claim("a", "4Gi")
        claim("b", "4Gi")
        claim("bound", "5Gi")
        let expected = ["create pvc-a", "write", "ProvisioningFailed", "VolumeResizeFailed"]
        #expect(plan() == expected && plan(["disk": 1 << 30, "pvc-a": 4 << 30]) == expected)
    }

    @Test mutating func `an image grows before its PersistentVolume, and never shrinks`() {
        claim("bound", "2Gi")
        #expect(plan() == ["grow disk", "patch"] && plan(["disk": 3 << 30]) == ["patch"])
    }

    @Test mutating func `what is unsupported or unprotected gets an Event`() {
        claim("a", "1Gi", mode: "ReadWriteMany")
        claim("b", "1Gi")
        #expect(
            plan(nodes: 2) == ["ProvisioningFailed", "create pvc-b", "write", "VolumeNotProtected"])
    }

    @Test(arguments: ["Delete", "Retain"] as [JSON])
    mutating func `an image goes only when nothing needs it`(policy: JSON) {
        objects.volumes[0].json["spec"]?["persistentVolumeReclaimPolicy"] = policy
        #expect(plan(["forgotten": 1]) == [])
        objects.volumes[0].metadata.json["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        claim("bound", "1Gi")
        #expect(plan() == [])
        (objects.claims, objects.attachments) = ([], [attachment(on: "n1")])
        #expect(plan() == [])
        objects.attachments = []
        #expect(plan() == (policy == "Delete" ? ["patch", "remove disk", "patch"] : ["patch"]))
    }

    @Test mutating func `the old writer is blocklisted before another is attached`() {
        objects.attachments = [attachment(on: "n0", client: "old"), attachment(on: "n1")]
        objects.attachments[0].metadata.json["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        #expect(words(AttachmentPlanner.tasks(objects)) == ["blocklist old", "patch", "patch"])
        objects.attachments[0] = attachment(on: "n2")
        #expect(words(AttachmentPlanner.tasks(objects)) == ["attach", "patch"])
    }

    @Test func `a node is recorded before it writes, or blocklists a stranger`() throws {
        var own = attachment(on: "n0", client: "before-reboot")
        let task = try #require(
            AttachmentPlanner.admission(under: own, before: ["x"], after: ["x", "y"]))
        #expect(words([task]) == ["blocklist before-reboot", "patch", "blocklist x"])
        #expect(AttachmentPlanner.admission(under: own, before: [], after: []) == nil)
        own.metadata.json["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        #expect(AttachmentPlanner.admission(under: own, before: [], after: ["y"]) == nil)
    }

    @Test(arguments: ["", "-rf", "a/b", "a,conf=x", "a@b", "a.export", ".."])
    func `a handle is only ever a name`(handle: String) {
        #expect(!PersistentVolume.isImageName(handle))
    }
}
