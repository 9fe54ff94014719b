import Base
import Raft
import Testing

/// Election timeouts grow when a leader that was given up turns out to run, and shrink again.
struct RaftBackOffTests {
    private var subject = Subject()

    /// The shortest and the longest timeout of many heartbeats, in ms.
    private mutating func timeouts(term: UInt64 = 1) -> ClosedRange<Int64> {
        let spans = (1...200).map { _ in
            _ = subject.hear(Names.b, .heartbeat(term: term, commit: 0, round: 0))
            return ((subject.core.deadline ?? .zero) - subject.now).milliseconds
        }
        return (spans.min() ?? 0)...(spans.max() ?? 0)
    }

    private mutating func expectTimeouts(from least: Int64, term: UInt64 = 1) {
        let seen = timeouts(term: term)
        #expect(seen.lowerBound >= least && seen.upperBound <= least * 2, "\(seen)")
    }

    @Test mutating func `a leader that was only slow is given more time`() {
        for least in [500, 750, 1_000, 1_250, 1_250] as [Int64] {
            expectTimeouts(from: least)
            subject.wait(.seconds(3))
            _ = subject.give(.wake)
        }
        expectTimeouts(from: 1_250)
        subject.wait(.minutes(3))
        expectTimeouts(from: 500)
    }

    @Test mutating func `a leader that does not return changes nothing`() {
        expectTimeouts(from: 500)
        _ = subject.wakeAtDeadline()
        expectTimeouts(from: 500, term: 2)
    }

    @Test mutating func `a false verdict of gossip counts, too`() {
        _ = subject.give(.falseVerdict)
        expectTimeouts(from: 750)
    }
}
