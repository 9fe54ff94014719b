import Base
import Daemon
import Gossip
import Store
import Testing

@Suite struct RecallTests {
    private var recall = Recall()

    private func row(_ name: String, _ revision: UInt64) -> AssignmentEntry {
        AssignmentEntry(key: .service("default", name), revision: revision, value: .tombstone)
    }

    @Test mutating func `it waits while the node is catching up`() {
        recall.schedule(at: .zero + .seconds(30))
        let results = [(29, false), (30, true), (31, false), (32, false)].map {
            recall.isDue(isCatchingUp: $1, at: .zero + .seconds($0))
        }
        #expect(results == [false, false, true, false])
    }

    @Test mutating func `its rows give way to newer ones, and to all in the end`() {
        var table = AssignmentTable()
        for known in [row("a", 9), row("b", 1)] { table.merge(known) }
        let served = recall.begin(StoreCore().snapshot, rows: [row("a", 5), row("b", 5)], table)
        #expect(served == [row("b", 5)])
        recall.end(at: .zero)
        let restored = recall.nextRows(table, limit: 10, at: .zero + .seconds(10))
        #expect(restored == [row("b", 1)])
    }
}
