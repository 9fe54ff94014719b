import Base
import JSON
import Objects
import Simulator
import Testing

/// What a node keeps when it is cut off, frozen or restarted. `OutageChecker` and
/// `ContainerChecker` watch each run.
@Suite struct OutageScenarioTests {
    private static let third = 2

    private static func podSpec(_ fields: JSON) -> JSON {
        var spec: JSON = [
            "nodeSelector": ["kubernetes.io/hostname": "machine-3"],
            "containers": [["name": "main", "image": "busybox", "command": ["sleep"]]],
        ]
        for (name, value) in fields.object ?? [:] { spec[name] = value }
        return spec
    }

    private static func workload(
        _ resource: Resource, _ name: JSON, _ fields: JSON = [:], pod: JSON = [:]
    ) -> (Resource, JSON) {
        var spec = fields
        spec["template"] = ["metadata": ["labels": ["app": name]], "spec": podSpec(pod)]
        if resource != .jobs { spec["selector"] = ["matchLabels": ["app": name]] }
        return (resource, ["metadata": ["name": name], "spec": spec])
    }

    /// Only its local volume ties each Pod to a node.
    private static func database(replicas: JSON) -> (Resource, JSON) {
        let claim: JSON = [
            "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Mi"]],
        ]
        let fields: JSON = [
            "replicas": replicas,
            "volumeClaimTemplates": [["metadata": ["name": "data"], "spec": claim]],
        ]
        return workload(.statefulSets, "db", fields, pod: ["nodeSelector": [:]])
    }

    /// A Deployment and a database with a Pod on each machine, and on the third a bare Pod, a Job
    /// and a Deployment that can run nowhere else.
    private func running(seed: UInt64) throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: seed))
        try #require(cluster.deploy("web", replicas: 6))
        try #require(
            cluster.create([
                Self.database(replicas: 3),
                (.pods, ["metadata": ["name": "bare"], "spec": Self.podSpec([:])]),
                Self.workload(.jobs, "once", ["backoffLimit": 0], pod: ["restartPolicy": "Never"]),
                Self.workload(.deployments, "pinned"),
            ]))
        try #require(cluster.settle(), "\(cluster.pending)")
        try #require(cluster.world.liveContainerNames.count == 12)
        return cluster
    }

    @Test(arguments: [2, 3, 8, 25] as [Int64], [MachineSelector.machine(third), .leader])
    func `a node that is cut off or frozen loses no container`(
        seconds: Int64, victim: MachineSelector
    ) throws {
        let span = Span.seconds(seconds)
        for fault in [Fault.isolate(victim, for: span), .pause(victim, for: span)] {
            let cluster = try running(seed: 700 + UInt64(seconds))
            let before = cluster.world.liveContainerNames
            cluster.world.hit(fault)
            cluster.world.run(for: span + .seconds(20))
            #expect(cluster.settle(), "\(cluster.pending)")
            #expect(cluster.world.outageChecks >= 2)
            #expect(cluster.world.liveContainerNames == before)
        }
    }

    @Test func `the checker reports a container that an outage cost`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 730))
        let toleration = Toleration(ofNoExecute: "node.kubernetes.io/unreachable", seconds: 1)
        let spec = Self.podSpec(["tolerations": [toleration.json]])
        try #require(cluster.create([(.pods, ["metadata": ["name": "hasty"], "spec": spec])]))
        cluster.world.run(for: .seconds(2))
        cluster.world.hit(.isolate(.machine(Self.third), for: .seconds(5)))
        cluster.world.run(for: .seconds(30))
        #expect(cluster.world.violation?.contains("to an outage of 5000 ms") == true)
    }

    @Test(arguments: [2, 3])
    func `a database runs on without a quorum`(machines: Int) throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 740, machines: machines))
        try #require(cluster.create([Self.database(replicas: .integer(Int64(machines)))]))
        try #require(cluster.settle(), "\(cluster.pending)")
        let survivor = machines - 1
        try #require(cluster.world.liveContainers(on: survivor) == 1)
        for number in 0..<survivor { cluster.world.crash(number) }
        let before = cluster.world.liveContainerNames
        cluster.world.run(for: .minutes(1))
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(Set(cluster.world.liveContainerNames).isSuperset(of: before))
    }

    @Test func `a daemon restart that takes 20 s costs no Pod, not even a movable one`() throws {
        let cluster = try running(seed: 750)
        try #require(cluster.deployNumbered("movable", replicas: 3))
        let before = cluster.world.liveContainerNames
        for number in 0..<3 {
            cluster.world.leave(number, downFor: .seconds(20))
            cluster.world.run(for: .seconds(25))
            #expect(cluster.settle(), "\(cluster.pending)")
        }
        #expect(cluster.world.liveContainerNames == before)
        #expect(cluster.objects(.nodes).allSatisfy { Node($0).restartNotice == nil })
    }

    @Test func `a daemon that announced a restart and stays away loses its movable Pod`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 751))
        try #require(cluster.deployNumbered("movable", replicas: 3))
        cluster.world.leave(Self.third, downFor: .minutes(10))
        cluster.world.run(for: .seconds(40))
        #expect(cluster.isAtFullStrength && cluster.world.liveContainers(on: Self.third) == 0)
    }

    /// Each seed has a round in which the Pod is movable long before the partition.
    @Test(arguments: [761, 762, 763, 765] as [UInt64])
    func `no Pod runs twice while labels change around partitions`(seed: UInt64) throws {
        let cluster = try #require(SimulatedCluster.formed(seed: seed))
        var random = Random(seed: seed)
        func label(_ number: Int, _ disk: JSON) {
            let patch: JSON = ["metadata": ["labels": ["disk": disk]]]
            cluster.patch("/api/v1/nodes/machine-\(number + 1)", patch)
        }
        func pause() { cluster.world.run(for: .milliseconds(Int64(1 << random.below(12)))) }
        var pod: Pod? { cluster.objects(.pods).first.map(Pod.init) }
        label(0, "ssd")
        let set = Self.workload(.statefulSets, "db", pod: ["nodeSelector": ["disk": "ssd"]])
        try #require(cluster.create([set]))
        var uids: Set<String> = []
        for _ in 0..<12 {
            try #require(cluster.settle(), "\(cluster.pending)")
            uids.insert(pod?.uid ?? "")
            let home = try #require(cluster.world.liveContainers.firstIndex(of: 1))
            let other = (home + 1) % 3
            label(other, random.chance(0.5) ? "ssd" : "hdd")
            label((home + 2) % 3, "hdd")
            pause()
            cluster.world.isolate(home)
            pause()
            label(other, random.chance(0.5) ? "ssd" : "hdd")
            cluster.world.run(for: .seconds(9))
            cluster.world.heal(home)
        }
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(uids.count > 1 && uids.count < 12, "it moved in some rounds, and stayed in others")
    }

    @Test func `the virtual address stays through a change of leader`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 770))
        let world = cluster.world
        let holders = world.virtualAddressHolders
        // A leader whose disk stalls under a write hands over.
        world.hit(.stallDisk(.leader, for: .seconds(2)))
        cluster.patch("/api/v1/nodes/machine-1", ["metadata": ["labels": ["a": "b"]]])
        #expect(!world.run(within: .seconds(5)) { world.virtualAddressHolders != holders })
        try #require(holders != [world.leader])
        let leader = cluster.crash(.leader)
        #expect(!world.run(within: .seconds(10)) { world.virtualAddressHolders != holders })
        world.boot(leader)
        #expect(cluster.settle(), "\(cluster.pending)")
        world.isolate(holders[0])
        #expect(world.run(within: .seconds(3)) { world.virtualAddressHolders.count == 2 })
        #expect(world.run(within: .seconds(5)) { world.virtualAddressHolders == [world.leader] })
    }
}
