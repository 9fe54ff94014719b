import Base
import Services
import Testing

@Suite struct HashTrieTests {
    @Test(arguments: [10, 3_000]) func `it agrees with a dictionary, and so do old copies`(
        keys: Int
    ) {
        var random = Random(seed: UInt64(keys))
        var (trie, model) = (HashTrie<Int, UInt64>(), [Int: UInt64]())
        for round in 0..<40 {
            let (oldTrie, oldModel) = (trie, model)
            for _ in 0..<(round.isMultiple(of: 2) ? 300 : 2) {
                let key = Int(random.next() % UInt64(keys))
                let value = [nil, 1, 2, 3][Int(random.next() % 4)] as UInt64?
                (trie[key], model[key]) = (value, value)
            }
            #expect((0..<keys).allSatisfy { trie[$0] == model[$0] && oldTrie[$0] == oldModel[$0] })
            let differing = Set((0..<keys).filter { model[$0] != oldModel[$0] })
            #expect(trie.keys(differingFrom: oldTrie) == differing)
            #expect(oldTrie.keys(differingFrom: trie) == differing)
            var visited: [Int: UInt64] = [:]
            trie.visit { visited[$0] = $1 }
            #expect(visited == model && trie.count == model.count)
        }
    }

    private struct Colliding: Hashable {
        var number: Int
        func hash(into hasher: inout Hasher) {}
    }

    @Test func `keys with one hash stay apart`() {
        var trie = HashTrie<Colliding, Int>()
        for number in 0..<100 { trie[Colliding(number: number)] = number }
        #expect((0..<100).allSatisfy { trie[Colliding(number: $0)] == $0 })
    }
}
