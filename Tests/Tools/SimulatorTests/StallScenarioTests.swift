import Base
import Simulator
import Testing

/// One of a daemon's two threads stalls. No Pod may run twice, which `ContainerChecker` checks with
/// each start of a container.
@Suite struct StallScenarioTests {
    private func running(seed: UInt64, workers: Int = 0) throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: seed, workers: workers))
        try #require(cluster.deployNumbered("db", replicas: 3 + workers))
        cluster.world.run(for: .seconds(2))
        try #require(cluster.world.liveContainers.allSatisfy { $0 == 1 })
        return cluster
    }

    @Test func `state loops that stall for nine seconds cause no election, verdict or fencing`()
        throws
    {
        let cluster = try running(seed: 900, workers: 1)
        let world = cluster.world
        let before = (world.disturbances, world.leader, world.liveContainerNames)
        for stalled in [[0], [1], [2], [3], [0, 1, 2, 3]] {
            for number in stalled { world.stall(.state, of: number) }
            world.run(for: .seconds(9))
            for number in stalled { world.release(.state, of: number) }
            world.run(for: .seconds(3))
        }
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect((world.disturbances, world.leader, world.liveContainerNames) == before)
    }

    @Test func `a leader dies while the others are stalled, and they keep their Pods`() throws {
        let cluster = try running(seed: 901, workers: 1)
        let world = cluster.world
        let leader = try #require(world.leader)
        let others = world.running.filter { $0 != leader }
        for number in others { world.stall(.state, of: number) }
        world.crash(leader)
        let before = world.liveContainerNames
        world.run(for: .seconds(9))
        for number in others { world.release(.state, of: number) }
        #expect(world.run(within: .seconds(15)) { cluster.isAtFullStrength })
        #expect(Set(world.liveContainerNames).isSuperset(of: before))
    }

    @Test func `a leader that hangs hands over and is restarted, and keeps its Pods`() throws {
        let cluster = try running(seed: 902)
        let world = cluster.world
        let (leader, before) = (try #require(world.leader), world.liveContainerNames)
        world.stall(.state, of: leader)
        world.run(for: .seconds(13))
        #expect(world.leader != nil && world.leader != leader)
        world.run(for: .seconds(55))
        #expect(world.coverageOfAll[.hungStateLoop] == 1)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(world.liveContainerNames == before)
    }

    @Test func `when all hang, leadership stays where it is`() throws {
        let cluster = try running(seed: 903)
        let world = cluster.world
        let leader = try #require(world.leader)
        for number in world.running where number != leader { world.stall(.state, of: number) }
        world.run(for: .seconds(2))
        world.stall(.state, of: leader)
        #expect(!world.run(within: .seconds(40)) { world.leader != leader })
    }

    /// The kubelet then takes what waited in several turns, and sends orders between them.
    @Test(arguments: [1, 3])
    func `a Pod that was replaced during a stall is not revived by the node's new lease`(
        number: Int
    ) throws {
        for seed in 910..<914 as Range<UInt64> {
            let cluster = try running(seed: seed, workers: 1)
            let world = cluster.world
            try #require(world.leader != number)
            world.stall(.state, of: number)
            world.run(for: .seconds(3))
            world.isolate(number)
            world.run(for: .seconds(5))
            #expect(world.liveContainers(on: number) == 0)
            #expect(world.run(within: .seconds(10)) { world.liveContainers.reduce(0, +) == 4 })
            world.heal(number)
            world.run(for: .seconds(5))
            #expect(!world.hasLease(on: number))
            world.slow(number, perInput: .milliseconds(2))
            world.release(.state, of: number)
            #expect(!world.run(within: .seconds(1)) { world.liveContainers(on: number) > 0 })
            world.calm()
            #expect(cluster.settle(), "\(cluster.pending)")
        }
    }

    @Test func `a leader that stalls and is deposed ends no Pod of a node that came back`() throws {
        let cluster = try running(seed: 920, workers: 1)
        let world = cluster.world
        let leader = try #require(world.leader)
        world.isolate(3)
        // It is shunned by then, and its Pod is about to be replaced.
        world.run(for: .milliseconds(5_700))
        world.stall(.state, of: leader)
        world.heal(3)
        #expect(world.run(within: .seconds(15)) { world.leader ?? leader != leader })
        world.run(for: .seconds(5))
        let before = world.liveContainerNames
        #expect(world.liveContainers(on: 3) == 1)
        world.release(.state, of: leader)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(world.liveContainerNames == before)
    }

    @Test func `a node whose liveness thread stalls is fenced like a dead one`() throws {
        let cluster = try running(seed: 930)
        let world = cluster.world
        let leader = try #require(world.leader)
        world.stall(.liveness, of: leader)
        #expect(world.run(within: .seconds(5)) { world.liveContainers(on: leader) == 0 })
        #expect(world.run(within: .seconds(10)) { world.liveContainers.reduce(0, +) == 3 })
        #expect(world.liveContainers(on: leader) == 0)
        world.release(.liveness, of: leader)
        #expect(cluster.settle(), "\(cluster.pending)")
    }
}
