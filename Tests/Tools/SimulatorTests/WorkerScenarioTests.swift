import Base
import JSON
import Objects
import Simulator
import Testing

/// Three servers and the workers 3 and 4. `SecretChecker` and `ContainerChecker` watch each run.
@Suite struct WorkerScenarioTests {
    private let worker = 3

    private func isOfWorker(_ container: String) -> Bool { container.contains("-\(worker)-") }

    /// Each node has two Pods of a Deployment, and one of a StatefulSet.
    private func running(seed: UInt64) throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: seed, workers: 2))
        try #require(cluster.deploy("web", replicas: 10), "\(cluster.pending)")
        try #require(cluster.deployNumbered("db", replicas: 5), "\(cluster.pending)")
        try #require(cluster.settle(), "\(cluster.pending)")
        try #require(cluster.world.liveContainers == [3, 3, 3, 3, 3])
        return cluster
    }

    @Test func `a worker's replicas run elsewhere at most 0.3 s later than a server's`() throws {
        func median(workers: Int) throws -> Span {
            let times: [Span] = try (0..<9 as Range<UInt64>).map { run in
                let cluster = try #require(
                    SimulatedCluster.formed(
                        seed: 900 + run, machines: 5 - workers, workers: workers))
                try #require(cluster.deploy("web", replicas: 10), "\(cluster.pending)")
                cluster.world.run(for: .milliseconds(Int64(300 + run * 37)))
                return try #require(cluster.recoveryTime { cluster.world.crash(4) })
            }
            return times.sorted()[4]
        }
        let (server, worker) = (try median(workers: 0), try median(workers: 2))
        print(
            "recovery: \(server.milliseconds) ms for a server, \(worker.milliseconds) for a worker")
        #expect(worker <= server + .milliseconds(300))
    }

    @Test func `a worker that is cut off has ended its StatefulSet Pod before that moves`() throws {
        let cluster = try running(seed: 910)
        cluster.world.isolate(worker)
        cluster.world.run(for: .seconds(5))
        #expect(cluster.world.liveContainers(on: worker) == 2)
        #expect(cluster.world.run(within: .seconds(10)) { cluster.isAtFullStrength })
        cluster.world.heal(worker)
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test(arguments: 911..<917 as Range<UInt64>)
    func `the loss of its server, or of the leader, harms none of its Pods`(seed: UInt64) throws {
        let cluster = try running(seed: seed)
        let world = cluster.world
        func own() -> Set<String> { Set(world.liveContainerNames.filter(isOfWorker)) }
        let before = own()
        try #require(before.count == 3)
        let lost = try #require(seed % 2 == 0 ? world.feedServer(of: worker) : world.leader)
        world.crash(lost)
        world.run(for: .seconds(20))
        #expect(own().isSuperset(of: before))
        #expect(![nil, lost].contains(world.feedServer(of: worker)))
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `workers spread over the servers, and go back to one that has returned`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 918, workers: 12))
        let world = cluster.world
        func servers() -> [Int?] { (3..<15).map(world.feedServer) }
        world.run(for: .minutes(2))
        let before = servers()
        #expect(Set(before) == [0, 1, 2])
        world.crash(1)
        world.run(for: .seconds(5))
        #expect(Set(servers()) == [0, 2])
        world.boot(1)
        #expect(world.run(within: .minutes(5)) { servers() == before })
    }

    @Test(arguments: [[1], [1, 2]])
    func `workers leave a dead server at the verdict, also without a quorum`(dead: [Int]) throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 918, workers: 12))
        let world = cluster.world
        func isFeeding() -> Bool { (3..<15).contains { world.feedServer(of: $0) == 1 } }
        world.run(for: .minutes(2))
        try #require(isFeeding())
        for number in dead { world.crash(number) }
        try #require(world.run(within: .seconds(3)) { !world.isLive(1, for: 0) })
        world.run(for: .milliseconds(20))
        #expect(!isFeeding() && !(3..<15).contains { world.isLive(1, for: $0) })
    }

    @Test func `a restart of its daemon ends nothing`() throws {
        let cluster = try running(seed: 920)
        let before = cluster.world.liveContainerNames
        cluster.world.endDaemon(worker)
        cluster.world.run(for: .milliseconds(500))
        cluster.world.restartDaemon(worker)
        cluster.world.run(for: .seconds(10))
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(cluster.world.liveContainerNames == before)
    }

    @Test func `lies harm no other node's Pods`() throws {
        let cluster = try running(seed: 921)
        cluster.startSecretLoad()
        try #require(cluster.settle(), "\(cluster.pending)")
        let before = cluster.world.liveContainerNames.filter { !isOfWorker($0) }
        cluster.world.lie(worker, for: .seconds(20))
        cluster.world.run(for: .seconds(5))
        // Its kubelet gets something to write.
        try #require(
            cluster.deploy("more", replicas: 10, within: .seconds(60)), "\(cluster.pending)")
        cluster.world.run(for: .seconds(15))
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(Set(cluster.world.liveContainerNames).isSuperset(of: before))
        #expect(!cluster.world.keys(on: worker).contains { $0.contains("settled-secret") })
    }

    @Test func `workers take part in a CA rotation, and can be removed`() throws {
        let cluster = try running(seed: 922)
        let world = cluster.world
        world.askForRotation()
        #expect(world.run(within: .seconds(60)) { world.isRotated }, "\(cluster.pending)")
        world.askForRemoval(of: worker)
        #expect(world.run(within: .seconds(20)) { world.isRemoved(worker) })
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `only servers back the kubernetes Service`() throws {
        let cluster = try running(seed: 923)
        let slices = cluster.objects(.endpointSlices).filter {
            $0["metadata"]?["name"] == "kubernetes"
        }
        #expect(slices.map { $0["endpoints"]?.array?.count } == [3])
    }

    @Test(arguments: [0, 3])
    func `after a power cut, a lone node starts its Pods, but no fenced ones`(number: Int) throws {
        let cluster = try running(seed: 930)
        let world = cluster.world
        world.run(for: .seconds(10))
        cluster.powerCutOfAll()
        world.boot(number)
        world.run(for: .seconds(29))
        #expect(world.liveContainers(on: number) == 0)
        world.run(for: .seconds(6))
        let recalled = world.liveContainerNames
        #expect(recalled.count == 2, "\(recalled)")
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(Set(world.liveContainerNames).isSuperset(of: recalled))
    }

    @Test(arguments: [2, 3])
    func `a recalled Pod that was deleted meanwhile ends when the node is back`(number: Int) throws
    {
        let cluster = try running(seed: 931)
        let world = cluster.world
        world.run(for: .seconds(10))
        world.crash(number)
        cluster.patch("/apis/apps/v1/namespaces/load/deployments/web", ["spec": ["replicas": 0]])
        world.isolate(number)
        world.boot(number)
        world.run(for: .seconds(40))
        #expect(world.liveContainers(on: number) == 2)
        world.heal(number)
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(world.liveContainerNames.count == 5)
    }
}
