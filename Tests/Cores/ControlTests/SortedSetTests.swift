import Base
import Control
import Testing

@Suite struct SortedSetTests {
    @Test(arguments: [1, 2, 3] as [UInt64])
    func `it agrees with a set that is sorted, as it grows and shrinks`(seed: UInt64) {
        var random: Random = Random(seed: seed)
        var (set, model): (SortedSet<Int>, Set<Int>) = (SortedSet(), [])
        for step in 0..<6_000 {
            let element: Int = random.below(600)
            if step < 2_000, random.chance(0.8) {
                set.insert(element)
                model.insert(element)
            } else {
                set.remove(element)
                model.remove(element)
            }
            guard step % 50 == 0 else { continue }
            let (sorted, start): ([Int], Int) = (model.sorted(), random.below(600))
            #expect(Array(set) == sorted)
            #expect(set.count == model.count && set.isEmpty == model.isEmpty)
            #expect(Array(set.elements(after: start)) == sorted.filter { $0 > start })
        }
    }
}
