import Base
import Control
import JSON
import Objects
import Testing

/// Failover where machine-1 is amd64, and the image of its Pod has no variant for arm64.
@Suite struct PlatformTests {
    private var cluster = ControlHarness.cluster(cpu: "1")
    private static let image = "docker.io/library/app:1"

    private mutating func start(_ resource: Resource, others: [String], lacking: String = "arm64") {
        let nodes = ["machine-1", "machine-2", "machine-3"].map { ObjectKey(.nodes, name: $0) }
        for (node, architecture) in zip(nodes, ["amd64"] + others) {
            let images: JSON = node == nodes[0] ? [["names": [.string(Self.image)]]] : []
            let status: JSON = [
                "nodeInfo": ["architecture": .string(architecture)], "images": images,
            ]
            cluster.must(.patch(node, ["status": status], subresource: "status"))
            cluster.must(.patch(node, ["spec": ["unschedulable": .bool(node != nodes[0])]]))
            annotate(node, Node.warmImageSpaceAnnotation, "1000000")
        }
        var workload =
            resource == .deployments
            ? ControlHarness.deployment(replicas: 1)
            : ControlHarness.workload(resource, replicas: 1)
        workload[path: ["spec", "template", "spec", "containers"]] = [
            ["name": "c", "image": "app:1", "resources": ["requests": ["cpu": "600m"]]]
        ]
        cluster.must(.create(resource, workload))
        cluster.settle()
        for node in nodes { cluster.must(.patch(node, ["spec": ["unschedulable": false]])) }
        cluster.settle()
        // As its kubelet would confirm.
        for pod in cluster.pods() where pod.mobility == .pending {
            cluster.must(Mobility.movable.write(on: pod, at: cluster.wall.rfc3339))
        }
        annotate(
            nodes[0], Node.unsupportedImagesAnnotation,
            Node.annotation(unsupportedImages: [lacking: [Self.image]]))
        cluster.settle()
    }

    private mutating func annotate(_ node: ObjectKey, _ name: String, _ value: JSON) {
        cluster.must(.patch(node, ["metadata": ["annotations": [name: value]]]))
    }

    private var standbys: [String] {
        ["machine-2", "machine-3"].filter {
            cluster.api[WarmImageList.key(ofNode: $0)].map(WarmImageList.init)?.images.isEmpty
                == false
        }
    }

    private var forecast: JSON? {
        FailoverForecast(
            cluster.api.objects.map { ($0.key, StoredObject($0.value)) }, alive: cluster.alive,
            voters: (1...3).map { "machine-\($0)" }, configuration: ControlHarness.configuration()
        ).loss(of: "machine-1")["workloads"]?.array?.first
    }

    @Test mutating func `a worker is no standby for an image that needs a pull Secret`() {
        start(.deployments, others: ["amd64", "amd64"])
        let labels: JSON = ["metadata": ["labels": [Node.workerLabel: "true"]]]
        cluster.must(.patch(ObjectKey(.nodes, name: "machine-2"), labels))
        cluster.run(for: .seconds(10))
        #expect(standbys == ["machine-2"])
        for pod in cluster.pods() {
            cluster.must(.patch(pod.key, ["spec": ["imagePullSecrets": [["name": "registry"]]]]))
        }
        cluster.run(for: .seconds(120))
        #expect(standbys == ["machine-3"])
    }

    @Test mutating func `a pushed image is kept warm by its digest, and on no idle worker`() {
        start(.deployments, others: ["amd64", "amd64"])
        let labels: JSON = ["metadata": ["labels": [Node.workerLabel: "true"]]]
        cluster.must(.patch(ObjectKey(.nodes, name: "machine-2"), labels))
        var record = PushedImage(
            "app:1", in: ObjectMeta(["name": "default"]), digest: "sha256:1", bytes: 9, pushedTo: ""
        )
        record.json["metadata"]?["ownerReferences"] = nil
        cluster.must(.create(.configMaps, record.json))
        cluster.run(for: .seconds(120))
        let list = WarmImageList(cluster.api[WarmImageList.key(ofNode: "machine-3")] ?? [:])
        #expect(standbys == ["machine-3"])
        #expect(list.images.values.joined().map(\.reference) == [record.reference])
    }

    @Test(arguments: [Resource.deployments, .statefulSets])
    mutating func `the standby and the successor are on a node that can run it`(kind: Resource) {
        start(kind, others: ["arm64", "amd64"])
        #expect(standbys == ["machine-3"])
        #expect(forecast?["to"] == "machine-3")
        cluster.fail("machine-1")
        cluster.run(for: .seconds(40))
        #expect(cluster.spread() == ["machine-3": 1])
    }

    @Test(arguments: [Resource.deployments, .statefulSets])
    mutating func `without such a node the Pod waits, and the forecast says why`(kind: Resource) {
        start(kind, others: ["arm64", "arm64"])
        #expect(standbys.isEmpty)
        #expect(forecast?["class"] == "wait")
        #expect(forecast?["reason"]?.string?.contains("architecture") == true)
        let before = cluster.pods().map(\.uid)
        cluster.fail("machine-1")
        cluster.run(for: .seconds(60))
        #expect(cluster.pods().map(\.uid) == before)
    }

    @Test mutating func `a successor waits for room rather than take another architecture`() {
        start(.deployments, others: ["arm64", "amd64"])
        var filler = ControlHarness.deployment("filler", replicas: 1, cpu: "600m")
        filler[path: ["spec", "template", "spec", "nodeName"]] = "machine-3"
        cluster.must(.create(.deployments, filler))
        cluster.settle()
        cluster.fail("machine-1")
        cluster.run(for: .seconds(10))
        #expect(cluster.pods().compactMap(\.nodeName) == ["machine-1"])
        #expect(cluster.events("FailedScheduling").contains { $0.contains("an architecture") })
    }

    @Test mutating func `a mislabelled image moves to the architecture on which it runs`() {
        start(.deployments, others: ["amd64", "amd64"], lacking: "amd64")
        cluster.fail("machine-1")
        cluster.run(for: .seconds(40))
        #expect(cluster.spread() == ["machine-2": 1])
    }
}
