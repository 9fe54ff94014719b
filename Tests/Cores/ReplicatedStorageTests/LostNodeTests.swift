import Base
import ReplicatedStorage
import Testing

/// What the coordinator does while the storage node n2 is lost.
@Suite struct LostNodeTests {
    /// The seconds at which it begins each action.
    private func run(
        isLost: (_ second: Int64) -> Bool,
        fails: (StorageAction, _ second: Int64) -> Bool = { _, _ in false }
    ) -> (StorageAction) -> [Int64] {
        var (core, view) = (StorageCore(node: "n0", address: "10.0.0.0"), StorageView())
        (view.isCurrent, view.hasLeader, view.cluster) = (true, true, .of(3))
        view.cluster?.isSharing = true
        var (begun, inputs): ([(Int64, StorageAction)], [StorageInput]) = ([], [])
        for second: Int64 in 0..<120 {
            view.lost = isLost(second) ? ["n2"] : []
            view.alive = Set(["n0", "n1", "n2"]).subtracting(view.lost)
            var out = Outbox<StorageEffect>()
            for input in [.view(view)] + exchange(&inputs, with: []) {
                core.step(input, at: .zero + .seconds(second), into: &out)
            }
            for case .perform(let ticket, let action) in out.take() {
                begun.append((second, action))
                var result = StorageResult.success(.done)
                if case .inspectCeph = action { result = .success(.ceph(state("uuu"))) }
                if fails(action, second) { result = .failure(StorageError("timeout")) }
                inputs.append(.finished(ticket, result))
            }
        }
        return { action in begun.filter { $0.1 == action }.map(\.0) }
    }

    private let verdicts: [StorageAction] = [.markDown(osds: [2]), .failMetadataServer(node: "n2")]

    @Test func `a node that flaps does not keep the report from being renewed`() {
        let looks = run(isLost: { $0 % 8 >= 4 })(.inspectCeph(.images))
        #expect(looks.count { $0 > 10 } >= 5, "\(looks)")
    }

    @Test func `the report waits for the failover of one loss`() {
        let looks = run(isLost: { $0 >= 4 })(.inspectCeph(.images))
        #expect(looks.prefix(2) == [0, 14])
    }

    @Test(arguments: [0, 1]) func `only the verdict that has failed is repeated`(index: Int) {
        let times = run(isLost: { $0 >= 10 }, fails: { $0 == verdicts[index] && $1 < 13 })
        #expect(times(verdicts[index]) == [10, 12, 14] && times(verdicts[1 - index]) == [10])
    }

    @Test func `no verdict is repeated after the node's return, or for longer than a minute`() {
        func times(lost: Range<Int64>) -> [Int64] {
            run(isLost: lost.contains, fails: { action, _ in action == verdicts[0] })(verdicts[0])
        }
        #expect(times(lost: 10..<14) == [10, 12] && times(lost: 10..<120).last == 70)
    }
}
