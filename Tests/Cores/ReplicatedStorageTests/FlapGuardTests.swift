import Base
import JSON
import ReplicatedStorage
import Testing

@Suite struct FlapGuardTests {
    /// What n1 does, which probes n2. Without `osds`, a look at Ceph hangs.
    private func actions(
        _ osds: String?, isFlapping: Bool = false, isRebuilding: Bool = false, seconds: Int64 = 60,
        ports: (Int64) -> [OSDPorts] = { _ in [.closed, .open] },
        change: (inout StorageView, inout LocalStorage) -> Void = { _, _ in }
    ) -> Set<String> {
        var core = StorageCore(node: "n1", address: "10.0.0.1")
        var (view, local) = (StorageView(), LocalStorage())
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        (view.cluster, view.report) = (.of(3), StorageReport(.of(3), osds.map { state($0) }))
        (local.member, local.hasMonitor, local.isInQuorum) = (view.cluster?["n1"], true, true)
        (local.running, local.osdState, local.isConfigured) = ([.osd, .monitor], "active", true)
        change(&view, &local)
        local.cluster = view.cluster
        var seen: Set<String> = []
        for second in 0..<seconds {
            var inputs: [StorageInput] = [.view(view)]
            while !inputs.isEmpty {
                var out = Outbox<StorageEffect>()
                core.step(inputs.removeFirst(), at: .zero + .seconds(second), into: &out)
                for case .perform(let ticket, let action) in out.take() {
                    var response = StorageResponse.done
                    switch action {
                    case .inspectNode: response = .node(local)
                    case .inspectCeph:
                        guard let osds else { continue }
                        response = .ceph(
                            state(
                                osds, remapped: isRebuilding ? [["pgid": "1.0"]] : [],
                                bootEpoch: isFlapping ? 5 + second : 5))
                    case .probeOSDs: response = .ports(ports(second))
                    case .holdDown(let osd): seen.insert("hold \(osd)")
                    case .allowBoot(let osd), .markIn(let osd): seen.insert("lift \(osd)")
                    case .failMetadataServer(let node): seen.insert("fail \(node)")
                    case .warn(let warning): seen.insert("report \(warning.uid)")
                    default: break
                    }
                    inputs.append(.finished(ticket, .success(response)))
                }
            }
        }
        return seen
    }

    @Test func `an unreachable OSD is held down and reported`() {
        #expect(actions("uuu") == ["hold 2", "report n2"])
        #expect(actions("uuU") == ["hold 2", "report n2"])
        #expect(actions("uuD") == ["report n2"])
    }

    @Test func `so is one that flaps too fast to be seen up`() {
        #expect(actions("uud", isFlapping: true) == ["hold 2", "report n2"])
    }

    @Test func `a new outage is probed fast, however long the last one took`() {
        let seen = actions(
            "uuu", seconds: 390,
            ports: { $0 < 300 ? [.closed, .closed] : [$0 < 335 ? .open : .closed, .open] },
            change: { view, _ in view.report = StorageReport(.of(3), state("uuD")) })
        #expect(seen.contains("hold 2"))
    }

    @Test func `lost packets, a stopped OSD and a dead node are no firewall`() {
        #expect(actions("uuu", ports: { [$0 % 20 < 10 ? .timedOut : .open, .open] }) == [])
        #expect(actions("uud") == [])
        #expect(actions("uuu", change: { view, _ in view.alive = ["n1"] }) == [])
    }

    @Test(arguments: ["uuu", nil])
    func `a node that reaches nobody holds nobody down, and reports itself`(osds: String?) {
        #expect(actions(osds, ports: { _ in [.timedOut, .timedOut] }) == ["report n1"])
    }

    @Test func `a copy that is needed is not held down`() {
        #expect(actions("duu") == ["report n2"])
        #expect(actions("duD") == ["lift 2", "report n2"])
    }

    @Test func `during a rebuild, only an OSD that flaps is held down`() {
        #expect(actions("uuu", isRebuilding: true) == ["report n2"])
        #expect(actions("uuu", isFlapping: true, isRebuilding: true) == ["hold 2", "report n2"])
        #expect(actions("uuD", isRebuilding: true) == ["report n2"])
    }

    @Test func `enabling storage again does not lift the node's flag`() {
        let seen = actions(
            "uDu", ports: { _ in [.open, .open] },
            change: { $1.goal = .store(OSDDisk(bytes: 11 << 30), uuid: "u1", asDefault: false) })
        #expect(seen == [])
    }

    @Test func `the report says how to remove a held node that is lost`() {
        let problems = StorageReport(.of(3), state("uuD")).problems
        #expect(problems.contains { $0.contains("3326") && $0.contains("storage disable n2") })
    }

    @Test(
        arguments: [
            (.requested, "uuo", 1), (.requested, "uuD", 2), (.requested, "uud", 2),
            (.forced, "uud", 1), (.approved, "uuD", 1),
        ] as [(StorageMember.Stage, String, Int)])
    func `the report names an OSD's problem only if its removal waits for it`(
        stage: StorageMember.Stage, osds: String, count: Int
    ) {
        var cluster = StorageCluster.of(3)
        cluster["n2"]?.removal = stage
        let problems = StorageReport(cluster, state(osds)).problems
        #expect(problems.count { $0.contains("on n2") } == count)
    }

    @Test func `a flag is lifted once the OSD is reached, whoever set it`() {
        #expect(actions("uuD", ports: { _ in [.open, .open] }) == ["lift 2"])
    }

    @Test func `so is that of a node whose removal waits for the OSD`() {
        let seen = actions(
            "uuD", ports: { _ in [.open, .open] },
            change: { view, _ in
                view.cluster?["n2"]?.removal = .requested
                view.report = view.cluster.map { StorageReport($0, state("uuD")) }
            })
        #expect(seen == ["lift 2"])
    }

    @Test func `so is one that the coordinator reports as an outage`() {
        let seen = actions(
            "uuD", ports: { _ in [.open, .open] },
            change: { view, _ in view.report = StorageReport(.of(3), state("uud")) })
        #expect(seen == ["lift 2"])
    }

    @Test(arguments: [("dDu", ["lift 1"]), ("uDu", [])] as [(String, Set<String>)])
    func `a node lifts its own flag only if its copy is needed`(osds: String, lifts: Set<String>) {
        let seen = actions(
            osds, ports: { _ in [.open, .open] }, change: { $1.osdState = "preboot" })
        #expect(seen == lifts)
    }

    @Test func `a standby replaces the metadata server beside an OSD that is held down`() {
        func share(_ view: inout StorageView, _: inout LocalStorage) {
            view.cluster?.isSharing = true
        }
        #expect(actions("uuD", change: share).contains("fail n2"))
        #expect(!actions("duu", change: share).contains("fail n2"))
    }
}
