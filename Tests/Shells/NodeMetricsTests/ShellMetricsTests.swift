import Base
import NodeMetrics
import Raft
import Testing

@Suite struct ShellMetricsTests {
    @Test func `a disk is judged by most of its recent writes`() {
        var metrics = ShellMetrics()
        func write(_ count: Int, taking milliseconds: Int64) {
            for _ in 0..<count {
                let persistence = RaftPersistence(sequence: 1)
                metrics.willPersist(RaftPersist(persistence: persistence), at: .zero)
                metrics.didPersist(persistence, at: .zero + .milliseconds(milliseconds))
            }
        }
        write(20, taking: 900)
        #expect(metrics.usualSyncDuration == nil)
        write(12, taking: 2)
        #expect(metrics.usualSyncDuration == .milliseconds(2))
        write(24, taking: 80)
        #expect(metrics.usualSyncDuration == .milliseconds(80))
    }
}
