import Base
import Simulator
import Testing

/// CSI volumes follow their Pods. That none is ever written from two nodes is checked with each
/// start of a container, and ends the run.
@Suite struct VolumeScenarioTests {
    enum Outage: CaseIterable {
        case crash, partition, daemonKill, pause
    }

    @Test(arguments: Outage.allCases, SimulatedCluster.volumeApplications)
    func `a volume leaves a lost node, which cleans up when it returns`(
        outage: Outage, name: String
    ) throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 700))
        let world = cluster.world
        cluster.startVolumeLoad(trouble: 0)
        // The drivers start within this time, and a Pod is pinned until a second node has one.
        world.run(for: .seconds(2))
        try #require(cluster.settle(), "\(cluster.pending)")
        let home = try #require(world.writers(of: name).first)
        let number = try #require(Int(home.suffix(1))) - 1
        switch outage {
        case .crash: world.crash(number)
        case .partition: world.isolate(number)
        case .daemonKill: world.endDaemon(number)
        case .pause: world.pause(number)
        }
        // The attacher would lose 3 s whenever it sent a request to the lost node.
        world.avoidedByClients = number
        let hasMoved = world.run(within: .seconds(15)) {
            world.writers(of: name).contains { $0 != home }
        }
        #expect(hasMoved, "\(cluster.pending)")
        if outage == .partition { #expect(world.csiMountCount(on: number) == 0) }
        world.calm()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test(arguments: SimulatedCluster.volumeApplications)
    func `a Pod runs on through a partition if its driver does not revoke access`(name: String)
        throws
    {
        let cluster = try #require(SimulatedCluster.formed(seed: 700))
        let world = cluster.world
        cluster.startVolumeLoad(trouble: 0, revokesAccess: false)
        world.run(for: .seconds(2))
        try #require(cluster.settle(), "\(cluster.pending)")
        let home = try #require(world.writers(of: name).first)
        let number = try #require(Int(home.suffix(1))) - 1
        world.isolate(number)
        world.avoidedByClients = number
        let hasChanged = world.run(within: .seconds(60)) { world.writers(of: name) != [home] }
        #expect(!hasChanged, "\(world.writers(of: name))")
        world.calm()
        #expect(cluster.settle() && world.writers(of: name) == [home], "\(cluster.pending)")
    }

    @Test(arguments: stride(from: 2, to: 32, by: 4).map(UInt64.init))
    func `volumes come to rest after a storm with a driver that fails and hangs`(seed: UInt64) {
        let task = SimulationTask(seed: 2_000 + seed, length: .storm, machines: 3)
        let report = task.run()
        #expect(report.failure == nil, "\(task.command): \(report.failure?.text ?? "")")
    }
}
