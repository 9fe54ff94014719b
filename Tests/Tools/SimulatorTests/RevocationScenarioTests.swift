import Base
import Simulator
import Testing

/// A removed node keeps running. The world fails when a node that knows of the removal accepts a
/// message from it.
@Suite struct RevocationScenarioTests {
    @Test func `a removed leader is not heard on open links, on new ones or after restarts`()
        throws
    {
        var plan = FaultPlan()
        // Restarted nodes then find the removal in their snapshots.
        plan.log.snapshotAfterEntries = 4
        let cluster = SimulatedCluster(World(seed: 61, machines: 4, plan: plan))
        let world: World = cluster.world
        try #require(cluster.form())
        let removed: Int = try #require(world.leader)
        // A node that hears of its own removal stops.
        world.isolate(removed, isDeafOnly: true)
        world.askForRemoval(of: removed, staysOn: true)
        #expect(world.run(within: .seconds(20)) { world.isRemoved(removed) })
        world.run(for: .seconds(5))
        for number in world.running {
            world.endDaemon(number)
            world.restartDaemon(number)
            world.run(for: .seconds(2))
        }
        #expect(world.running.contains(removed))
        world.crash(removed)
        #expect(cluster.settle(), "\(cluster.pending)")
    }
}
