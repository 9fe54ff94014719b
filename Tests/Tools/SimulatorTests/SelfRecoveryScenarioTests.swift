import Base
import Simulator
import Testing

/// No operator takes a step here. The world fails if a StatefulSet Pod ever runs twice.
@Suite struct SelfRecoveryScenarioTests {
    private static let long = Span.seconds(20)

    private func running(machines: Int = 3) throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: 700, machines: machines))
        #expect(cluster.deployNumbered("db", replicas: machines))
        return cluster
    }

    private func expectNoRestart(in cluster: SimulatedCluster, after faults: [Fault]) {
        let before = cluster.world.liveContainerNames
        faults.forEach(cluster.world.hit)
        cluster.startLoad()
        cluster.world.run(for: Self.long + .seconds(5))
        #expect(Set(before).isSubset(of: cluster.world.liveContainerNames))
        cluster.endLoad()
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test(
        arguments: [
            [.stallDisk(.leader, for: long)], [.stallAllDisks(for: long)],
            [.fillDisk(.leader, for: long)], (0..<4).map { .fillDisk(.machine($0), for: long) },
            [.wrongClock(.leader, by: .seconds(800 * 86_400), for: long)],
        ] as [[Fault]])
    func `nodes that hear each other keep their Pods`(_ faults: [Fault]) throws {
        expectNoRestart(in: try running(machines: 4), after: faults)
    }

    @Test func `a leader whose disk stalls beside a dead voter keeps the leases`() throws {
        let cluster = try running()
        cluster.crash(.member)
        cluster.world.run(for: .seconds(10))
        expectNoRestart(in: cluster, after: [.stallDisk(.leader, for: Self.long)])
    }

    @Test(arguments: 0..<12 as Range<Int64>)
    func `a node that is cut off while all disks are stalled is fenced`(_ delay: Int64) throws {
        let cluster = try running()
        let before = Set(cluster.world.liveContainerNames)
        cluster.world.hit(.stallAllDisks(for: .seconds(6)))
        cluster.startLoad()
        cluster.world.run(for: .milliseconds(600 * delay))
        cluster.world.hit(.isolate(.any, for: Self.long))
        cluster.world.run(for: Self.long)
        #expect(!before.isSubset(of: cluster.world.liveContainerNames))
        cluster.endLoad()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test(arguments: [.longPowerOff(days: 370), .failGuard(.member, for: long)] as [Fault])
    func `stopped Pods return when the cause is gone`(_ fault: Fault) throws {
        let cluster = try running()
        let before = cluster.world.liveContainerNames
        cluster.world.hit(fault)
        cluster.world.run(for: Self.long + .seconds(10))
        #expect(cluster.isAtFullStrength && cluster.world.liveContainerNames != before)
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `no fenced Pod starts that the guard does not know`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 701))
        for node in 0..<3 { cluster.world.hit(.failGuard(.machine(node), for: .minutes(60))) }
        #expect(!cluster.deployNumbered("db", replicas: 1))
        #expect(cluster.world.liveContainerNames == [])
    }
}
