import Base
import Objects
import Testing

struct EventNamesTests {
    @Test func `Names are sorted as their Events happened`() {
        var names = EventNames()
        var random = Random(seed: 1)
        let noon = WallTime(seconds: 1_797_854_400, nanoseconds: 5_000)
        var all = (0..<4).map { _ in names.next(noon, &random) }
        all.append(names.next(noon + .milliseconds(1), &random))
        // A clock that is set back changes nothing about what came first.
        all.append(names.next(WallTime(seconds: 7), &random))
        #expect(all == all.sorted())
        #expect(Set(all).count == 6)
        #expect(all.allSatisfy { $0.utf8.count == 16 && $0.hasPrefix("18f3") })
    }

    @Test func `Components that tell of an object at once use names of their own`() {
        let noon = WallTime(seconds: 1_797_854_400)
        var (first, second) = (EventNames(), EventNames())
        var (one, other) = (Random(seed: 1), Random(seed: 2))
        #expect(first.next(noon, &one) != second.next(noon, &other))
    }
}
