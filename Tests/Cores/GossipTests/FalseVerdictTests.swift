import Base
import Gossip
import Testing

/// Suspicions grow when verdicts prove false, and shrink again.
struct FalseVerdictTests {
    private var bench = GossipCoreTests.Bench(peers: ["b", "c"])
    private var incarnation: UInt64 = 5

    /// Lets `c` fall silent, and return after its verdict; how long it was suspected, in ms.
    private mutating func suspicion(returningAfter pause: Span, session: UInt64 = 0) -> Int64 {
        var status: GossipMember.Status? { bench.core[Samples.name("c")]?.status }
        while status == .alive { _ = bench.wakeWithAnswers(except: "c") }
        let start = bench.now
        while status == .suspect { _ = bench.wakeWithAnswers(except: "c") }
        let length = bench.now - start
        run(for: pause, except: "c")
        incarnation += 1
        var member = GossipCoreTests.Bench.member("c", incarnation: incarnation)
        member.session = session
        _ = bench.hear(from: "c", .gossip, rumors: [.member(member)])
        return length.milliseconds
    }

    private mutating func run(for span: Span, except silent: String = "") {
        let end = bench.now + span
        while bench.now < end { _ = bench.wakeWithAnswers(except: silent) }
    }

    @Test mutating func `each false verdict doubles the suspicion, each quiet minute halves it`() {
        let lengths = (1...5).map { _ in suspicion(returningAfter: .seconds(1)) }
        #expect(lengths == [600, 1_200, 2_400, 4_800, 4_800])
        run(for: .seconds(125))
        #expect(suspicion(returningAfter: .seconds(1)) == 1_200)
    }

    @Test mutating func `a restart or a long outage is no false verdict`() {
        _ = suspicion(returningAfter: .seconds(40))
        #expect(suspicion(returningAfter: .seconds(1), session: 6) == 600)
        #expect(suspicion(returningAfter: .seconds(1), session: 7) == 600)
    }
}
