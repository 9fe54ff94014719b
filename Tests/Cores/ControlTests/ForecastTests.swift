import Base
import Control
import JSON
import Objects
import Testing

@Suite struct ForecastTests {
    private var cluster = ControlHarness.cluster(cpu: "1")

    private func rows(losing node: String) -> [JSON] {
        FailoverForecast(
            cluster.api.objects.map { ($0.key, StoredObject($0.value)) }, alive: cluster.alive,
            voters: (1...3).map { "machine-\($0)" }, configuration: ControlHarness.configuration()
        ).loss(of: node)["workloads"]?.array ?? []
    }

    @Test mutating func `successors use up the room of those that follow`() {
        cluster.must(.create(.deployments, ControlHarness.deployment(replicas: 9, cpu: "250m")))
        cluster.settle()
        let rows = rows(losing: "machine-1")
        #expect(rows.map { $0["to"]?.string } == ["machine-2", "machine-3", nil])
        #expect(rows.map { $0["cause"]?.string } == ["image", "image", "capacity"])
        cluster.fail("machine-1")
        cluster.run(for: .seconds(2))
        #expect(cluster.spread() == ["machine-2": 4, "machine-3": 4])
    }

    @Test mutating func `without a quorum, fenced Pods stop on the other nodes`() {
        cluster.fail("machine-3")
        cluster.must(.create(.statefulSets, ControlHarness.workload(.statefulSets, replicas: 2)))
        cluster.settle()
        let rows = rows(losing: "machine-1")
        #expect(rows.map { $0["outcome"]?.string } == ["waits", "stops"])
        #expect(rows.allSatisfy { $0["cause"] == "quorum" })
    }
}
