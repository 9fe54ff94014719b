import Base
import Store
import Testing

@Suite struct NewDocumentsTests {
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `what was written after a revision is found, however the tree was rebuilt`(
        seed: UInt64
    ) throws {
        var random = Random(seed: seed)
        var store = StoreCore()
        let origin = try #require(MachineName("machine-1"))
        let range = KeyRange.resource(group: "", resource: "b")
        for number in 1...6_000 as ClosedRange<UInt64> {
            let key = Key(
                group: "", resource: ["a", "b", "c"][random.below(3)], name: "\(random.below(500))")
            // The tree grows and shrinks in turns, so that nodes split, lend and merge.
            let isDeleted = random.below(10) < (number / 1_500 % 2 == 0 ? 1 : 8)
            let transaction = Transaction(
                id: CommandID(origin: origin, epoch: 1, sequence: number), preconditions: [],
                operations: [isDeleted ? .delete(key) : .put(key, [1])])
            _ = store.apply(transaction.encode(), index: number)
            guard number % 10 == 0 else { continue }
            let age = min(store.revision.number, UInt64(random.below(60)))
            let since = Revision(store.revision.number - age)
            var found: [Key] = []
            store.snapshot.forEach(in: range, writtenAfter: since) { key, _ in found.append(key) }
            let expected = store.snapshot.list(range).filter { $0.document.modRevision > since }
            try #require(found == expected.map(\.key))
        }
        store.checkInvariants()
    }
}
