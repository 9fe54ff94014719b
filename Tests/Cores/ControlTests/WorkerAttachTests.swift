import Base
import Control
import JSON
import Objects
import Testing

/// Replicated volumes stay on servers, and a Pod that waits for one is told so.
@Suite struct WorkerAttachTests {
    private static let ceph = "rbd.podmesh.io"

    /// The node machine-1 is a worker, and no node has the driver of the PVC `data`.
    private func makeCluster(driver: String = ceph) -> ControlHarness {
        var cluster = ControlHarness.cluster(seed: 1)
        let labels: JSON = ["metadata": ["labels": [Node.workerLabel: "true"]]]
        cluster.must(.patch(ObjectKey(.nodes, name: "machine-1"), labels))
        let spec: JSON = [
            "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
            "csi": ["driver": .string(driver), "volumeHandle": "data"],
            "storageClassName": "static",
        ]
        cluster.must(.create(.persistentVolumes, ["metadata": ["name": "disk"], "spec": spec]))
        cluster.addClaim("data", className: "static")
        return cluster
    }

    @Test(arguments: [true, false])
    func `the scheduler tells a worker from a node that lacks a driver`(isCeph: Bool) {
        var cluster = makeCluster(driver: isCeph ? Self.ceph : ControlHarness.driver)
        cluster.addPod("one")
        let text = cluster.events("FailedScheduling").joined()
        #expect(text.contains("1 node(s) were workers, which cannot mount replicated") == isCeph)
        #expect(text.contains("CSI driver is not installed on the node"))
    }

    @Test(arguments: [true, false])
    func `a Pod that names a worker keeps no replicated volume from a server`(isCeph: Bool) {
        var cluster = makeCluster(driver: isCeph ? Self.ceph : ControlHarness.driver)
        cluster.addPod("one", on: "machine-1")
        let text = cluster.events("FailedAttachVolume").joined()
        #expect(text.contains("machine-1 is a worker") == isCeph)
        cluster.addPod("two", on: "machine-2")
        #expect(cluster.attachedNodes == [isCeph ? "machine-2" : "machine-1"])
    }

    @Test func `a server with the label of a worker gets its volume`() {
        var cluster = makeCluster()
        let entry = CSINode.Driver(name: Self.ceph, nodeID: "1", topologyKeys: [], volumesMax: nil)
        let patch: JSON = ["spec": ["drivers": [entry.json]]]
        cluster.must(.patch(ObjectKey(.csiNodes, name: "machine-1"), patch))
        cluster.addPod("one")
        #expect(cluster.attachedNodes == ["machine-1"])
    }
}
