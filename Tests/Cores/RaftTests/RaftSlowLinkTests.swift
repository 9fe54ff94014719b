import Base
import Raft
import Testing

/// Heartbeats have a connection of their own, so their responses arrive while bulk data is still on
/// its way. They must not make the leader queue it again and again.
@Suite struct RaftSlowLinkTests {
    private let heartbeatResponse = RaftMessage.heartbeatResponse(term: 2, round: 0)

    private func entryCounts(_ effects: [RaftEffect]) -> [Int] {
        effects.compactMap {
            if case .send(Names.c, .append(let append)) = $0 { append.entries.count } else { nil }
        }
    }

    @Test(arguments: [(100, 2), (100_000, 0)])
    func `only a small probe is repeated with its entries`(bytes: Int, repeated: Int) {
        var subject = Subject()
        subject.lead()
        _ = subject.give(.propose(Ticket(1), [UInt8](repeating: 0, count: bytes)))
        #expect(entryCounts(subject.hear(Names.c, heartbeatResponse)) == [2])
        #expect(entryCounts(subject.hear(Names.c, heartbeatResponse)) == [repeated])
        // Had the first one been lost, the response to the repetition would bring the entries.
        #expect(entryCounts(subject.hear(Names.c, .appendResponse(term: 2, match: 1))) == [2])
    }

    @Test func `the wait for a chunk's response doubles, and shrinks when the link is fast`() {
        var limits = RaftLimits()
        (limits.entriesKeptBehindSnapshot, limits.bytesKeptForMembersMax) = (1, 0)
        var subject = Subject(term: 1, logTerms: [1, 1], limits: limits)
        subject.lead()
        let saved = RaftSnapshotMetadata(index: 4, term: 2, membership: Names.three)
        _ = subject.give(.snapshotSaved(saved))
        /// Returns whether a chunk was sent.
        func hear(_ message: RaftMessage) -> Bool {
            guard case .readSnapshot(let ticket, _, _, _)? = subject.hear(Names.c, message).first
            else { return false }
            return !subject.give(.snapshotRead(ticket, bytes: [1], isLast: false)).isEmpty
        }
        func millisecondsUntilRepeated() -> Int? {
            stride(from: 100, to: 20_000, by: 100).first { _ in
                subject.wait(.milliseconds(100))
                return hear(heartbeatResponse)
            }
        }
        let rejection = RaftAppendRejection(term: 2, previousIndex: 3, hintIndex: 0, hintTerm: 0)
        let hasStarted = hear(.appendRejected(rejection))
        let waits = (0..<6).map { _ in millisecondsUntilRepeated() }
        #expect(hasStarted && waits == [500, 1_000, 2_000, 4_000, 8_000, 8_000])
        for offset in 1...4 as ClosedRange<UInt64> {
            _ = hear(.snapshotProgress(term: 2, index: 4, offset: offset))
        }
        let wait = millisecondsUntilRepeated()
        #expect(wait == 1_000, "the response to a repeated chunk does not count")
    }
}
