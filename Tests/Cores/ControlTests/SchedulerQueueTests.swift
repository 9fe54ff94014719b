import Base
import Control
import JSON
import Objects
import Testing

@Suite struct SchedulerQueueTests {
    private static func object(_ json: JSON, version: Int) -> StoredObject {
        var json = json
        json[path: ["metadata", "uid"]] = json["metadata"]?["name"]
        json[path: ["metadata", "resourceVersion"]] = .string(String(version))
        return StoredObject(json)
    }

    @Test func `a change names the Pods that were tried, not those still in the queue`() {
        var configuration = ControlHarness.configuration()
        configuration.workPerTurnMax = 1
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        let keys = ["a", "b", "c"].map { ObjectKey(.pods, namespace: "default", name: $0) }
        let pods = keys.map { ($0, Self.object(SchedulerTests.pod($0.name), version: 1)) }
        for input: ControlInput in [.started, .loaded(pods), .synced] {
            core.step(input, at: .zero, into: &out)
        }
        let change = ObjectChange(key: ObjectKey(.csiNodes, name: "n"), old: nil, new: nil)
        var named = [Scheduler.keys(affectedBy: change, in: core.state)]
        for _ in 0..<20 {
            core.step(.wake, at: .zero, into: &out)
            let now = Scheduler.keys(affectedBy: change, in: core.state)
            if now != named.last { named.append(now) }
        }
        #expect(named == (0...3).map { Array(keys.prefix($0)) })
    }
}
