import Base
import Simulator
import Testing

/// `podmesh bench cluster` runs the same with 500 nodes and 50,000 Pods.
@Suite struct ScaleTests {
    @Test func `a cluster grows beyond 128 nodes and repairs a death within three seconds`() throws
    {
        let trial = try ScaleTrial(seed: 1, nodes: 130, deployments: 26, cpuTime: { .zero })
        #expect(trial.rejection == nil)
        let repair = try trial.kill(leader: false)
        #expect(repair.lostPods == 2)
        #expect(repair.duration <= .seconds(3))
        #expect(trial.runningPods == 260)
    }

    @Test func `a worker gets 4 KB at most for a Pod that is replaced elsewhere`() throws {
        let trial = try ScaleTrial(
            seed: 1, nodes: 25, workers: 22, deployments: 100, cpuTime: { .zero })
        let repair = try trial.kill(leader: false)
        #expect(repair.duration <= .seconds(3))
        #expect(repair.load.bytesToEachNode / repair.lostPods <= 4_000)
    }
}
