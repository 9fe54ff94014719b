import Base
import Objects
import Simulator
import Testing

@Suite struct FixedNameScenarioTests {
    @Test func `every node resolves a fixed name, also after a boot without a quorum`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 1_750, workers: 1))
        func addresses(on nodes: Int...) -> Set<[String]> {
            Set(nodes.map { cluster.addresses(of: "nas.example", on: $0) })
        }
        #expect(addresses(on: 0, 1, 2, 3) == [[]])
        cluster.configure(.dnsHosts, "nas.example 192.0.2.9")
        cluster.world.run(for: .seconds(30))
        #expect(addresses(on: 0, 1, 2, 3) == [["192.0.2.9"]])
        for node in 0...3 { cluster.world.crash(node) }
        for node in [0, 3] { cluster.world.boot(node) }
        // DNS serves by now, and the recall has not begun.
        cluster.world.run(for: .seconds(10))
        #expect(addresses(on: 0, 3) == [["192.0.2.9"]])
    }
}
