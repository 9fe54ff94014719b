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
}
