import Base
import JSON
import Objects
import Simulator
import Testing

/// The server 0 and two workers, each with a Pod of a Deployment and one of a StatefulSet.
@Suite struct OneVoterScenarioTests {
    private func running(servers: Int = 1, isFenced: Bool = false) throws -> SimulatedCluster {
        let cluster = try #require(
            SimulatedCluster.formed(seed: 940, machines: servers, workers: 3 - servers))
        try #require(cluster.deploy("web", replicas: 3), "\(cluster.pending)")
        if isFenced {
            cluster.startFencedLoad()
        } else {
            try #require(cluster.deployNumbered("db", replicas: 3), "\(cluster.pending)")
        }
        cluster.world.run(for: .seconds(20))
        try #require(cluster.world.liveContainers == [2, 2, 2])
        return cluster
    }

    private func others(_ cluster: SimulatedCluster) -> Set<String> {
        Set(cluster.world.liveContainerNames.filter { !$0.contains("-0-") })
    }

    private func mobilities(_ cluster: SimulatedCluster) -> [Mobility] {
        cluster.objects(.pods).compactMap { Pod($0).mobility }
    }

    @Test(arguments: [1, 2]) func `its power cut stops nothing elsewhere`(servers: Int) throws {
        let cluster = try running(servers: servers)
        let before = others(cluster)
        cluster.world.hit(.crash(.leader, downFor: .minutes(10)))
        cluster.world.run(for: .minutes(11))
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(before.count == 4 && others(cluster) == before)
    }

    @Test(arguments: [45, 400] as [Int64])
    func `after its cable was out, everything runs where it ran`(seconds: Int64) throws {
        let cluster = try running()
        let before = cluster.world.liveContainerNames
        cluster.world.hit(.isolate(.leader, for: .seconds(seconds)))
        cluster.world.run(for: .seconds(seconds + 8))
        #expect(cluster.objects(.nodes).map { Node($0).isReady } == [true, true, true])
        cluster.world.run(for: .seconds(60))
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(cluster.world.liveContainerNames == before)
    }

    @Test(arguments: [1, 2], [false, true])
    func `fenced Pods outlive its restart, and fail over afterwards`(servers: Int, isReboot: Bool)
        throws
    {
        let cluster = try running(servers: servers, isFenced: true)
        let before = others(cluster)
        cluster.world.leave(0, downFor: .minutes(2), isReboot: isReboot)
        cluster.world.run(for: .seconds(160))
        #expect(others(cluster).isSuperset(of: before))
        #expect(mobilities(cluster) == [.movable, .movable, .movable])
        cluster.world.isolate(2)
        cluster.world.run(for: .seconds(12))
        #expect(cluster.isAtFullStrength, "\(cluster.pending)")
    }

    @Test func `a node that misses the notice fences, and nothing runs twice`() throws {
        let cluster = try running(isFenced: true)
        cluster.world.isolate(2)
        cluster.world.leave(0, downFor: .seconds(20))
        cluster.world.run(for: .seconds(10))
        #expect(cluster.world.liveContainers(on: 2) == 1)
        cluster.world.run(for: .seconds(40))
        cluster.world.heal(2)
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a third server makes the Pods movable without a restart`() throws {
        let cluster = try running(servers: 2)
        let before = cluster.world.liveContainerNames
        #expect(mobilities(cluster) == [.pinned, .pinned, .pinned])
        try #require(cluster.world.join() != nil)
        cluster.world.run(for: .seconds(20))
        #expect(mobilities(cluster) == [.movable, .movable, .movable])
        #expect(cluster.world.liveContainerNames == before)
    }

    @Test func `without it, a worker's new daemon restarts containers`() throws {
        let cluster = try running()
        let (world, before) = (cluster.world, others(cluster))
        world.crash(0)
        for worker in [1, 2] { world.hit(.endDaemon(.machine(worker), downFor: .seconds(1))) }
        world.run(for: .seconds(6))
        #expect(others(cluster) == before)
        world.hit(.endContainer(exitCode: 1))
        world.run(for: .seconds(12))
        let after = others(cluster)
        #expect(after.count == 4 && after.subtracting(before).count == 1)
        world.run(for: .seconds(60))
        world.boot(0)
        let isReported = world.run(within: .seconds(5)) {
            cluster.objects(.pods).map(Pod.init).contains {
                $0.nodeName != "machine-1" && $0.containerStatuses.first?["restartCount"] == 1
            }
        }
        #expect(isReported)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(others(cluster) == after)
    }

    @Test func `a saved view that is outdated does not bring an old image back`() throws {
        let cluster = try running()
        let (world, before) = (cluster.world, others(cluster))
        let pod = try #require(
            cluster.objects(.pods).map(Pod.init).first { $0.nodeName == "machine-2" })
        var container = pod.containers[0].json
        container["image"] = "httpd"
        // The first change is saved at once, and the second not within five seconds.
        let path = "/api/v1/namespaces/load/pods/\(pod.name)"
        cluster.patch(path, ["metadata": ["annotations": ["a": "b"]]])
        world.run(for: .milliseconds(200))
        cluster.patch(path, ["spec": ["containers": [container]]])
        try #require(world.run(within: .seconds(4)) { !others(cluster).isSubset(of: before) })
        let updated = others(cluster)
        world.crash(0)
        world.hit(.endDaemon(.machine(1), downFor: .seconds(1)))
        world.run(for: .minutes(1))
        #expect(others(cluster) == updated)
    }
}
