import Base
import Control
import JSON
import Objects
import Testing

/// Which StatefulSet Pods the leader declares movable, and that it replaces only those.
@Suite struct MobilityTests {
    private static let key = ObjectKey(.pods, namespace: "default", name: "web-0")
    private static let selector: JSON = ["matchLabels": ["app": "web"]]
    private static let hostname: JSON = "kubernetes.io/hostname"

    private func running(_ fields: JSON, replicas: Int64 = 1) -> ControlHarness {
        var cluster = ControlHarness.cluster()
        label("machine-1", "ssd", &cluster)
        var set = ControlHarness.workload(.statefulSets, replicas: replicas)
        for (name, value) in fields.object ?? [:] {
            set[path: ["spec", "template", "spec", name]] = value
        }
        cluster.user { $0.must(.create(.statefulSets, set)) }
        cluster.settle()
        return cluster
    }

    private func label(_ node: String, _ disk: JSON, _ cluster: inout ControlHarness) {
        let patch: JSON = ["metadata": ["labels": ["disk": disk]]]
        cluster.user { $0.must(.patch(ObjectKey(.nodes, name: node), patch)) }
        cluster.run(for: .milliseconds(200))
    }

    private func pod(_ cluster: ControlHarness) -> Pod? { cluster.api[Self.key].map(Pod.init) }

    @Test(
        arguments: [
            [
                "affinity": [
                    "podAntiAffinity": [
                        "requiredDuringSchedulingIgnoredDuringExecution": [
                            ["topologyKey": hostname, "labelSelector": selector]
                        ]
                    ]
                ]
            ],
            ["containers": [["name": "c", "ports": [["containerPort": 53, "hostPort": 53]]]]],
        ] as [JSON])
    func `Pods that exclude each other are pinned once every node has one`(_ fields: JSON) {
        #expect(running(fields, replicas: 2).pods().map(\.mobility) == [.movable, .movable])
        #expect(running(fields, replicas: 3).pods().map(\.mobility) == [.pinned, .pinned, .pinned])
    }

    @Test func `a pinned Pod stays, and after 300 s waits for its kubelet to stop it`() {
        var cluster = running(["nodeSelector": ["disk": "ssd"]])
        let uid = pod(cluster)?.uid
        #expect(pod(cluster)?.mobility == .pinned)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(298))
        #expect(pod(cluster)?.uid == uid && pod(cluster)?.isBeingDeleted == false)
        cluster.run(for: .minutes(60))
        #expect(pod(cluster)?.uid == uid && pod(cluster)?.isBeingDeleted == true)
    }

    @Test func `a label that changes during a partition moves nothing`() {
        var cluster = running(["nodeSelector": ["disk": "ssd"]])
        let uid = pod(cluster)?.uid
        cluster.fail("machine-1")
        label("machine-2", "ssd", &cluster)
        cluster.run(for: .minutes(1))
        #expect(pod(cluster)?.uid == uid && pod(cluster)?.mobility == .pinned)
        cluster.recover("machine-1")
        cluster.settle()
        #expect(pod(cluster)?.mobility == .pending)
    }

    @Test(arguments: [false, true])
    func `a newly movable Pod is replaced only if its node confirmed`(_ confirms: Bool) throws {
        var cluster = running(["nodeSelector": ["disk": "ssd"]])
        label("machine-2", "ssd", &cluster)
        let old = try #require(pod(cluster))
        #expect(old.mobility == .pending)
        let confirmation = Mobility.movable.write(on: old, at: cluster.wall.rfc3339)
        if confirms { cluster.user { $0.must(confirmation) } }
        cluster.fail("machine-1")
        cluster.run(for: .seconds(8))
        #expect(pod(cluster)?.nodeName == (confirms ? "machine-2" : "machine-1"))
        #expect(cluster.events("Fenced").count == (confirms ? 1 : 0))
    }

    @Test func `a Pod that its StatefulSet released keeps its name while it may run`() {
        var cluster = running([:])
        let old = pod(cluster)
        cluster.fail(old?.nodeName ?? "")
        cluster.user { $0.must(.patch(Self.key, ["metadata": ["labels": ["app": "other"]]])) }
        cluster.run(for: .minutes(10))
        #expect(pod(cluster)?.uid == old?.uid)
    }

    @Test func `the leader waits 30 s longer for a node that announced a restart`() {
        var cluster = running([:])
        let old = pod(cluster)
        let notice: JSON = ["metadata": ["annotations": [Node.restartAnnotation: "1"]]]
        cluster.user { $0.must(.patch(ObjectKey(.nodes, name: old?.nodeName ?? ""), notice)) }
        cluster.stopDaemon(of: old?.nodeName ?? "")
        cluster.run(for: .seconds(35))
        #expect(pod(cluster)?.uid == old?.uid)
        cluster.run(for: .seconds(2))
        #expect(pod(cluster)?.uid != old?.uid)
    }
}
