import Patterns
import Testing

struct LineMatcherTests {
    private struct Seeded: RandomNumberGenerator {
        var state: UInt64

        mutating func next() -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return state
        }
    }

    private func matches(_ matcher: inout LineMatcher, _ bytes: [UInt8]) -> Bool {
        bytes.withUnsafeBufferPointer { matcher.matches($0) }
    }

    @Test func `it agrees with the search of texts`() {
        var random = Seeded(state: 1)
        let atoms = [
            "a", "b", "é", "日", ".", "[^a]", #"\b"#, #"\B"#, "^", "$", "|", "*", "+", "?",
            "(a|b )",
            "(?i)", #"\s"#, #"\w"#, "{2}",
        ]
        func text(of parts: [String], upTo count: Int) -> String {
            (0..<Int.random(in: 0...count, using: &random))
                .map { _ in parts.randomElement(using: &random) ?? "" }.joined()
        }
        var counts = [true: 0, false: 0]
        for _ in 0..<1_000 {
            let source = text(of: atoms, upTo: 6)
            guard let pattern = try? Pattern(source) else { continue }
            var matcher = LineMatcher(pattern)
            for _ in 0..<20 {
                let line = text(of: ["a", "b", "A", " ", "é", "É", "日"], upTo: 7)
                let found = matches(&matcher, Array(line.utf8))
                #expect(found == pattern.matches(line), "\(source) in \(line)")
                counts[found]? += 1
            }
        }
        #expect(counts.values.allSatisfy { $0 > 2_000 })
    }

    @Test func `it stays right when it has more states than it keeps`() throws {
        var random = Seeded(state: 2)
        let pattern = try Pattern("a[ab]{12}$")
        var matcher = LineMatcher(pattern)
        for _ in 0..<300 {
            let line = (0..<60).map { _ in UInt8.random(in: 97...98, using: &random) }
            #expect(matches(&matcher, line) == (line[47] == 97))
        }
    }

    @Test func `bytes that are no UTF-8 hide no match`() throws {
        var matcher = LineMatcher(try Pattern("^a.+b$"))
        #expect(matches(&matcher, [97, 0xFF, 0xE2, 0x82, 98]))
        #expect(!matches(&matcher, [97, 98, 0xF0]))
    }
}
