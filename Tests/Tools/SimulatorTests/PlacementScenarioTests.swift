import APIResources
import Base
import JSON
import Objects
import Simulator
import Testing

/// Where two replicas end up when a node stays away, compared with a cluster that never had it.
@Suite struct PlacementScenarioTests {
    enum Shape: CaseIterable {
        case plain, antiAffine, statefulSet
    }

    private func cluster() throws -> SimulatedCluster {
        let cluster = try #require(SimulatedCluster.formed(seed: 810))
        cluster.world.publishImage("app:1", pullSeconds: 25)
        return cluster
    }

    private func start(_ shape: Shape, in cluster: SimulatedCluster) throws {
        let selector: JSON = ["matchLabels": ["app": "app"]]
        let term: JSON = ["labelSelector": selector, "topologyKey": "kubernetes.io/hostname"]
        var pod: JSON = ["containers": [["name": "c", "image": "app:1", "command": ["sleep"]]]]
        if shape != .plain {
            let path = ["podAntiAffinity", "preferredDuringSchedulingIgnoredDuringExecution"]
            pod[path: ["affinity"] + path] = [["weight": 1, "podAffinityTerm": term]]
        }
        let template: JSON = ["metadata": ["labels": ["app": "app"]], "spec": pod]
        let object: JSON = [
            "metadata": ["name": "app"],
            "spec": ["replicas": 2, "selector": selector, "template": template],
        ]
        try #require(
            cluster.create([(shape == .statefulSet ? .statefulSets : .deployments, object)]))
        try #require(cluster.world.run(within: .seconds(70)) { cluster.isAtFullStrength })
    }

    @Test(arguments: [Shape.plain, .statefulSet])
    func `failover passes over a node that cannot run the image`(shape: Shape) throws {
        let cluster = SimulatedCluster(World(seed: 811, machines: 3))
        let world = cluster.world
        world.setArchitecture("arm64", of: 2)
        world.publishImage("app:1", pullSeconds: 1, only: ["amd64"])
        try #require(cluster.form())
        cluster.patch("/api/v1/nodes/machine-3", ["spec": ["unschedulable": true]])
        try start(shape, in: cluster)
        cluster.patch("/api/v1/nodes/machine-3", ["spec": ["unschedulable": false]])
        world.run(for: .seconds(35))
        try #require(world.liveContainers == [1, 1, 0])
        world.crash(1)
        #expect(world.run(within: .seconds(10)) { world.liveContainers == [2, 0, 0] })
        world.run(for: .minutes(4))
        #expect(world.liveContainers == [2, 0, 0] && world.violation == nil)
    }

    @Test(arguments: Shape.allCases, [true, false])
    func `failover places them as fresh scheduling does`(shape: Shape, isWarm: Bool) throws {
        let (cluster, fresh) = (try cluster(), try cluster())
        let world = cluster.world
        try start(shape, in: cluster)
        if isWarm { world.run(for: .seconds(35)) }
        let lost = try #require(world.liveContainers.firstIndex(of: 1))
        for each in [world, fresh.world] { each.crash(lost) }
        fresh.world.run(for: .seconds(10))
        try start(shape, in: fresh)
        if isWarm { #expect(world.run(within: .seconds(8)) { cluster.isAtFullStrength }) }
        let wasStacked = world.run(within: .seconds(60)) { world.liveContainers.contains(2) }
        // Only replicas that respreading can move may share a node to save a pull.
        #expect(!wasStacked || (!isWarm && shape != .statefulSet))
        world.run(for: .minutes(4))
        #expect(world.liveContainers == fresh.world.liveContainers && world.violation == nil)
    }
}
