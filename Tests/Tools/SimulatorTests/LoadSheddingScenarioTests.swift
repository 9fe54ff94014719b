import Base
import Simulator
import Testing

/// A simulated node has memory for 32 uploads, and queues 16 large requests, 4 of them for each
/// user. Uploading and parsing take 20 ms each. A cluster settles only when none is in flight.
@Suite struct LoadSheddingScenarioTests {
    @Test func `a user over the limit gets 429, and other users are served`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 65, machines: 1))
        let flood = cluster.world.upload(as: FloodUser("mallory"), count: 20)
        let other = cluster.world.upload(as: FloodUser("alice"), count: 3)
        cluster.world.run(for: .seconds(1))
        #expect([flood.served, flood.rejected, flood.lost] == [4, 16, 0])
        #expect([other.served, other.rejected, other.lost] == [3, 0, 0])
        #expect(cluster.settle(within: .seconds(5)), "\(cluster.pending)")
    }

    @Test func `when memory runs out, the oldest uploads are disconnected`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 66, machines: 1))
        let flood = cluster.world.upload(as: FloodUser("mallory"), count: 32)
        let other = cluster.world.upload(as: FloodUser("alice"), count: 1)
        cluster.world.run(for: .seconds(1))
        #expect([flood.served, flood.rejected, flood.lost] == [4, 19, 9])
        #expect(other.served == 1)
        #expect(cluster.settle(within: .seconds(5)), "\(cluster.pending)")
    }

    @Test func `a crash at any stage leaves no request without an outcome`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 67, machines: 1))
        let world: World = cluster.world
        for stages in Int64(0)...5 {
            let flood = world.upload(as: FloodUser("mallory"), count: 40)
            world.run(for: .milliseconds(20 * stages + 10))
            world.crash(0)
            world.boot(0)
            world.run(for: .seconds(1))
            #expect(flood.served + flood.rejected + flood.lost == 40)
            #expect(cluster.settle(), "\(cluster.pending)")
        }
    }
}
