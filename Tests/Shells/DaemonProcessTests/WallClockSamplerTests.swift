import Base
import DaemonProcess
import Testing

@Suite struct WallClockSamplerTests {
    private let start = WallTime(seconds: 1_800_000_000, nanoseconds: 30_000_000)

    @Test(arguments: [0, 3_600, -3_600])
    func `the cores have the current second in every turn, also after a clock step`(step: Int64) {
        var sampler = WallClockSampler()
        var known = start
        var staleTurns = 0
        for turn in Int64(0)..<1_000 {
            let elapsed = Span.milliseconds(7 * turn)
            let wall = start + elapsed + .seconds(turn > 500 ? step : 0)
            if sampler.sample(wall, at: .zero + elapsed) { known = wall }
            if known.seconds != wall.seconds { staleTurns += 1 }
        }
        #expect(staleTurns == 0)
    }

    @Test func `a busy daemon passes on a reading every 100 ms`() {
        var sampler = WallClockSampler()
        let passed = (Int64(0)..<350).filter {
            sampler.sample(start + .milliseconds($0), at: .zero + .milliseconds($0))
        }
        #expect(passed == [0, 100, 200, 300])
    }
}
