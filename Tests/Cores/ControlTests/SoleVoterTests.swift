import Base
import Control
import JSON
import Objects
import Testing

/// Only `machine-1` votes, and each node has one Pod.
@Suite struct SoleVoterTests {
    private func running(_ resource: Resource, nodes: Int = 3) -> ControlHarness {
        var cluster = ControlHarness.cluster(machines: nodes)
        cluster.feed(.soleVoter(SoleVoter(name: "machine-1", isStopping: false)))
        let workload =
            resource == .deployments
            ? ControlHarness.deployment(replicas: Int64(nodes))
            : ControlHarness.workload(resource, replicas: Int64(nodes))
        cluster.must(.create(resource, workload))
        cluster.settle()
        return cluster
    }

    private func nodes(_ cluster: ControlHarness) -> Set<String> {
        Set(cluster.pods().compactMap(\.nodeName))
    }

    @Test func `a StatefulSet Pod waits for its node, and says why`() {
        var cluster = running(.statefulSets)
        cluster.fail("machine-2")
        cluster.run(for: .seconds(60))
        #expect(nodes(cluster).contains("machine-2"))
        #expect(cluster.events("FailoverWaiting").contains { $0.contains("run three servers") })
    }

    @Test func `the setting makes Pods movable, but not during a restart`() {
        var cluster = running(.statefulSets)
        let settings: JSON = [
            "metadata": ["namespace": "kube-system", "name": "podmesh-settings"],
            "data": ["control.fenceWithOneVoter": "true"],
        ]
        cluster.must(.create(.configMaps, settings))
        cluster.settle()
        #expect(cluster.pods().map(\.mobility) == [.pending, .pending, .pending])
        cluster.feed(.soleVoter(SoleVoter(name: "machine-1", isStopping: true)))
        cluster.settle()
        #expect(cluster.pods().filter { $0.mobility != .pinned }.map(\.nodeName) == ["machine-1"])
    }

    @Test(arguments: [(3, 1, 30), (2, 1, 300), (5, 2, 30)])
    func `originals stay for 300 s if the only worker fails`(size: Int, lost: Int, seconds: Int) {
        var cluster = running(.deployments, nodes: size)
        for number in 0..<lost { cluster.fail("machine-\(number + 2)") }
        cluster.run(for: .seconds(Int64(seconds - 2)))
        #expect(cluster.pods().count == size + lost)
        cluster.run(for: .seconds(4))
        #expect(nodes(cluster).count == size - lost)
    }

    @Test func `nodes that fail one after the other are believed`() {
        var cluster = running(.deployments, nodes: 5)
        for number in 2...4 {
            cluster.fail("machine-\(number)")
            cluster.run(for: .seconds(40))
        }
        #expect(nodes(cluster) == ["machine-1", "machine-5"])
    }

    @Test func `three of four nodes lose no Pod, until 30 s after most are back`() {
        var cluster = running(.deployments, nodes: 4)
        for number in 2...4 { cluster.fail("machine-\(number)") }
        cluster.run(for: .minutes(20))
        for number in 2...3 { cluster.recover("machine-\(number)") }
        cluster.run(for: .seconds(28))
        #expect(nodes(cluster).count == 4)
        cluster.run(for: .seconds(4))
        #expect(nodes(cluster).count == 3)
    }
}
