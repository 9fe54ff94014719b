import Base
import Control
import JSON
import Objects
import Testing

/// Replicas after an outage of `machine-1` that was long enough to evict them.
@Suite struct RespreadTests {
    private var cluster = ControlHarness.cluster()
    private var counts: [Int] { cluster.spread().values.sorted() }

    private mutating func crowd(_ resource: Resource = .replicaSets, replicas: Int64 = 6) {
        cluster.must(.create(resource, ControlHarness.workload(resource, replicas: replicas)))
        cluster.settle()
        cluster.fail("machine-1")
        cluster.run(for: .seconds(40))
        cluster.recover("machine-1")
    }

    @Test mutating func `they spread after two stable minutes, one at a time`() {
        crowd()
        cluster.run(for: .seconds(100))
        cluster.fail("machine-1")
        cluster.run(for: .seconds(2))
        cluster.recover("machine-1")
        cluster.run(for: .seconds(118))
        #expect(counts == [3, 3])
        cluster.check = { cluster in
            #expect(
                cluster.pods().count(where: \.isReady) >= 6 && cluster.api.all(.pods).count <= 7)
        }
        cluster.run(for: .seconds(2))
        cluster.lead()
        cluster.run(for: .seconds(5))
        #expect(counts == [2, 2, 2])
        cluster.run(for: .minutes(30))
        #expect(cluster.api.createdPods == 10)
    }

    @Test(arguments: [(Resource.replicaSets, 1), (.statefulSets, 6)])
    mutating func `a single replica and fenced Pods stay`(owner: Resource, replicas: Int) {
        crowd(owner, replicas: Int64(replicas))
        cluster.run(for: .minutes(10))
        #expect(cluster.spread()["machine-1"] == nil && counts.reduce(0, +) == replicas)
    }

    @Test(arguments: [true, false])
    mutating func `a PodDisruptionBudget or the setting holds them back`(isBudget: Bool) {
        let budget = ObjectKey(.podDisruptionBudgets, namespace: "default", name: "web")
        let key = isBudget ? budget : ClusterSettings.key
        var object: JSON =
            isBudget
            ? ["spec": ["maxUnavailable": 0, "selector": [:]]]
            : ["data": ["control.respread": "false"]]
        object["metadata"] = ["name": .string(key.name), "namespace": .string(key.namespace)]
        cluster.must(.create(key.resource, object))
        crowd()
        cluster.run(for: .minutes(10))
        #expect(counts == [3, 3])
        cluster.must(.delete(key))
        cluster.run(for: .seconds(40))
        #expect(counts == [2, 2, 2])
    }

    @Test mutating func `a node that cannot start them costs no replica, and is given up`() {
        crowd()
        cluster.run(for: .seconds(5))
        cluster.silenceKubelet(of: "machine-1")
        let before = cluster.pods().map(\.name)
        cluster.run(for: .minutes(60))
        #expect(cluster.pods().map(\.name) == before && !cluster.events("RespreadFailed").isEmpty)
    }
}
