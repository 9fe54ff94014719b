import Base
import Control
import JSON
import Objects

/// What a CSI driver, its sidecars and the kubelets do. Pods run without waiting for volumes.
extension ControlHarness {
    static let driver = "disks.example.com"

    /// Three nodes with the driver, and the PVC `data` bound to the volume `disk-data`.
    static func withDriver(
        _ spec: JSON = [:], mode: JSON = "ReadWriteOnce", seed: UInt64 = 1,
        revokesAccess: Bool = true
    ) -> ControlHarness {
        var cluster = ControlHarness.cluster(seed: seed)
        cluster.must(.create(.csiDrivers, ["metadata": ["name": .string(driver)], "spec": spec]))
        if revokesAccess { cluster.declareRevocation("true") }
        for node in 1...3 { cluster.register(on: "machine-\(node)") }
        cluster.addVolume("data", mode: mode)
        return cluster
    }

    mutating func declareRevocation(_ value: JSON) {
        let annotations: JSON = ["podmesh.io/revokes-access": value]
        must(
            .patch(
                ObjectKey(.csiDrivers, name: Self.driver),
                ["metadata": ["annotations": annotations]]))
    }

    mutating func must(_ write: ObjectWrite) {
        user { $0.must(write) }
        run(for: .milliseconds(500))
    }

    mutating func register(on node: String, limit: Int64? = nil, isPresent: Bool = true) {
        let entry = CSINode.Driver(
            name: Self.driver, nodeID: node, topologyKeys: [], volumesMax: limit)
        let drivers: JSON = isPresent ? [entry.json] : []
        must(.patch(ObjectKey(.csiNodes, name: node), ["spec": ["drivers": drivers]]))
    }

    mutating func addVolume(_ name: String, mode: JSON = "ReadWriteOnce", handle: String? = nil) {
        let source: JSON = [
            "driver": .string(Self.driver), "volumeHandle": .string(handle ?? name),
        ]
        let spec: JSON = [
            "accessModes": [mode], "capacity": ["storage": "1Gi"], "csi": source,
            "storageClassName": "static",
        ]
        must(
            .create(
                .persistentVolumes, ["metadata": ["name": .string("disk-\(name)")], "spec": spec]))
        addClaim(name, className: "static", mode: mode)
    }

    mutating func addClaim(_ name: String, className: JSON, mode: JSON = "ReadWriteOnce") {
        let spec: JSON = [
            "accessModes": [mode], "storageClassName": className,
            "resources": ["requests": ["storage": "1Gi"]],
        ]
        let metadata: JSON = ["name": .string(name), "namespace": "default"]
        must(.create(.persistentVolumeClaims, ["metadata": metadata, "spec": spec]))
    }

    static func volumes(_ claim: String) -> JSON {
        [["name": "v", "persistentVolumeClaim": ["claimName": .string(claim)]]]
    }

    mutating func addPod(_ name: String, on node: String? = nil, claim: String = "data") {
        var pod = SchedulerTests.pod(name, [:])
        pod["metadata"]?["labels"] = [:]
        pod["spec"]?["volumes"] = Self.volumes(claim)
        pod["spec"]?["nodeName"] = node.map(JSON.string)
        must(.create(.pods, pod))
    }

    mutating func removePod(_ name: String) {
        must(.delete(ObjectKey(.pods, namespace: "default", name: name), gracePeriodSeconds: 0))
    }

    func pod(named name: String) -> Pod? {
        api[ObjectKey(.pods, namespace: "default", name: name)].map(Pod.init)
    }

    var attachments: [VolumeAttachment] { api.all(.volumeAttachments).map(VolumeAttachment.init) }

    /// The nodes whose VolumeAttachments are not being deleted.
    var attachedNodes: [String] {
        attachments.filter { !$0.isBeingDeleted }.map(\.nodeName).sorted()
    }

    func listedVolumes(of node: String) -> [String] {
        Node(api[ObjectKey(.nodes, name: node)] ?? [:]).volumesAttached
    }

    /// One pass of external-attacher.
    mutating func runAttacher() {
        user { api in
            for attachment in api.all(.volumeAttachments).map(VolumeAttachment.init) {
                let patch: JSON =
                    attachment.isBeingDeleted
                    ? ["metadata": ["$deleteFromPrimitiveList/finalizers": ["attacher"]]]
                    : ["metadata": ["finalizers": ["attacher"]], "status": ["attached": true]]
                api.must(.patch(attachment.key, patch))
            }
        }
        run(for: .milliseconds(200))
    }

    mutating func use(_ handles: [String], on node: String) {
        let names = handles.map { JSON.string(Node.volumeName(driver: Self.driver, handle: $0)) }
        must(.patch(ObjectKey(.nodes, name: node), ["status": ["volumesInUse": .array(names)]]))
    }
}
