import Base
import JSON
import Kubelet
import Objects
import Testing

/// A machine that is switched off in order, with `keepPodsOnShutdown: false`.
@Suite struct ShutdownTests {
    private func world(_ pods: JSON...) -> World {
        let world = World { $0.keepsPodsOnShutdown = false }
        world.run(for: .seconds(1))
        for pod in pods { world.apply(pod) }
        world.run(for: .seconds(1))
        return world
    }

    @Test func itsPodsEndAndSayWhyBeforeItMayGo() {
        let world = world(makePod())
        let before = world.now
        world.send(.shutdown(grace: .seconds(30), criticalGrace: .seconds(10)))
        world.run(for: .seconds(5))
        let status = world.pod("web")?.status
        #expect(status?["phase"] == "Failed")
        #expect(status?["reason"] == "Terminated")
        #expect(
            status?["message"] == "Pod was terminated in response to imminent node shutdown.")
        #expect(world.pod("web")?.condition("DisruptionTarget")?.isTrue == true)
        #expect(world.runtime.trace.contains("stop web 20"))
        #expect(world.podsEndedAt.map { $0 - before < .seconds(1) } == true)
        let node = world.objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init)
        #expect(node?.condition("Ready")?.json["message"] == "node is shutting down")
        #expect(node?.isReady == false)
    }

    @Test func aPodWhoseContainersEndWellHasSucceededWhoeverEndedIt() {
        let world = world(makePod())
        world.runtime.behaviours["web"] = .init(termExitCode: 0)
        world.send(.shutdown(grace: .seconds(30), criticalGrace: .seconds(10)))
        world.run(for: .seconds(5))
        #expect(world.pod("web")?.phase == "Succeeded")
        #expect(world.pod("web")?.status["reason"] == nil)
        #expect(world.pod("web")?.condition("DisruptionTarget")?.isTrue == true)
        #expect(world.brokenRules.isEmpty, "\(world.brokenRules)")
    }

    @Test func criticalPodsEndLastAndNobodyGetsMoreThanThereIs() {
        let world = world(
            makePod("web"), makePod("log", spec: [
                "priority": 2_000_000_000, "containers": [["name": "log", "image": "busybox"]],
            ]))
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.send(.shutdown(grace: .seconds(9), criticalGrace: .seconds(4)))
        world.run(for: .seconds(4))
        #expect(world.runtime.trace.contains("stop web 5"))
        #expect(!world.runtime.trace.contains { $0.hasPrefix("stop log") })
        #expect(world.podsEndedAt == nil)
        world.run(for: .seconds(2))
        #expect(world.runtime.trace.contains("stop log 4"))
        #expect(world.podsEndedAt != nil)
    }

    @Test func whatIsDeletedMeanwhileHasNoMoreTime() {
        let world = world(makePod())
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        world.delete("web")
        world.run(for: .seconds(1))
        world.send(.shutdown(grace: .seconds(3), criticalGrace: .zero))
        world.run(for: .seconds(4))
        #expect(world.pod("web") == nil)
        #expect(world.podsEndedAt != nil)
    }

    @Test func noPodIsTakenAnyMore() {
        let world = world()
        world.send(.shutdown(grace: .seconds(3), criticalGrace: .zero))
        #expect(world.podsEndedAt != nil, "there was none")
        world.apply(makePod())
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.status["reason"] == "NodeShutdown")
        #expect(world.pod("web")?.phase == "Failed")
    }
}
