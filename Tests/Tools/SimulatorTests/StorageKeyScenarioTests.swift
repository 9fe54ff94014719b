import Base
import Simulator
import Testing

/// The world fails when a node's disk holds data that its identity file cannot decrypt. Each write
/// of a rotation takes 5 ms.
@Suite struct StorageKeyScenarioTests {
    private func hasOneKey(_ world: World, _ number: Int = 0) -> Bool {
        let keys: VirtualStorageKeys = world.storageKeys(of: number)
        return keys.saved == [keys.walKey] && keys.saved == [keys.snapshotKey]
    }

    @Test func `a crash after any write of a rotation, and of its recovery, loses no key`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 62, machines: 1))
        let world: World = cluster.world
        for rotationWrites in Int64(0)...4 {
            for recoveryWrites in Int64(0)...3 {
                let before: Int = world.storageKeys(of: 0).walKey
                world.rotateStorageKey(of: 0)
                for writes in [rotationWrites, recoveryWrites] {
                    world.run(for: .milliseconds(5 * writes + 1))
                    world.crash(0)
                    world.boot(0)
                }
                world.run(for: .milliseconds(20))
                try #require(hasOneKey(world), "\(cluster.pending)")
                #expect((world.storageKeys(of: 0).walKey != before) == (rotationWrites > 0))
            }
        }
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a failed write keeps the old keys until the next rotation`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 63, machines: 1))
        let world: World = cluster.world
        for writes in Int64(0)..<4 {
            world.rotateStorageKey(of: 0)
            world.run(for: .milliseconds(5 * writes + 4))
            world.hit(.fillDisk(.machine(0), for: .milliseconds(2)))
            world.run(for: .milliseconds(50))
            world.rotateStorageKey(of: 0)
            world.run(for: .milliseconds(50))
            try #require(hasOneKey(world), "\(cluster.pending)")
        }
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a CA rotation replaces the storage key of every node`() throws {
        let cluster = try #require(SimulatedCluster.formed(seed: 64))
        let world: World = cluster.world
        world.askForRotation()
        #expect(world.run(within: .seconds(90)) { world.isRotated })
        #expect(cluster.settle(), "\(cluster.pending)")
        for number in world.running {
            #expect(hasOneKey(world, number) && world.storageKeys(of: number).walKey > 1)
        }
    }
}
