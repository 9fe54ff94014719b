import Base
import JSON
import ReplicatedStorage
import Testing

@Suite struct SnapshotGuardTests {
    private var view = StorageView()
    private var pool = PoolContents.of(["a": 1, "a@export": 1, "b": 1, "b@own": 1])
    private static let drop: [StorageAction] = [
        .listSnapshots, .evictWatchers(of: "a.export"), .removeImage("a.export"),
        .removeExportSnapshot(of: "a"),
    ]

    /// The node has no leader, and is not the coordinator.
    init() { view.cluster = .of(3) }

    /// What a node does whose OSD of 3 GiB holds so many MiB, at looks three seconds apart.
    private func actions(_ mebibytes: Int64..., failing: StorageAction? = nil) -> [StorageAction] {
        var core = StorageCore(node: "n1", address: "10.0.0.1")
        var done: [StorageAction] = []
        for (index, used) in mebibytes.enumerated() {
            var clients = LocalClients()
            clients.osdUsage = OSDUsage([
                "dev": ["total": .integer(3 << 30), "free": .integer((3_072 - used) << 20)]
            ])
            var inputs: [StorageInput] = [.view(view)]
            while let input = inputs.popLast() {
                var out = Outbox<StorageEffect>()
                core.step(input, at: .zero + .seconds(3 * Int64(index)), into: &out)
                for case .perform(let ticket, let action) in out.take() {
                    var result = StorageResult.success(.done)
                    switch action {
                    // These hang, which must delay nothing.
                    case .inspectNode, .inspectCeph, .listImages: continue
                    case .inspectClients: result = .success(.clients(clients))
                    case .warn(let warning): #expect(warning.reason == "SnapshotDropped")
                    default: done.append(action)
                    }
                    if action == .listSnapshots { result = .success(.images(pool)) }
                    if action == failing { result = .failure(StorageError("timeout")) }
                    inputs.append(.finished(ticket, result))
                }
            }
        }
        return done
    }

    @Test func `an export's snapshot stays until the OSD is nearly full`() {
        #expect(actions(2_150, 2_200) == [])
        #expect(actions(2_200, 2_250) == Self.drop)
    }

    @Test func `it goes sooner if the OSD fills fast`() {
        #expect(actions(900, 1_200, 1_500) == [])
        #expect(actions(1_200, 1_500, 1_800) == Self.drop)
    }

    @Test func `a drop that fails is repeated`() {
        let attempt = Array(Self.drop.prefix(3))
        #expect(actions(2_300, 2_300, failing: attempt.last) == attempt + attempt)
    }

    @Test mutating func `a full OSD is left alone until it grows`() {
        pool = .of(["a": 1])
        #expect(actions(2_400, 2_410, 2_420) == [.listSnapshots])
        #expect(actions(2_400, 2_420, 2_440) == [.listSnapshots, .listSnapshots])
        #expect(actions(2_400, 2_200, 2_240) == [.listSnapshots, .listSnapshots])
    }

    @Test mutating func `the coordinator cuts off a lost node's readers once, and not at once`() {
        view.lostClients = ["n0"]
        #expect(actions(0, 0, 0, 0) == [])
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n1"])
        #expect(actions(0) == [])
        #expect(actions(0, 0, 0, 0) == [.evictSnapshotReaders(nodes: ["n0"])])
    }
}
