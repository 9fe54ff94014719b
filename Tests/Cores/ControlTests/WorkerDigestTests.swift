import Base
import Control
import JSON
import Objects
import Testing

/// What other nodes make of the digest that a node reports for its Pod.
@Suite struct WorkerDigestTests {
    private static let id = "docker.io/library/app@sha256:1"
    private static let spec: JSON = [
        "containers": [["name": "c", "image": "app:1", "imagePullPolicy": "Always"]]
    ]

    private static func status(_ id: String) -> JSON {
        ["containerStatuses": [["name": "c", "imageID": .string(id)]]]
    }

    @Test(arguments: [true, false])
    func `only a server's is pulled ahead, and trusted by a successor`(isWorker: Bool) throws {
        var cluster = ControlHarness.cluster()
        var workload = ControlHarness.deployment(replicas: 1)
        workload[path: ["spec", "template", "spec", "containers"]] = Self.spec["containers"]
        cluster.must(.create(.deployments, workload))
        cluster.settle()
        let pod = try #require(cluster.pods().first)
        let home = ObjectKey(.nodes, name: try #require(pod.nodeName))
        let images: JSON = ["images": [["names": [.string(Self.id)]]]]
        cluster.must(.patch(home, ["status": images], subresource: "status"))
        cluster.must(.patch(pod.key, ["status": Self.status(Self.id)], subresource: "status"))
        if isWorker {
            cluster.must(.patch(home, ["metadata": ["labels": [Node.workerLabel: "true"]]]))
        }
        let names = (1...3).map { "machine-\($0)" }
        let space: JSON = ["annotations": [Node.warmImageSpaceAnnotation: "1000000"]]
        for name in names {
            cluster.must(.patch(ObjectKey(.nodes, name: name), ["metadata": space]))
        }
        cluster.run(for: .seconds(5))
        let warm = names.compactMap { cluster.api[WarmImageList.key(ofNode: $0)] }
            .flatMap { WarmImageList($0).images.values.joined() }
        #expect(warm.map(\.reference) == [isWorker ? "docker.io/library/app:1" : Self.id])
        #expect(warm.map(\.reportedID) == [isWorker ? Self.id : nil])
        cluster.fail(home.name)
        cluster.run(for: .seconds(5))
        let origin = try #require(cluster.pods().compactMap(\.origin).first)
        #expect(origin.digests == ["app:1": "sha256:1"] && origin.isTrusted == !isWorker)
    }

    @Test func `a worker that takes over a server's Node loses its role`() {
        var cluster = ControlHarness.cluster()
        let node = ObjectKey(.nodes, name: "machine-2")
        cluster.must(.patch(node, ["metadata": ["labels": [Node.controlPlaneLabel: "true"]]]))
        cluster.must(.patch(node, ["metadata": ["labels": [Node.workerLabel: "true"]]]))
        cluster.settle()
        let roles = Node(cluster.api[node] ?? [:]).metadata.labels.keys
        #expect(roles.filter { $0.hasPrefix("node-role") } == ["node-role.kubernetes.io/worker"])
    }

    @Test func `a worker's gains no trust from a successor that has not run`() {
        let first = Pod(["spec": Self.spec, "status": Self.status(Self.id)])
        var second = Pod(["spec": Self.spec]).with(origin: PodOrigin(after: first))
        #expect(!PodOrigin(after: second, isOnWorker: false).isTrusted)
        second.json["status"] = Self.status(Self.id)
        #expect(PodOrigin(after: second, isOnWorker: false).isTrusted)
    }

    @Test(arguments: [(63, 1), (300_000, 0)])
    func `one that is too long is not passed on`(digits: Int, count: Int) {
        let status = Self.status(Self.id + String(repeating: "0", count: digits))
        #expect(
            PodOrigin(after: Pod(["spec": Self.spec, "status": status])).digests.count == count)
    }
}
