import Control
import JSON
import Objects
import Testing

/// Pods that come at the same time and want volumes that are there already, each on one machine.
@Suite struct LocalVolumeTests {
    /// A cluster with three volumes on each machine.
    private func cluster(machines: Int) -> ControlHarness {
        var harness = ControlHarness.cluster(machines: machines)
        harness.user { api in
            api.must(
                .create(
                    .storageClasses,
                    [
                        "metadata": ["name": "disks"],
                        "provisioner": "kubernetes.io/no-provisioner",
                        "volumeBindingMode": "WaitForFirstConsumer",
                    ]))
            for machine in 1...machines {
                for disk in 1...3 {
                    let volume = volume("disk-\(machine)-\(disk)", on: "machine-\(machine)")
                    api.must(.create(.persistentVolumes, volume))
                }
            }
        }
        harness.settle()
        return harness
    }

    private func volume(_ name: String, on machine: String) -> JSON {
        let expression: JSON = [
            "key": "kubernetes.io/hostname", "operator": "In", "values": [.string(machine)],
        ]
        let terms: JSON = [["matchExpressions": [expression]]]
        return [
            "metadata": ["name": .string(name)],
            "spec": [
                "accessModes": ["ReadWriteOnce"], "capacity": ["storage": "1Gi"],
                "local": ["path": .string("/mnt/\(name)")], "storageClassName": "disks",
                "nodeAffinity": ["required": ["nodeSelectorTerms": terms]],
            ],
        ]
    }

    /// Makes a Pod with claims of its own.
    private func add(
        _ name: String, claims count: Int, _ spec: JSON = [:], to api: inout FakeAPI
    ) {
        let claims = (1...count).map { "\(name)-\($0)" }
        for claim in claims {
            api.must(
                .create(
                    .persistentVolumeClaims,
                    [
                        "metadata": ["name": .string(claim), "namespace": "default"],
                        "spec": [
                            "accessModes": ["ReadWriteOnce"], "storageClassName": "disks",
                            "resources": ["requests": ["storage": "1Gi"]],
                        ],
                        "status": ["phase": "Pending"],
                    ]))
        }
        var pod = SchedulerTests.pod(name, spec)
        pod["spec"]?["volumes"] = .array(
            claims.map { claim -> JSON in
                ["name": .string(claim), "persistentVolumeClaim": ["claimName": .string(claim)]]
            })
        api.must(.create(.pods, pod))
    }

    private func nodes(of pods: [String], _ harness: ControlHarness) -> [String] {
        pods.compactMap { name in
            let key = ObjectKey(.pods, namespace: "default", name: name)
            return harness.api[key].flatMap { Pod($0).nodeName }
        }
    }

    @Test func `Pods that wait for their volumes weigh on their nodes`() {
        var harness = cluster(machines: 3)
        let names = ["one", "two", "three"]
        harness.user { api in
            for name in names { add(name, claims: 1, to: &api) }
        }
        harness.settle()
        #expect(Set(nodes(of: names, harness)).count == 3)
    }

    @Test func `parallel replicas get their volumes on different nodes, however busy`() {
        var harness = cluster(machines: 3)
        let claim: JSON = [
            "metadata": ["name": "data"],
            "spec": [
                "accessModes": ["ReadWriteOnce"], "storageClassName": "disks",
                "resources": ["requests": ["storage": "1Gi"]],
            ],
        ]
        let set = ControlHarness.workload(
            .statefulSets, replicas: 3,
            with: [("podManagementPolicy", "Parallel"), ("volumeClaimTemplates", [claim])])
        harness.user { api in
            for number in 0..<10 {
                let spec: JSON = ["nodeName": .string("machine-\(2 + number % 2)")]
                api.must(.create(.pods, SchedulerTests.pod("busy-\(number)", spec)))
            }
        }
        harness.settle()
        harness.user { $0.must(.create(.statefulSets, set)) }
        harness.settle()
        #expect(Set(nodes(of: ["web-0", "web-1", "web-2"], harness)).count == 3)
    }

    @Test func `a Pod waits rather than take half of what another needs`() {
        var harness = cluster(machines: 1)
        harness.user { api in
            for name in ["one", "two"] { add(name, claims: 2, to: &api) }
        }
        harness.settle()
        #expect(nodes(of: ["one", "two"], harness).count == 1)
        let free = (1...3).filter { disk in
            let key = ObjectKey(.persistentVolumes, name: "disk-1-\(disk)")
            return harness.api[key]?["status"]?["phase"] == "Available"
        }
        #expect(free.count == 1)
    }

    /// `volume.kubernetes.io/selected-node` is for those who make volumes.
    @Test func `a claim that has a volume that was there names no Node`() {
        var harness = cluster(machines: 1)
        harness.user { add("one", claims: 1, to: &$0) }
        harness.settle()
        let claim = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "one-1")
        let annotations = ObjectMeta(harness.api[claim]?["metadata"] ?? [:]).annotations
        #expect(annotations["pv.kubernetes.io/bind-completed"] == "yes")
        #expect(annotations["volume.kubernetes.io/selected-node"] == nil)
    }

    @Test func `Pods that want to be together are so while their volumes are on their way`() {
        var harness = cluster(machines: 3)
        let term: JSON = [
            "topologyKey": "kubernetes.io/hostname",
            "labelSelector": ["matchLabels": ["app": "web"]],
        ]
        let rules: JSON = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
        let names = ["web-0", "web-1", "web-2"]
        harness.user { api in
            for name in names {
                add(name, claims: 1, ["affinity": ["podAffinity": rules]], to: &api)
            }
        }
        harness.settle()
        let nodes = nodes(of: names, harness)
        #expect(nodes.count == 3)
        #expect(Set(nodes).count == 1)
    }
}
