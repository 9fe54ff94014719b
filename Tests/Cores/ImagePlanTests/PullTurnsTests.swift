import Base
import ImagePlan
import Testing

@Suite struct PullTurnsTests {
    private var turns = PullTurns()
    private var now = Instant.zero + .minutes(1)

    @discardableResult
    private mutating func tell(
        _ node: String, _ report: PullTurns.Report, about image: String = "app"
    )
        -> PullTurns.Verdict
    {
        turns.take(report, about: image, from: node, isWorker: node.hasPrefix("w"), at: now)
    }

    /// How many seconds "b" waits while the holder sends this each second.
    private mutating func wait(while holder: String, sends report: PullTurns.Report?) -> Int {
        for second in 0..<3_600 {
            if let report { tell(holder, report) }
            if !tell("b", .asking).mustWait { return second }
            now = now + .seconds(1)
        }
        return .max
    }

    @Test mutating func `one node pulls, and the others then copy side by side`() {
        #expect(tell("a", .asking).hasTurn)
        #expect(tell("b", .asking).mustWait && tell("c", .asking).mustWait)
        #expect(tell("b", .asking, about: "other").hasTurn)
        // Another Pod of the same node must not wait for itself.
        #expect(!tell("a", .asking).mustWait)
        tell("a", .finished)
        for node in ["b", "c"] {
            let verdict = tell(node, .asking)
            #expect(!verdict.mustWait && !verdict.hasTurn && verdict.sources == ["a"])
        }
    }

    @Test mutating func `a tag that moves right after a pull is downloaded once too`() {
        for _ in 0..<2 {
            #expect(tell("a", .asking).hasTurn && tell("b", .asking).mustWait)
            tell("a", .finished)
            #expect(!tell("b", .asking).mustWait)
            tell("b", .finished)
        }
    }

    @Test mutating func `a later pull takes a turn again, and copies only from newer ones`() {
        for node in ["a", "b", "c"] { tell(node, .finished) }
        now = now + .minutes(5)
        let verdict = tell("b", .asking)
        #expect(verdict.hasTurn && verdict.sources == ["c"])
        #expect(tell("a", .asking).mustWait)
    }

    @Test(
        arguments: [
            ("a", nil, 6), ("a", .pulling(hasAdvanced: false), 31), ("a", .failed, 0),
            ("a", .pulling(hasAdvanced: true), .max), ("w", .pulling(hasAdvanced: true), 601),
        ] as [(String, PullTurns.Report?, Int)])
    mutating func `a turn ends with its holder`(
        holder: String, report: PullTurns.Report?, seconds: Int
    ) {
        tell(holder, .asking)
        #expect(wait(while: holder, sends: report) == seconds)
    }

    @Test mutating func `workers cannot add up their turns`() {
        tell("w1", .asking)
        for _ in 0..<590 {
            now = now + .seconds(1)
            tell("w1", .pulling(hasAdvanced: true))
        }
        tell("w1", .failed)
        #expect(tell("w2", .asking).hasTurn)
        #expect(wait(while: "w2", sends: .pulling(hasAdvanced: true)) == 11)
    }

    @Test mutating func `after two failures every node asks the registry itself`() {
        for node in ["a", "b"] {
            #expect(tell(node, .asking).hasTurn)
            // Only the holder's failure counts.
            tell("c", .failed)
            #expect(tell("c", .asking).mustWait && tell("d", .asking).mustWait)
            tell(node, .failed)
        }
        #expect(!tell("c", .asking).mustWait && !tell("d", .asking).mustWait)
    }

    @Test mutating func `a failover neither waits nor takes the turn`() {
        #expect(!tell("a", .hurrying).hasTurn)
        #expect(tell("w", .asking).hasTurn)
        #expect(!tell("a", .hurrying).mustWait)
    }
}
