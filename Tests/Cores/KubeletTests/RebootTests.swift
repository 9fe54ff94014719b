import Base
import JSON
import Kubelet
import Objects
import Testing

/// An orderly shutdown with the default settings.
@Suite struct RebootTests {
    private let world = World()

    private func shutDown(with pod: JSON) {
        world.run(for: .seconds(1))
        world.apply(pod)
        world.run(for: .seconds(1))
        world.send(.shutdown(grace: .seconds(30), criticalGrace: .seconds(10)))
    }

    private func isStopped(after milliseconds: Int64) -> Bool {
        world.run(for: .milliseconds(milliseconds))
        return world.runtime.trace.contains { $0.hasPrefix("stop web") }
    }

    private func shutDownWithReplica(isReplaced: Bool) throws {
        var pod = makePod()
        pod["metadata"]?["ownerReferences"] = [["kind": "ReplicaSet", "controller": true]]
        shutDown(with: pod)
        guard isReplaced else { return }
        var marked = try #require(world.pod("web"))
        let notice = Condition(type: "DisruptionTarget", status: "True", reason: Pod.handoverReason)
        let conditions = (marked.conditions + [notice]).map(\.json)
        marked.json["status"]?["conditions"] = .array(conditions)
        world.put(marked.key, marked.json)
    }

    @Test(arguments: [500, 5_000] as [Int64])
    func `a Pod restarts after the boot, even if the power fails midway`(milliseconds: Int64) {
        shutDown(with: makePod())
        #expect(isStopped(after: milliseconds) == (milliseconds > 1_000))
        #expect(world.pod("web")?.condition("Ready")?.reason == "NodeShutdown")
        #expect((world.podsEndedAt != nil) == (milliseconds > 1_000))
        world.cutPower()
        world.run(for: .seconds(3))
        #expect(world.pod("web")?.isReady == true && world.brokenRules.isEmpty)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 1)
    }

    @Test func `a Pod that runs to completion fails, as in Kubernetes`() {
        shutDown(with: makePod(spec: ["restartPolicy": "OnFailure"]))
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.hasEndedByShutdown == true)
    }

    @Test(arguments: [("VolumeNotRevocable", true), ("PinnedToNode", false)])
    func `so does one that only its volume pins, to run elsewhere`(reason: String, ends: Bool) {
        var pod = makePod()
        let pinned = Condition(type: Mobility.conditionType, status: "False", reason: reason)
        pod[path: ["status", "conditions"]] = [pinned.json]
        shutDown(with: pod)
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.hasEndedByShutdown == ends)
    }

    @Test func `a Pod that arrives meanwhile waits for the boot`() {
        shutDown(with: makePod())
        world.apply(makePod("late"))
        world.run(for: .seconds(5))
        #expect(world.pod("late")?.phase == "Pending" && world.podsEndedAt != nil)
        world.cutPower()
        world.run(for: .seconds(3))
        #expect(world.pod("late")?.isReady == true)
    }

    @Test func `a replica runs until a second after the leader deletes it`() throws {
        try shutDownWithReplica(isReplaced: true)
        #expect(!isStopped(after: 10_000) && world.pod("web")?.isReady == true)
        world.delete("web")
        #expect(!isStopped(after: 900))
        #expect(isStopped(after: 1_000) && world.pod("web") == nil && world.podsEndedAt != nil)
    }

    @Test(arguments: [(false, 4_000), (true, 16_000)] as [(Bool, Int64)])
    func `it does not wait past the shutdown's time`(isReplaced: Bool, time: Int64) throws {
        try shutDownWithReplica(isReplaced: isReplaced)
        #expect(!isStopped(after: time - 100))
        #expect(isStopped(after: 1_000) && world.podsEndedAt != nil)
    }
}
