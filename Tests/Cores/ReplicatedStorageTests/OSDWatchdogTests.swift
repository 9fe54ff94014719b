import Base
import ReplicatedStorage
import Testing

@Suite struct OSDWatchdogTests {
    /// How things are on n1 in one second.
    private struct Moment {
        var osdState: String? = "booting"
        var isInQuorum = true
        var reported = "udu"
        var mapped: String? = "udu"
        static let healthy = Moment(osdState: "active", reported: "uuu", mapped: "uuu")
    }

    /// The minutes in which n1 restarts its OSD. Each time it must start it again, and say so.
    private func restarts(within minutes: Int64 = 60, _ script: (Int64) -> Moment) -> [Int64] {
        var core = StorageCore(node: "n1", address: "10.0.0.1")
        var (view, local) = (StorageView(), LocalStorage())
        (view.isCurrent, view.hasLeader, view.alive) = (true, true, ["n0", "n1", "n2"])
        (view.cluster, local.cluster, local.isConfigured) = (.of(3), .of(3), true)
        (local.member, local.hasMonitor) = (view.cluster?["n1"], true)
        local.running = [.osd, .monitor]
        var (stops, events) = ([Int64](), 0)
        for second in 0..<minutes * 60 {
            let moment = script(second / 60)
            view.report = StorageReport(.of(3), state(moment.reported))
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
                    case .warn: events += 1
                    default: break
                    }
                    inputs.append(.finished(ticket, result))
                }
            }
        }
        #expect(local.running.contains(.osd) && events == stops.count)
        return stops
    }

    @Test func `an OSD that stays down is restarted after a minute, and only once`() {
        #expect(restarts { _ in Moment() } == [1])
    }

    @Test func `so is one that hangs`() {
        #expect(restarts { $0 < 5 ? .healthy : Moment(osdState: nil) } == [6])
    }

    @Test func `it is restarted again only if it was up for ten minutes in between`() {
        #expect(restarts { (2..<9).contains($0) ? .healthy : Moment() } == [1])
        #expect(restarts { (2..<15).contains($0) ? .healthy : Moment() } == [1, 16])
    }

    @Test func `one that is slow to open its disk gets its time`() {
        #expect(restarts { Moment(osdState: $0 < 30 ? nil : "booting") } == [31])
    }

    @Test func `a wrong report restarts nothing`() {
        #expect(restarts { _ in Moment(mapped: "uuu") } == [])
        #expect(restarts { _ in Moment(mapped: nil) } == [])
        #expect(restarts { Moment(mapped: $0 < 20 ? "uuu" : "udu") } == [20])
    }

    @Test func `nor does a partition, or another node's outage`() {
        #expect(restarts { _ in Moment(isInQuorum: false) } == [])
        #expect(restarts { _ in Moment(reported: "uud", mapped: "uud") } == [])
    }
}
