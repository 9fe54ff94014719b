import Simulator
import Testing

@Suite struct StorageScenarioTests {
    @Test func `replicated storage converges after every event, wherever the power is cut`() {
        var seen: Set<StorageSimulation.Event> = []
        for seed: UInt64 in 1...20 {
            var simulation = StorageSimulation(seed: seed)
            let failure = simulation.run()
            #expect(failure == nil, "podmesh simulate --storage --seed \(seed) --trace")
            seen.formUnion(simulation.events)
        }
        #expect(seen == Set(StorageSimulation.Event.allCases))
    }

    @Test func `so it does with ReadWriteMany volumes`() {
        for seed: UInt64 in 1...15 {
            var simulation = StorageSimulation(seed: seed, isSharing: true)
            #expect(simulation.run() == nil, "podmesh simulate --storage --seed \(seed) --trace")
        }
    }

    @Test(arguments: [1, 2, 3, 4] as [UInt64])
    func `an OSD behind a firewall does not flap, and returns when it is needed`(seed: UInt64) {
        var simulation = StorageSimulation(seed: seed, isSharing: seed > 2)
        #expect(simulation.run() == nil)
        #expect(simulation.blockOSD() == nil)
    }

    @Test(arguments: [1, 2, 3, 4] as [UInt64])
    func `a removed server's keys are replaced while a storage node is off`(seed: UInt64) {
        var simulation = StorageSimulation(seed: seed, isSharing: seed > 2)
        #expect(simulation.removeServer() == nil)
    }

    @Test func `a node that has missed a new start joins with the new keys`() {
        var simulation = StorageSimulation(seed: 1_799_075_176)
        #expect(simulation.run() == nil)
    }

    @Test func `a removal goes on after the node that held its OSD down has restarted`() {
        var simulation = StorageSimulation(seed: 1_799_159_754, isSharing: true)
        #expect(simulation.run() == nil)
    }

    @Test func `a node that was removed while it was off leaves no monitor in the map`() {
        var simulation = StorageSimulation(seed: 5052)
        #expect(simulation.run() == nil)
    }

    @Test func `an event's commands wait for the end of a partition`() {
        var simulation = StorageSimulation(seed: 1_798_662_757)
        #expect(simulation.run() == nil)
    }
}
