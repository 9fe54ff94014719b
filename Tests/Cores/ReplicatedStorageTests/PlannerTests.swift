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

extension PoolContents {
    /// A name with an `@` is a snapshot.
    static func of(_ sizes: [String: Int64], broken: [String] = []) -> PoolContents {
        let details = sizes.map { name, bytes -> JSON in
            let parts = name.split(separator: "@").map { JSON.string(String($0)) }
            var entry: JSON = ["image": parts[0], "size": .integer(bytes)]
            entry["snapshot"] = parts.dropFirst().first
            return entry
        }
        return PoolContents(names: broken, details: .array(details))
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
        attachment.metadata.json["uid"] = .string(node)
        guard let client else { return attachment }
        attachment.json["status"] = ["attached": true]
        attachment.metadata.json["annotations"] = ["podmesh.io/ceph-clients": client]
        attachment.metadata.json["finalizers"] = Self.finalizers
        return attachment
    }

    private func words(_ tasks: [StorageTask]) -> [String] { words(tasks.flatMap(\.actions)) }

    private func words(_ actions: [StorageAction]) -> [String] {
        actions.compactMap { action in
            switch action {
            case .createImage: return nil
            case .renameImage(_, let name): return "create \(name)"
            case .growImage(let name, _): return "grow \(name)"
            case .removeImage(let name): return "remove \(name)"
            case .blocklist(let client): return "blocklist \(client)"
            case .provideDirectory(let name, _): return "provide \(name)"
            case .warn(let warning): return warning.reason
            case .write(.patch(_, let patch, _)):
                #expect(patch["metadata"]?["resourceVersion"] != nil)
                let resizing = patch["status"]?["allocatedResourceStatuses"]?["storage"]?.string
                return patch["status"]?["attached"] == true ? "attach" : resizing ?? "patch"
            case .write: return "write"
            default: return "\(action)"
            }
        }
    }

    private func plan(
        nodes: Int64 = 3, _ images: [String: Int64] = ["disk": 1 << 30], broken: [String] = [],
        expected: Set<String> = [], reserved: [String: Int64] = [:]
    ) -> [String] {
        words(
            VolumePlanner.tasks(
                objects, .of(nodes), .of(images, broken: broken), expected: expected,
                reserved: reserved, on: "n0"))
    }

    @Test mutating func `nothing is overcommitted, and an interrupted task counts once`() {
        claim("a", "4Gi")
        claim("b", "4Gi")
        claim("bound", "5Gi")
        let expected = ["create pvc-a", "write", "ProvisioningFailed", "VolumeResizeFailed"]
        #expect(plan() == expected)
        #expect(plan(["disk": 1 << 30, "pvc-a": 4 << 30]) == Array(expected.dropFirst()))
        #expect(
            plan(["disk": 1 << 30, "pvc-a.n0.new": 4 << 30]) == ["remove pvc-a.n0.new"] + expected)
    }

    @Test mutating func `a snapshot, a broken image and a task under way take space too`() {
        claim("a", "7680Mi")
        #expect(plan([:]) == ["create pvc-a", "write"])
        #expect(plan(["other@export": 1 << 30]) == ["ProvisioningFailed"])
        #expect(plan([:], broken: ["disk"]) == ["ProvisioningFailed"])
        #expect(plan([:], reserved: ["pvc-b": 1 << 30]) == ["ProvisioningFailed"])
    }

    @Test mutating func `a shared volume takes a quarter more than its size`() {
        claim("a", "3584Mi")
        #expect(plan(["cephfs-b": 4 << 30]).contains("ProvisioningFailed"))
        #expect(plan(["cephfs-b": 3 << 30]).contains("create pvc-a"))
        #expect(plan([:], reserved: ["cephfs-b": 4 << 30]).contains("ProvisioningFailed"))
        objects.claims = []
        claim("b", "7Gi", mode: "ReadWriteMany")
        #expect(plan([:]) == ["ProvisioningFailed"])
        objects.claims = []
        objects.volumes[0].json["spec"]?["csi"]?["volumeHandle"] = "cephfs-b"
        claim("bound", "7Gi", mode: "ReadWriteMany")
        #expect(plan(["cephfs-b": 1 << 30]).contains("VolumeResizeFailed"))
        objects.claims[0].json["spec"]?["resources"] = ["requests": ["storage": "6Gi"]]
        #expect(plan(["cephfs-b": 5 << 30]).contains("grow cephfs-b"))
    }

    @Test mutating func `what a shared volume holds beyond its size is promised to no other`() {
        var cluster = StorageCluster.of(3)
        (cluster.isSharing, cluster.excess) = (true, ["cephfs-b": 4 << 30])
        func plan(_ images: [String: Int64]) -> [String] {
            words(VolumePlanner.tasks(objects, cluster, .of(images), on: "n0"))
        }
        claim("a", "3Gi")
        #expect(plan(["cephfs-b": 1 << 30]) == ["ProvisioningFailed"])
        // The volume has been deleted, so its record goes.
        #expect(plan(["cephfs-c": 1 << 30]) == ["create pvc-a", "write", "patch"])
        objects.claims = []
        objects.volumes[0].json["spec"]?["csi"]?["volumeHandle"] = "cephfs-b"
        claim("bound", "5Gi", mode: "ReadWriteMany")
        #expect(plan(["cephfs-b": 1 << 30]).contains("grow cephfs-b"))
    }

    @Test mutating func `a lost image is reported, and replaced only for an import`() {
        claim("bound", "1Gi")
        objects.attachments = [attachment(on: "n0", client: "pod")]
        #expect(plan([:]) == [] && plan([:], expected: ["disk"]) == ["VolumeDataLost"])
        objects.attachments[0].metadata.json["name"] = "import-pv"
        #expect(plan([:]) == ["create disk"] && plan() == [] && plan([:], broken: ["disk"]) == [])
    }

    @Test mutating func `an image grows before its PersistentVolume, and never shrinks`() {
        claim("bound", "2Gi")
        let growing = "ControllerResizeInProgress"
        #expect(plan() == [growing, "grow disk", "patch"])
        #expect(plan(["disk": 3 << 30]) == [growing, "patch"])
        objects.claims[0].json["status"] = [
            "allocatedResourceStatuses": ["storage": .string(growing)]
        ]
        objects.volumes[0].json["spec"]?["capacity"] = ["storage": "2Gi"]
        #expect(plan(["disk": 2 << 30]) == ["NodeResizePending"])
    }

    @Test mutating func `what is unsupported or unprotected gets an Event`() {
        claim("a", "1Gi", mode: "ReadOnlyMany")
        claim("b", "1Gi")
        #expect(
            plan(nodes: 2) == ["ProvisioningFailed", "create pvc-b", "write", "VolumeNotProtected"])
    }

    @Test mutating func `a shared volume waits for CephFS and a metadata server`() {
        claim("a", "4Gi", mode: "ReadWriteMany")
        #expect(plan() == ["createFileSystem", "patch"])
        #expect(plan(["disk": 5 << 30]) == ["ProvisioningFailed"])
        var cluster = StorageCluster.of(3)
        cluster.isSharing = true
        func shared() -> [String] {
            words(VolumePlanner.tasks(objects, cluster, .of([:]), on: "n0"))
        }
        for name in ["n0", "n1"] { cluster[name]?.lacksMetadataServer = true }
        #expect(shared() == ["provide cephfs-a", "create cephfs-a", "write"])
        cluster["n2"]?.lacksMetadataServer = true
        #expect(shared() == ["ProvisioningFailed"])
        objects.claims[0].json["spec"]?["volumeMode"] = "Block"
        #expect(plan() == ["ProvisioningFailed"] && shared() == ["ProvisioningFailed", "patch"])
    }

    @Test mutating func `Pods share a volume with each other, but not with an import`() {
        objects.volumes[0].json["spec"]?["csi"]?["volumeHandle"] = "cephfs-a"
        let pods = [attachment(on: "n0", client: "first"), attachment(on: "n1")]
        objects.attachments = pods
        #expect(words(AttachmentPlanner.tasks(objects)) == ["attach"])
        for index in pods.indices {
            objects.attachments = pods
            objects.attachments[index].metadata.json["name"] = "import-pv"
            #expect(words(AttachmentPlanner.tasks(objects)) == ["patch"])
        }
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
        let removal = policy == "Delete" ? ["patch", "remove disk.export", "remove disk"] : []
        #expect(plan() == removal + ["patch"])
    }

    @Test mutating func `the old writer is blocklisted before another is attached`() {
        objects.attachments = [attachment(on: "n0", client: "old"), attachment(on: "n1")]
        objects.attachments[0].metadata.json["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        #expect(words(AttachmentPlanner.tasks(objects)) == ["blocklist old", "patch", "patch"])
        objects.attachments[0] = attachment(on: "n2")
        #expect(words(AttachmentPlanner.tasks(objects)) == ["patch", "attach"])
    }

    @Test func `a node is recorded before it writes, or blocklists a stranger`() throws {
        var own = attachment(on: "n0", client: "before-reboot")
        let admission = try #require(
            AttachmentPlanner.admission(under: own, before: ["x"], after: ["x", "y"]))
        #expect(words(admission) == ["blocklist before-reboot", "patch", "blocklist x"])
        #expect(AttachmentPlanner.admission(under: own, before: [], after: []) == nil)
        own.metadata.json["deletionTimestamp"] = "2027-01-01T00:00:00Z"
        #expect(AttachmentPlanner.admission(under: own, before: [], after: ["y"]) == nil)
    }

    @Test(arguments: ["", "-rf", "a/b", "a,conf=x", "a@b", "a.export", ".."])
    func `a handle is only ever a name`(handle: String) {
        #expect(!PersistentVolume.isImageName(handle))
    }
}
