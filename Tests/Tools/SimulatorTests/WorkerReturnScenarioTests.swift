import Base
import JSON
import Objects
import Simulator
import Testing

/// One server at 10.0.0.1, and two workers at the next addresses.
@Suite struct WorkerReturnScenarioTests {
    private let cluster: SimulatedCluster
    private var world: World { cluster.world }

    init() throws {
        cluster = try #require(SimulatedCluster.formed(seed: 960, machines: 1, workers: 2))
    }

    /// The address of each Node that is Ready, and nil for the others.
    private var ready: [String?] {
        cluster.objects(.nodes).map(Node.init).map {
            $0.condition("Ready")?.isTrue == true ? $0.internalAddress : nil
        }
    }

    private func move(_ number: Int, to address: String) {
        world.endDaemon(number)
        world.readdress(number, to: address)
        world.restartDaemon(number)
    }

    @Test func `a worker keeps its containers at a new address`() throws {
        try #require(cluster.deploy("web", replicas: 3) && cluster.settle())
        let before = world.liveContainerNames
        move(1, to: "10.0.0.22")
        world.run(for: .seconds(5))
        #expect(ready == ["10.0.0.1", "10.0.0.22", "10.0.0.3"])
        #expect(cluster.settle(), "\(cluster.pending)")
        #expect(world.liveContainerNames == before)
    }

    @Test(arguments: ["10.0.0.1", "10.0.0.3", "10.244.0.9", "10.96.0.1"])
    func `it is NotReady while it claims the address of a node, a Pod or a Service`(taken: String) {
        move(1, to: taken)
        world.run(for: .seconds(10))
        #expect(ready == ["10.0.0.1", nil, "10.0.0.3"])
        #expect(cluster.objects(.events).contains { $0["reason"] == "AddressRejected" })
        move(1, to: "10.0.0.2")
        #expect(world.run(within: .seconds(10)) { ready == ["10.0.0.1", "10.0.0.2", "10.0.0.3"] })
    }

    @Test func `two workers can swap their addresses, but not share a new one`() {
        move(1, to: "10.0.0.3")
        move(2, to: "10.0.0.2")
        #expect(world.run(within: .seconds(15)) { ready == ["10.0.0.1", "10.0.0.3", "10.0.0.2"] })
        for number in [1, 2] { move(number, to: "10.0.0.9") }
        world.run(for: .seconds(15))
        #expect(ready.compactMap { $0 } == ["10.0.0.1", "10.0.0.9"])
    }
}
