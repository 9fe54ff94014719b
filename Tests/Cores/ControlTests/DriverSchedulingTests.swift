import Base
import Control
import JSON
import Objects
import Testing

/// Where Pods go whose volumes a CSI driver or the built-in provisioner provides.
@Suite struct DriverSchedulingTests {
    private static let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "new")
    private static let selectedNode = "volume.kubernetes.io/selected-node"

    private func provisioning(_ driver: JSON = [:]) -> ControlHarness {
        var cluster = ControlHarness.withDriver(driver)
        let storage: JSON = [
            "metadata": ["name": "late"], "provisioner": .string(ControlHarness.driver),
            "volumeBindingMode": "WaitForFirstConsumer",
        ]
        cluster.must(.create(.storageClasses, storage))
        cluster.addClaim("new", className: "late")
        return cluster
    }

    private func selected(_ cluster: ControlHarness) -> String? {
        cluster.api[Self.claim]?["metadata"]?["annotations"]?[Self.selectedNode]?.string
    }

    private func reason(_ pod: String, _ cluster: ControlHarness) -> String {
        cluster.pod(named: pod)?.condition("PodScheduled")?.message ?? ""
    }

    @Test func `a Pod waits for a node with the driver, whatever form its volume has`() {
        var cluster = provisioning()
        for node in 1...3 { cluster.register(on: "machine-\(node)", isPresent: false) }
        cluster.addPod("bound")
        cluster.addPod("late", claim: "new")
        let volumes: JSON = [["name": "v", "csi": ["driver": .string(ControlHarness.driver)]]]
        var inline = SchedulerTests.pod("inline", [:])
        inline["spec"]?["volumes"] = volumes
        cluster.must(.create(.pods, inline))
        for name in ["bound", "late", "inline"] {
            #expect(reason(name, cluster).contains("3 disks.example.com CSI driver is not"))
        }
        cluster.register(on: "machine-2")
        #expect(cluster.pod(named: "bound")?.nodeName == "machine-2")
        #expect(cluster.pod(named: "inline")?.nodeName == "machine-2")
        #expect(selected(cluster) == "machine-2")
    }

    @Test func `the limit counts each volume once, until it is detached`() {
        var cluster = ControlHarness.withDriver()
        cluster.addVolume("more")
        for node in 1...3 { cluster.register(on: "machine-\(node)", limit: node == 1 ? 1 : 0) }
        cluster.addPod("one")
        cluster.addPod("same")
        cluster.addPod("two", claim: "more")
        #expect(cluster.pod(named: "same")?.nodeName == "machine-1")
        #expect(reason("two", cluster).contains("3 node(s) exceed max volume count"))
        cluster.runAttacher()
        for name in ["one", "same"] { cluster.removePod(name) }
        #expect(cluster.pod(named: "two")?.nodeName == nil)
        cluster.runAttacher()
        #expect(cluster.pod(named: "two")?.nodeName == "machine-1")
    }

    @Test func `a volume is provisioned where the driver reports room`() {
        var cluster = provisioning(["storageCapacity": true])
        let key = ObjectKey(.csiStorageCapacities, namespace: "default", name: "c")
        let capacity: JSON = [
            "metadata": ["name": "c", "namespace": "default"], "storageClassName": "late",
            "nodeTopology": ["matchLabels": ["kubernetes.io/hostname": "machine-3"]],
            "capacity": "9Gi", "maximumVolumeSize": "1Mi",
        ]
        cluster.must(.create(.csiStorageCapacities, capacity))
        cluster.addPod("one", claim: "new")
        #expect(reason("one", cluster).contains("3 node(s) did not have enough free storage"))
        cluster.must(.patch(key, ["maximumVolumeSize": .null]))
        #expect(selected(cluster) == "machine-3")
    }

    @Test func `nodes that the provisioner rejects are tried in turn, with pauses`() {
        var cluster = provisioning()
        cluster.addPod("one", claim: "new")
        var tried: Set<String?> = []
        for round in 1...3 {
            tried.insert(selected(cluster))
            let rejection: JSON = ["metadata": ["annotations": [Self.selectedNode: .null]]]
            cluster.must(.patch(Self.claim, rejection))
            #expect((selected(cluster) == nil) == (round > 1))
            for _ in 1...30 where selected(cluster) == nil { cluster.run(for: .milliseconds(100)) }
        }
        #expect(tried == ["machine-1", "machine-2", "machine-3"])
    }

    @Test func `local-path is created for its first PVC, which gets the node's directory`() {
        var cluster = ControlHarness.cluster(machines: 1)
        let annotations: JSON = [LocalProvisioner.directoryAnnotation: "/mnt/data"]
        let node = ObjectKey(.nodes, name: "machine-1")
        cluster.must(.patch(node, ["metadata": ["annotations": annotations]]))
        #expect(cluster.api.all(.storageClasses).count == 1)
        cluster.addClaim("data", className: "local-path")
        cluster.addPod("one")
        let path = cluster.api.all(.persistentVolumes).first?["spec"]?["local"]?["path"]?.string
        #expect(path?.hasPrefix("/mnt/data/pvc-") == true)
        #expect(cluster.pod(named: "one")?.nodeName == "machine-1")
    }

    @Test func `a user's own local-path class is left alone`() {
        var cluster = ControlHarness.cluster()
        let own: JSON = [
            "metadata": ["name": "local-path"], "provisioner": "rancher.io/local-path",
        ]
        cluster.must(.create(.storageClasses, own))
        cluster.addClaim("data", className: "local-path")
        #expect(cluster.events("ExternalProvisioning").count == 1)
    }

    @Test func `Pods that wait for their volume's node are told so`() throws {
        var cluster = ControlHarness.cluster()
        cluster.addClaim("data", className: "local")
        cluster.addPod("one")
        let home = try #require(cluster.pod(named: "one")?.nodeName)
        cluster.fail(home)
        cluster.addPod("two")
        let events = cluster.events("VolumeNodeUnreachable")
        #expect(events.count == 2 && events.allSatisfy { $0.contains("node \(home) to return") })
    }
}
