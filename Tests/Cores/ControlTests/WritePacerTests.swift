import Base
import Control
import JSON
import Objects
import Testing

/// Each wake-up stands for one commit.
@Suite struct WritePacerTests {
    private var cluster = ControlHarness.cluster(machines: 3, cpu: "100")

    private mutating func startBurst(sets: Int = 10) {
        for number in 1...sets {
            let set = ControlHarness.workload(.replicaSets, "many-\(number)", replicas: 100)
            cluster.user { $0.must(.create(.replicaSets, set)) }
        }
    }

    @Test mutating func `a burst does not starve other controllers`() {
        startBurst()
        let before = cluster.writes.count
        cluster.user { $0.must(.create(.namespaces, ["metadata": ["name": "shop"]])) }
        for _ in 0..<8 { cluster.feed(.wake) }
        #expect(cluster.core.hasUnsentWrites)
        #expect(
            cluster.writes[before...].contains {
                if case .create(.serviceAccounts, _) = $0 { true } else { false }
            })
    }

    @Test mutating func `a replacement does not wait for other workloads' bursts`() throws {
        let set = ControlHarness.workload(.replicaSets, "web", replicas: 1)
        cluster.user { $0.must(.create(.replicaSets, set)) }
        cluster.settle()
        let node = try #require(cluster.api.all(.pods).first.flatMap { Pod($0).nodeName })
        startBurst(sets: 40)
        let before = cluster.writes.count
        cluster.fail(node)
        for _ in 0..<10 { cluster.feed(.wake) }
        let isReplaced = cluster.writes[before...].contains {
            guard case .create(.pods, let pod) = $0 else { return false }
            return pod["metadata"]?["labels"]?["app"] == "web"
        }
        #expect(isReplaced)
    }

    @Test mutating func `a binding does not wait for the scheduler's reports`() {
        func add(_ name: String, selector: JSON) {
            let spec: JSON = [
                "nodeSelector": selector, "containers": [["name": "a", "image": "a"]],
            ]
            let metadata: JSON = ["name": .string(name), "namespace": "default"]
            cluster.user { $0.must(.create(.pods, ["metadata": metadata, "spec": spec])) }
        }
        for number in 1...200 { add("pending-\(number)", selector: ["no": "such"]) }
        let before = cluster.writes.count
        add("fits", selector: [:])
        for _ in 0..<2 { cluster.feed(.wake) }
        #expect(cluster.core.hasUnsentWrites)
        #expect(
            cluster.writes[before...].contains {
                if case .bind = $0 { true } else { false }
            })
    }

    @Test(arguments: [false, true])
    mutating func `every burst gets its turn`(isDeposed: Bool) {
        startBurst(sets: 3)
        if isDeposed {
            cluster.feed(.stopped)
            cluster.lead()
        }
        cluster.settle()
        #expect((1...3).map { cluster.pods("many-\($0)").count } == [100, 100, 100])
    }

    @Test mutating func `no write of a false verdict is sent after the node is back`() {
        var set = ControlHarness.workload(.replicaSets, "web", replicas: 60)
        set[path: ["spec", "template", "spec", "nodeName"]] = "machine-2"
        cluster.user { $0.must(.create(.replicaSets, set)) }
        cluster.settle()
        let pods = Set(cluster.api.all(.pods).map { Pod($0).key })
        let before = cluster.writes.count
        func patchCount() -> Int {
            cluster.writes[before...].count {
                if case .patch(let key, _, _) = $0 { pods.contains(key) } else { false }
            }
        }
        cluster.feed(.wake)
        cluster.fail("machine-2")
        #expect(patchCount() == 60)
        cluster.recover("machine-2")
        for _ in 0..<8 { cluster.feed(.wake) }
        #expect(patchCount() == 60)
    }

    @Test mutating func `a write that timed out in the queue is not sent`() {
        let set = ControlHarness.workload(.replicaSets, "many", replicas: 100)
        cluster.user { $0.must(.create(.replicaSets, set)) }
        #expect(cluster.core.hasUnsentWrites)
        var out = Outbox<ControlEffect>()
        cluster.core.step(.wake, at: cluster.now + .seconds(61), into: &out)
        #expect(
            !out.take().contains {
                if case .write(_, .create(.pods, _), _) = $0 { true } else { false }
            })
    }
}
