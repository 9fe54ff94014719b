import Base
import Raft
import Testing

/// A worker whose feed has reached index 5, and a lease of 4 s.
@Suite struct WorkerLeaseTests {
    private var lease: WorkerLease
    private let name: MachineName

    init() throws {
        name = try #require(MachineName("a"))
        var configuration = RaftConfiguration(name: name)
        configuration.fencingLease = .seconds(4)
        var random = Random(seed: 1)
        lease = WorkerLease(configuration, random: &random, at: .zero)
    }

    /// One round of echoes, by a leader that took office at that index.
    private mutating func isRenewed(atSecond second: Int64, index: UInt64) -> Bool {
        let now = Instant.zero + .seconds(second)
        let response = lease.receive(.echo(stamp: 0, index: index), from: name, applied: 5, at: now)
        guard case .response(let stamp) = response else { return false }
        _ = lease.receive(.echo(stamp: stamp, index: index), from: name, applied: 5, at: now)
        return lease.contact == now
    }

    @Test mutating func `the first lease of a run waits for the feed`() {
        let renewals = [isRenewed(atSecond: 1, index: 6), isRenewed(atSecond: 2, index: 5)]
        #expect(renewals == [false, true])
    }

    @Test mutating func `a new leader renews a lease that has not ended, without a feed`() {
        let renewals = [(1, 5), (4, 9), (7, 9)].map { isRenewed(atSecond: $0, index: $1) }
        #expect(renewals == [true, true, true])
    }

    @Test mutating func `a lease that has ended waits for the feed`() {
        let renewals = [(1, 5), (5, 9), (6, 9), (7, 5)].map { isRenewed(atSecond: $0, index: $1) }
        #expect(renewals == [true, false, false, true])
    }
}
