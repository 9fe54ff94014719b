import Base
import Simulator
import Testing

/// A StatefulSet's Pod moves by itself and never runs twice. The second half is checked with each
/// start of a container (`ContainerChecker`) and ends the run.
@Suite struct FencingScenarioTests {
    private func running(seed: UInt64, machines: Int = 3) throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: seed, machines: machines))
        #expect(cluster.deployNumbered("db", replicas: machines))
        return cluster
    }

    /// How long until all Pods run on machines that run.
    private func recovery(_ cluster: SimulatedCluster, after fault: () -> Void) -> Span? {
        fault()
        let start = cluster.world.now
        let isBack = cluster.world.run(within: .seconds(20)) { cluster.isAtFullStrength }
        return isBack ? cluster.world.now - start : nil
    }

    @Test(arguments: [MachineSelector.member, .leader])
    func `a dead machine's Pods run elsewhere under their names`(
        _ selector: MachineSelector
    ) throws {
        for seed in 600..<605 as Range<UInt64> {
            let cluster = try running(seed: seed)
            let time = try #require(recovery(cluster) { cluster.crash(selector) })
            print("a StatefulSet recovered from a dead \(selector) in \(time.milliseconds) ms")
            #expect(time > .seconds(5) && time < .seconds(9))
            cluster.bootAll()
            #expect(cluster.settle(), "\(cluster.pending)")
        }
    }

    @Test func `a machine that is cut off has ended its Pod when another one begins`() throws {
        let cluster = try running(seed: 610)
        let number = cluster.isolate(.member)
        let isEnded = cluster.world.run(within: .seconds(5)) {
            cluster.world.liveContainers(on: number) == 0
        }
        #expect(isEnded)
        #expect(cluster.world.run(within: .seconds(10)) { cluster.isAtFullStrength })
        cluster.world.heal(number)
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `so it is when its daemon is killed, or stopped, and its containers live`() throws {
        for isKilled in [true, false] {
            let cluster = try running(seed: 611)
            let leader = cluster.world.leader
            let number = try #require(cluster.world.running.first { $0 != leader })
            isKilled ? cluster.world.endDaemon(number) : cluster.world.pause(number)
            cluster.world.run(for: .seconds(3))
            #expect(cluster.world.liveContainers(on: number) == 1)
            #expect(cluster.world.run(within: .seconds(10)) { cluster.isAtFullStrength })
            #expect(cluster.world.liveContainers(on: number) == 0)
            cluster.world.resume(number)
            cluster.world.restartDaemon(number)
            #expect(cluster.settle(), "\(cluster.pending)")
        }
    }

    @Test func `a lost leader, a new daemon and a short absence end nothing`() throws {
        let cluster = try running(seed: 612, machines: 5)
        let before = cluster.world.liveContainerNames
        let leader = try #require(cluster.world.leader)
        cluster.isolate(.leader)
        cluster.world.run(for: .seconds(2))
        cluster.world.heal(leader)
        #expect(cluster.settle(), "\(cluster.pending)")
        for number in 0..<5 {
            cluster.world.endDaemon(number)
            cluster.world.run(for: .milliseconds(500))
            cluster.world.restartDaemon(number)
            #expect(cluster.settle(), "\(cluster.pending)")
            cluster.world.run(for: .seconds(2))
        }
        #expect(cluster.world.liveContainerNames == before)
    }

    @Test func `a leader that slept ends no Pod of a machine that came back meanwhile`() throws {
        let cluster = try running(seed: 615)
        let leader = try #require(cluster.world.leader)
        let number = cluster.isolate(.member)
        // Long enough to be taken for lost, and too short for its lease to end.
        cluster.world.run(for: .seconds(2))
        cluster.world.pause(leader)
        cluster.world.heal(number)
        cluster.world.run(for: .seconds(12))
        let before = cluster.world.liveContainerNames
        cluster.world.resume(leader)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(cluster.world.liveContainerNames == before)
    }

    @Test func `without a quorum they end, and come back with it`() throws {
        let cluster = try running(seed: 613)
        cluster.world.crash(0)
        cluster.world.crash(1)
        #expect(cluster.world.liveContainers(on: 2) == 1)
        cluster.world.run(for: .seconds(6))
        #expect(cluster.world.liveContainers(on: 2) == 0)
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a machine that only the leader does not reach is replaced`() throws {
        let cluster = try running(seed: 614, machines: 4)
        let leader = try #require(cluster.world.leader)
        let number = try #require(cluster.world.running.last { $0 != leader })
        cluster.world.hit(.cutPath(.machine(leader), .machine(number), for: .seconds(60)))
        let isEnded = cluster.world.run(within: .seconds(15)) {
            cluster.world.liveContainers(on: number) == 0
        }
        #expect(isEnded)
        cluster.world.run(for: .seconds(5))
        #expect(cluster.world.liveContainers.reduce(0, +) == 4)
        cluster.world.run(for: .seconds(45))
        #expect(cluster.settle(), "\(cluster.pending)")
    }
}
