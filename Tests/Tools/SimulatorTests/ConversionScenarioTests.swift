import Base
import Simulator
import Testing

/// Objects that a webhook converts, while machines die.
@Suite struct ConversionScenarioTests {
    @Test func `watches in another version miss nothing while leaders die`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 71))
        var count = 0
        cluster.world.webhook = { call in
            count += 1
            // Every tenth question finds nobody.
            return count % 10 == 0 ? VirtualWebhook.refuse(call) : VirtualWebhook.convert(call)
        }
        cluster.startConversions(of: 600)
        for _ in 0..<3 {
            cluster.world.run(for: .seconds(1))
            let dead = cluster.crash(.leader)
            cluster.world.run(for: .seconds(2))
            cluster.world.boot(dead)
        }
        #expect(cluster.world.run(within: .seconds(60)) { cluster.areConversionsSeen(600) })
        #expect(cluster.world.violation == nil, "\(cluster.pending)")
        #expect(count > 10)
    }
}
