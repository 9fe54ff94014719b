import Simulator
import Testing

struct SimulationScheduleTests {
    @Test func `what seeds do is the same however many others came before`() {
        func tasks(after count: Int) -> [SimulationTask] {
            var schedule = SimulationSchedule(firstSeed: 1)
            for _ in 0..<count { _ = schedule.take() }
            schedule.begin(from: 900)
            return (0..<30).map { _ in schedule.take() }
        }
        #expect(tasks(after: 4) == tasks(after: 9))
    }

    @Test(arguments: UInt64(80)...83)
    func `a long batch has every pair of features`(seed: UInt64) {
        var schedule = SimulationSchedule(firstSeed: seed << 10)
        let tasks = (0..<400).map { _ in schedule.take() }
        #expect(SimulatedFeature.pairs(missingFrom: Array(tasks[..<200])) == [])
        let biased = tasks.filter {
            $0.length == .storm || !SimulatedFeature.all(of: $0.seed).contains(.workers)
        }
        #expect(SimulatedFeature.pairs(missingFrom: biased) == ["workers with season"])
    }
}
