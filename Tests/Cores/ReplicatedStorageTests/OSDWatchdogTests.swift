import Base
import ReplicatedStorage
import Testing

@Suite struct OSDWatchdogTests {
    /// How things are on n1 in one second.
    private struct Moment {
        var osdState: String? = "booting"
        var isInQuorum = true
        var removal: StorageMember.Stage?
        var reported = "udu"
        var mapped: String? = "udu"
        static let healthy = Moment(osdState: "active", reported: "uuu", mapped: "uuu")
    }

    private func restarts(_ script: (Int64) -> Moment) -> [Int64] {
        let (stops, events) = run(script)
        #expect(events == stops.map { _ in "OSDRestarted" })
        return stops
    }

    /// The minutes of an hour in which n1 stops its OSD, which it must start again, and its Events.
    private func run(_ script: (Int64) -> Moment) -> (stops: [Int64], events: [String]) {
        var core = StorageCore(node: "n1", address: "10.0.0.1")
        var (view, local) = (StorageView(), LocalStorage())
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        (view.cluster, local.cluster, local.isConfigured) = (.of(3), .of(3), true)
        (local.member, local.hasMonitor) = (view.cluster?["n1"], true)
        local.running = [.osd, .monitor]
        var (stops, events) = ([Int64](), [String]())
        for second in Int64(0)..<3600 {
            let moment = script(second / 60)
            var cluster = StorageCluster.of(3)
            cluster["n1"]?.removal = moment.removal
            (view.cluster, local.cluster) = (cluster, cluster)
            view.report = StorageReport(cluster, state(moment.reported))
            (local.osdState, local.isInQuorum) = (moment.osdState, moment.isInQuorum)
            var inputs: [StorageInput] = [.view(view)]
            while !inputs.isEmpty {
                var out = Outbox<StorageEffect>()
                core.step(inputs.removeFirst(), at: .zero + .seconds(second), into: &out)
                for case .perform(let ticket, let action) in out.take() {
                    var result = StorageResult.success(.done)
                    switch action {
                    case .inspectNode: result = .success(.node(local))
                    case .inspectCeph:
                        result =
                            moment.mapped.map { .success(.ceph(state($0))) }
                            ?? .failure(StorageError("timeout"))
                    case .stop(.osd):
                        local.running.remove(.osd)
                        stops.append(second / 60)
                    case .start(.osd): local.running.insert(.osd)
                    case .refreshOSD: events.append("refreshed")
                    case .warn(let warning): events.append(warning.reason)
                    default: break
                    }
                    inputs.append(.finished(ticket, result))
                }
            }
        }
        #expect(local.running.contains(.osd))
        return (stops, events)
    }

    @Test func `an OSD that stays down is restarted after a minute, then ever later`() {
        #expect(restarts { _ in Moment() } == [1, 3, 7, 15, 31])
    }

    @Test func `so is one whose node is being removed`() {
        #expect(restarts { _ in Moment(removal: .requested) } == [1, 3, 7, 15, 31])
    }

    @Test func `one that hangs is restarted, also soon after its last restart`() {
        let hung: Set<Int64> = [5, 6, 9, 10]
        #expect(restarts { hung.contains($0) ? Moment(osdState: nil) : .healthy } == [6, 10])
    }

    @Test func `one that is slow to open its disk gets its time`() {
        #expect(restarts { Moment(osdState: $0 < 30 ? nil : "booting") }.first == 31)
    }

    @Test func `one that cannot reach its peers is reported, and not restarted`() {
        let (stops, events) = run { _ in Moment(osdState: "waiting_for_healthy") }
        #expect(stops == [] && Set(events) == ["OSDUnreachable"])
    }

    @Test func `one that has missed that it is down is told, and not restarted`() {
        let (stops, events) = run { _ in Moment(osdState: "active") }
        #expect(stops == [] && Set(events) == ["refreshed"])
    }

    @Test func `a wrong report restarts nothing`() {
        #expect(restarts { _ in Moment(mapped: "uuu") } == [])
        #expect(restarts { _ in Moment(mapped: nil) } == [])
    }

    @Test func `nor does a partition, or another node's outage`() {
        #expect(restarts { _ in Moment(isInQuorum: false) } == [])
        #expect(restarts { _ in Moment(reported: "uud", mapped: "uud") } == [])
    }
}
