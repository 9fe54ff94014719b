import Base
import Control
import JSON
import Objects
import Testing

/// How a new leader's controllers come to know what the Store holds.
@Suite struct LoadingTests {
    private let configuration = ControlHarness.configuration()

    private func pod(_ name: String, node: String, version: Int) -> (ObjectKey, StoredObject) {
        let json: JSON = [
            "apiVersion": "v1", "kind": "Pod",
            "metadata": [
                "name": .string(name), "namespace": "default", "uid": .string("uid-\(name)"),
                "resourceVersion": .string(String(version)),
            ],
            "spec": ["nodeName": .string(node), "containers": []],
        ]
        return (ObjectKey(.pods, namespace: "default", name: name), StoredObject(json))
    }

    @Test func nothingIsDecidedBeforeEverythingIsKnown() {
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        core.step(.started, at: .zero, into: &out)
        core.step(.loaded([pod("a", node: "gone", version: 1)]), at: .zero, into: &out)
        core.step(.peerStatus(MachineName("gone")!, .failed, since: .zero), at: .zero, into: &out)
        core.step(.wake, at: .zero, into: &out)
        #expect(out.isEmpty)
        #expect(core.deadline == nil)
        core.step(.synced, at: .zero, into: &out)
        #expect(!out.isEmpty)
    }

    /// Changes are told as they come; what is loaded behind them may be older or newer.
    @Test func changesMeanwhileCount() {
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        core.step(.started, at: .zero, into: &out)
        let (moved, later) = pod("moved", node: "b", version: 5)
        let (deleted, _) = pod("deleted", node: "a", version: 2)
        core.step(.loaded([pod("deleted", node: "a", version: 2)]), at: .zero, into: &out)
        core.step(.changed([(moved, later), (deleted, nil)]), at: .zero, into: &out)
        core.step(.loaded([pod("moved", node: "a", version: 3)]), at: .zero, into: &out)
        core.step(.synced, at: .zero, into: &out)
        #expect(core.state.pod(moved)?.nodeName == "b")
        #expect(core.state.pods(onNode: "a").isEmpty)
        #expect(core.state.pod(deleted) == nil)
        core.checkInvariants()
    }

    @Test func `a standby decides nothing, and then what a leader that loads would`() {
        func writes(_ inputs: [ControlInput]) -> [String] {
            var core = ControlCore(configuration: configuration, random: Random(seed: 1))
            var out = Outbox<ControlEffect>()
            for input in inputs + [.wake] { core.step(input, at: .zero, into: &out) }
            #expect(out.isEmpty && core.deadline == nil)
            core.step(.synced, at: .zero, into: &out)
            for _ in 0..<10 { core.step(.wake, at: .zero, into: &out) }
            core.checkInvariants()
            return out.take().compactMap { effect in
                if case .write(_, .delete(let key, _, _, _), _) = effect { key.name } else { nil }
            }
        }
        // Each lacks its owner, and is collected.
        let orphans = ["loaded", "deleted", "created"].map { name in
            let (key, object) = pod(name, node: "", version: 1)
            var json = object.json
            json[path: ["spec", "nodeName"]] = nil
            json[path: ["metadata", "ownerReferences"]] = [
                ["apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone"]
            ]
            return (key, StoredObject(json))
        }
        let history: [ControlInput] = [
            .loaded(Array(orphans[..<2])), .changed([(orphans[1].0, nil), orphans[2]]),
        ]
        #expect(writes([.standby] + history + [.started]) == ["created", "loaded"])
        #expect(writes([.started] + history) == ["created", "loaded"])
        #expect(writes([.standby] + history + [.stopped, .started]) == [])
    }

    /// The value of a Pod is read from the text that the Store shares.
    @Test func aPodIsReadFromItsText() throws {
        let (key, object) = pod("a", node: "b", version: 7)
        var out = Outbox<ControlEffect>()
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        core.step(.started, at: .zero, into: &out)
        core.step(.loaded([(key, object)]), at: .zero, into: &out)
        let record = try #require(core.state.record(key))
        #expect(record.parse() == object.json)
        #expect(core.state.pod(key)?.parse().json == object.json)
        #expect(record.resourceVersion == 7)
    }

    @Test func `a large Store is reviewed over several steps, and none of it is left out`() {
        var configuration = configuration
        configuration.reviewsPerTurnMax = 2
        configuration.writesPerWakeMax = .max
        var core = ControlCore(configuration: configuration, random: Random(seed: 1))
        var out = Outbox<ControlEffect>()
        let pods = (1...7).map { number in
            let (key, object) = pod("p\(number)", node: "", version: number)
            var json = object.json
            json[path: ["metadata", "ownerReferences"]] = [
                ["apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "gone", "uid": "gone"]
            ]
            json[path: ["spec", "nodeName"]] = nil
            return (key, StoredObject(json))
        }
        var deleted: [String] = []
        func step(_ input: ControlInput) {
            core.step(input, at: .zero, into: &out)
            for case .write(_, .delete(let key, _, _, _), _) in out.take() {
                deleted.append(key.name)
            }
        }
        step(.started)
        step(.changed([(pods[0].0, pods[0].1)]))
        step(.loaded(Array(pods[1...])))
        step(.synced)
        #expect(deleted.count == 2)
        for _ in 0..<10 where core.deadline == .zero { step(.wake) }
        #expect(deleted.sorted() == pods.map(\.0.name))
    }
}
