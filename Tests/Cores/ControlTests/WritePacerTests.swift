import Base
import Control
import JSON
import Objects
import Testing

/// Each wake-up stands for one commit.
@Suite struct WritePacerTests {
    private var cluster = ControlHarness.cluster(machines: 3, cpu: "100")

    private mutating func startBurst() {
        for number in 1...10 {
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
