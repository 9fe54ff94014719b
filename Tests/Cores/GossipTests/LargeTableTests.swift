import Base
import Gossip
import Testing

/// Entries that no datagram holds, and tables of Kubernetes' largest size.
struct LargeTableTests {
    private func service(endpoints: Int, revision: UInt64 = 1) -> AssignmentEntry {
        let all = (0..<endpoints).map {
            ServiceAssignment.ManualEndpoint(
                address: "10.1.\($0 / 250).\($0 % 250)", hostname: "host-\($0)")
        }
        return AssignmentEntry(
            key: .service("default", "large"), revision: revision,
            value: .service(ServiceAssignment(manualEndpoints: all)))
    }

    @Test(arguments: [100, 1_000, 20_000])
    func `a large entry reaches every node at once, and one that was away later`(count: Int) {
        var mesh = VirtualMesh(5, seed: 1)
        mesh.assemble()
        mesh.machines[4].losesDatagrams = true
        mesh.run(for: .seconds(10))
        let entry = service(endpoints: count)
        mesh.step(0, .publish(entry))
        mesh.run(for: .milliseconds(50))
        #expect(mesh.machines.map { $0.core.table[entry.key] == entry }.prefix(4).allSatisfy { $0 })
        mesh.machines[4].losesDatagrams = false
        #expect(mesh.run(within: .seconds(15)) { $0.isWhole && $0.tablesAgree } != nil)
    }

    @Test func `a large entry that changes quickly is pushed in its newest version`() {
        var pair = ExchangeTests.Pair()
        pair.introduce()
        pair.step(0, .wake)
        pair.messages = []
        for revision in 1...50 as ClosedRange<UInt64> {
            pair.step(0, .publish(service(endpoints: 200, revision: revision)))
        }
        pair.step(0, .wake)
        #expect(pair.messages.count == 1)
        #expect(pair.cores[1].table.sortedEntries.map(\.revision) == [50])
    }

    @Test func `a newcomer gets 160,000 entries, and one more costs little`() {
        var pair = ExchangeTests.Pair()
        pair.introduce()
        for number in 0..<160_000 { pair.step(0, .publish(Samples.entry(number))) }
        for _ in 0..<12 { pair.step(1, .compare) }
        #expect(pair.cores[1].table.count == 160_000)
        pair.step(0, .publish(Samples.entry(160_000)))
        pair.messages = []
        pair.step(1, .compare)
        #expect(pair.cores[1].table.count == 160_001)
        #expect(pair.messages.map(\.count).reduce(0, +) < 64 << 10)
    }
}
