import Base
import JSON
import Kubelet
import Leases
import Objects
import Testing

@Suite struct FencingTests {
    private func running(_ world: World) -> Int {
        world.runtime.containers.values.count { $0.state.phase == .running }
    }

    /// Five seconds, less twice a drift of a tenth.
    private static let lease = Span.milliseconds(4_132)

    @Test func aFencedPodStartsWithTheFirstContactAndUnderGuard() {
        let world = World()
        world.apply(makeFencedPod())
        world.run(for: .seconds(2))
        #expect(running(world) == 0)
        world.contact(world.now)
        world.run(for: .seconds(1))
        #expect(running(world) == 1)
        #expect(world.guarded.map(\.id) == ["uid-web"])
        #expect(world.unguarded.isEmpty)
    }

    @Test func aMachineWithoutContactStopsFencedPodsAloneAndStartsThemAgainWithIt() {
        let world = World()
        world.apply(makeFencedPod("db"))
        world.apply(makePod("web"))
        world.contact(world.now)
        world.run(for: Self.lease - .milliseconds(100))
        #expect(running(world) == 2)
        world.run(for: .milliseconds(200))
        #expect(running(world) == 1)
        world.run(for: .minutes(1))
        #expect(world.pod("db")?.isReady == false)
        #expect(world.pod("web")?.isReady == true)
        world.contact(world.now)
        world.run(for: .seconds(2))
        #expect(world.pod("db")?.isReady == true)
        #expect(world.status(of: "web", in: "db")?["restartCount"] == 1)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 0)
    }

    @Test func contactKeepsItAliveAndTheGuardHearsOfItNowAndThen() {
        let world = World()
        world.apply(makeFencedPod())
        var told: Set<Instant> = []
        for _ in 0..<100 {
            world.contact(world.now)
            world.run(for: .milliseconds(100))
            told.formUnion(world.guarded.map(\.end))
        }
        #expect(running(world) == 1)
        #expect(world.status(of: "web", in: "web")?["restartCount"] == 0)
        #expect((20...30).contains(told.count))
        // The last contact that counted may be a sixteenth of a lease old.
        world.run(for: Self.lease - .milliseconds(500))
        #expect(running(world) == 1)
        world.run(for: .milliseconds(600))
        #expect(running(world) == 0)
    }

    @Test func tolerationsDelayOrPreventTheEnd() {
        let world = World()
        for (name, seconds) in [("later", JSON.integer(20)), ("never", nil)] {
            var toleration: JSON = [
                "key": "node.kubernetes.io/unreachable", "operator": "Exists",
                "effect": "NoExecute",
            ]
            toleration["tolerationSeconds"] = seconds
            world.apply(makeFencedPod(name, spec: ["tolerations": [toleration]]))
        }
        world.contact(world.now)
        world.run(for: .seconds(20))
        #expect(running(world) == 2)
        world.run(for: .seconds(2))
        #expect(running(world) == 1)
        #expect(world.pod("never")?.isReady == true)
    }

    @Test func aNewDaemonLeavesWhatRunsToTheGuardUntilItHasContact() {
        let world = World()
        world.apply(makeFencedPod())
        world.contact(world.now)
        world.run(for: .seconds(1))
        let guarded = world.guarded
        world.restartDaemon()
        world.run(for: .seconds(1))
        #expect(running(world) == 1)
        #expect(world.guarded == guarded, "it does not know better")
        world.contact(world.now)
        world.run(for: .seconds(4))
        #expect(running(world) == 1)
        world.restartDaemon()
        world.run(for: .seconds(5))
        #expect(running(world) == 0, "nobody renewed the lease")
    }

    @Test(arguments: [false, true])
    func `a new daemon renews leases while its runtime is silent`(isDeleted: Bool) {
        let world = World()
        world.apply(makeFencedPod())
        world.contact(world.now)
        world.run(for: .seconds(1))
        world.restartDaemon(hasRuntime: false)
        if isDeleted { world.forceDelete("web") }
        for _ in 0..<20 {
            world.run(for: .seconds(1))
            world.contact(world.now)
        }
        #expect(!world.core.hasAdoptedPods)
        #expect(running(world) == (isDeleted ? 0 : 1))
        world.run(for: .seconds(5))
        #expect(running(world) == 0, "the lease has ended")
    }

    @Test func theOnlyVoterNeedsNoGuard() {
        let world = World()
        world.apply(makeFencedPod())
        world.contact(.distantFuture)
        world.run(for: .minutes(1))
        #expect(running(world) == 1)
        #expect(world.guarded.isEmpty)
        world.contact(world.now)
        #expect(world.guarded.map(\.end) == [world.now + Self.lease + .nanoseconds(231_300)])
        world.run(for: Self.lease + .milliseconds(200))
        #expect(running(world) == 0, "another one votes now")
    }

    @Test(arguments: [false, true])
    func `a daemon on trial keeps the restart notice in force`(hasPassed: Bool) {
        let world = World()
        world.apply(makeFencedPod())
        world.contact(world.now)
        world.run(for: .seconds(1))
        world.send(.stopping)
        world.run(for: .seconds(1))
        world.restartDaemon()
        world.send(.onTrial(true))
        for second in 0..<6 {
            if hasPassed, second == 3 { world.send(.onTrial(false)) }
            world.contact(world.now)
            world.run(for: .seconds(1))
        }
        let node = world.objects[ObjectKey(.nodes, name: world.configuration.nodeName)]
        #expect((Node(node ?? [:]).restartNotice == nil) == hasPassed)
        world.run(for: .seconds(26))
        #expect(running(world) == (hasPassed ? 0 : 1))
        world.run(for: .seconds(3))
        #expect(running(world) == 0)
    }

    @Test func `a daemon on trial gets no longer lease than the leader knows of`() {
        let world = World()
        world.send(.onTrial(true))
        world.apply(makeFencedPod())
        world.contact(world.now)
        world.run(for: .seconds(1))
        #expect(running(world) == 1)
        world.run(for: Self.lease)
        #expect(running(world) == 0)
    }
}
