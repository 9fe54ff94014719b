import Base
import RolloutPlan
import Testing

struct TrialTests {
    /// The verdict on a daemon that is looked at twice a second, and the second in which it falls.
    private func verdict(_ daemon: (Double) -> Trial.Observation) -> (String, Double) {
        var trial = Trial(start: .zero, timeout: .seconds(15))
        for tick in Int64(0)...200 {
            let time = Double(tick) / 2
            switch trial.note(daemon(time), at: .zero + .milliseconds(tick * 500)) {
            case .passed: return ("passed", time)
            case .failed(let cause): return (cause, time)
            case nil: break
            }
        }
        return ("none", 0)
    }

    @Test func `a daemon passes five seconds after it is ready, even at the last moment`() {
        #expect(verdict { $0 < 1 ? .silent : .ready } == ("passed", 6))
        #expect(verdict { $0 < 15 ? .unready("slow") : .ready } == ("passed", 20))
    }

    @Test func `an election begins the five seconds again, and one slow response does not`() {
        #expect(verdict { $0 == 3 ? .unready("no leader") : .ready } == ("passed", 8.5))
        #expect(verdict { (3...4).contains($0) ? .silent : .ready } == ("passed", 5))
    }

    @Test func `a daemon that exits, hangs, or is not ready for long enough fails in time`() {
        #expect(verdict { $0 < 3 ? .ready : .exited } == ("the new daemon exited after 3 s", 3))
        #expect(verdict { $0 < 3 ? .ready : .silent } == ("the new daemon stopped responding", 7.5))
        let late = "the new daemon was not ready within 15 s: "
        #expect(verdict { _ in .silent } == (late + "it did not respond", 15))
        #expect(verdict { Int($0) % 4 == 3 ? .unready("flaps") : .ready } == (late + "flaps", 15))
        // At the latest, there are 4 s left before Pods are fenced.
        #expect(verdict { $0 < 15 || $0 > 19.5 ? .silent : .ready }.1 == 24.5)
    }
}
