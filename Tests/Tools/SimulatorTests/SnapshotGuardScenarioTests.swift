import Simulator
import Testing

@Suite struct SnapshotGuardScenarioTests {
    @Test(arguments: [1, 2] as [UInt64], [false, true])
    func `snapshots go before the pool is full, wherever the power is cut`(
        seed: UInt64, isSharing: Bool
    ) {
        var simulation = StorageSimulation(seed: seed, isSharing: isSharing)
        #expect(simulation.run() == nil)
        #expect(simulation.overwriteDuringExports() == nil)
    }
}
