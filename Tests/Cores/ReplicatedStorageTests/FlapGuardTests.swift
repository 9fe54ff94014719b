import Base
import ReplicatedStorage
import Testing

@Suite struct FlapGuardTests {
    /// What n1, which probes n2, does in a minute. A capital letter is an OSD with `noup`.
    private func actions(
        _ osds: String, isOpen: (Int64) -> Bool = { _ in false },
        change: (inout StorageView, inout LocalStorage) -> Void = { _, _ in }
    ) -> Set<String> {
        var core = StorageCore(node: "n1", address: "10.0.0.1")
        var (view, local) = (StorageView(), LocalStorage())
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        (view.cluster, view.report) = (.of(3), StorageReport(.of(3), state(osds)))
        (local.member, local.hasMonitor, local.isInQuorum) = (view.cluster?["n1"], true, true)
        (local.running, local.osdState, local.isConfigured) = ([.osd, .monitor], "active", true)
        change(&view, &local)
        local.cluster = view.cluster
        var seen: Set<String> = []
        for second in Int64(0)..<60 {
            var inputs: [StorageInput] = [.view(view)]
            while !inputs.isEmpty {
                var out = Outbox<StorageEffect>()
                core.step(inputs.removeFirst(), at: .zero + .seconds(second), into: &out)
                for case .perform(let ticket, let action) in out.take() {
                    var response = StorageResponse.done
                    switch action {
                    case .inspectNode: response = .node(local)
                    case .inspectCeph: response = .ceph(state(osds))
                    case .probeOSD: response = .probe(isOpen: isOpen(second))
                    case .setNoUp(let osd, let isSet):
                        seen.insert("\(isSet ? "hold" : "lift") \(osd)")
                    case .markDown, .holdDown: seen.insert("down")
                    case .failMetadataServer(let node): seen.insert("fail \(node)")
                    case .warn(let warning): seen.insert(warning.reason)
                    default: break
                    }
                    inputs.append(.finished(ticket, .success(response)))
                }
            }
        }
        return seen
    }

    @Test func `an unreachable OSD is flagged and reported, and Ceph decides whether it is down`() {
        #expect(actions("uuu") == ["hold 2", "OSDUnreachable"])
        #expect(actions("uuD") == ["OSDUnreachable"])
    }

    @Test func `single failures, a stopped OSD and a dead node are no firewall`() {
        #expect(actions("uuu", isOpen: { $0 % 20 >= 5 }) == [])
        #expect(actions("uud") == [])
        #expect(actions("uuu", change: { view, _ in view.alive = ["n1"] }) == [])
    }

    @Test func `a copy that is needed is not held down`() {
        #expect(actions("duu") == ["OSDUnreachable"])
        #expect(actions("duD") == ["lift 2", "OSDUnreachable"])
    }

    @Test func `a flag is lifted once the OSD is reached, whoever set it`() {
        #expect(actions("uuD", isOpen: { _ in true }) == ["lift 2"])
    }

    @Test(arguments: [("dDu", ["lift 1"]), ("uDu", [])] as [(String, Set<String>)])
    func `a node lifts its own flag only if its copy is needed`(osds: String, lifts: Set<String>) {
        let seen = actions(osds, isOpen: { _ in true }, change: { $1.osdState = "preboot" })
        #expect(seen == lifts)
    }

    @Test func `a standby replaces the metadata server once Ceph has marked the OSD down`() {
        func share(_ view: inout StorageView, _: inout LocalStorage) {
            view.cluster?.isSharing = true
        }
        #expect(actions("uuD", change: share).contains("fail n2"))
        #expect(!actions("uuU", change: share).contains("fail n2"))
    }
}
