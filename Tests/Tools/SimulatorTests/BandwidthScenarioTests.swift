import Base
import JSON
import Objects
import Simulator
import Testing

/// Probes, heartbeats and leases do not wait behind bulk data.
@Suite struct BandwidthScenarioTests {
    private static let megabyte = 1_000_000

    /// Three nodes with a fenced Pod each.
    private func running(snapshotAfterEntries: Int? = nil) throws -> SimulatedCluster {
        var plan = FaultPlan()
        plan.log.snapshotAfterEntries = snapshotAfterEntries
        plan.log.entriesKeptBehindSnapshot = snapshotAfterEntries
        let cluster = SimulatedCluster(World(seed: 7, machines: 3, plan: plan, isTraceKept: false))
        try #require(cluster.form() && cluster.deployNumbered("db", replicas: 3))
        return cluster
    }

    /// Too large to be compressed.
    private func store(megabytes: Int, in cluster: SimulatedCluster) -> Bool {
        let value = String(repeating: "x", count: Self.megabyte)
        return cluster.create(
            (0..<megabytes).map {
                (
                    .configMaps,
                    ["metadata": ["name": .string("c\($0)")], "data": ["x": .string(value)]]
                )
            })
    }

    @Test(arguments: [nil, 5], [2, 10])
    func `a node joins over a slow link, from the log or a snapshot, and disturbs nothing`(
        snapshotAfterEntries: Int?, megabits: Int
    ) throws {
        let cluster = try running(snapshotAfterEntries: snapshotAfterEntries)
        let world = cluster.world
        try #require(store(megabytes: 6, in: cluster) && cluster.settle())
        // The snapshot that these writes cause holds all of that.
        for number in 0..<5 {
            let small: JSON = ["metadata": ["name": .string("small-\(number)")]]
            try #require(cluster.create([(.configMaps, small)]))
        }
        world.limitBandwidth(bitsPerSecond: megabits * 1_000_000)
        let (before, start) = (world.disturbances, world.now)
        let newcomer = try #require(world.join())
        #expect(cluster.settle(within: .minutes(2)), "\(cluster.pending)")
        #expect(world.disturbances == before)
        let bytes = world.traffic[newcomer].bytesReceived
        #expect((6 * Self.megabyte..<9 * Self.megabyte).contains(bytes), "each byte is sent once")
        #expect((world.now - start).seconds > Double(bytes * 8) / Double(megabits * 1_000_000))
    }

    @Test func `writes that fill the links for seconds disturb nothing`() throws {
        let cluster = try running()
        let world = cluster.world
        world.limitBandwidth(bitsPerSecond: 10_000_000)
        let before = world.disturbances
        #expect(store(megabytes: 4, in: cluster))
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(world.disturbances == before)
        let received = world.traffic.map(\.bytesReceived)
        #expect(
            received.allSatisfy { $0 < 6 * Self.megabyte }, "each byte is sent once: \(received)")
    }

    @Test func `a replaced Pod costs each node less than 12 KB`() throws {
        let trial = try ScaleTrial(seed: 1, nodes: 10, deployments: 40, cpuTime: { .zero })
        let repair = try trial.kill(leader: false)
        #expect(repair.lostPods == 40)
        #expect(repair.load.bytesToEachNode / repair.lostPods < 12_000)
    }
}
