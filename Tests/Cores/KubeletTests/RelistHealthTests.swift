import Base
import Kubelet
import Objects
import Testing

/// A Node whose containers cannot be listed.
@Suite struct RelistHealthTests {
    private let world = World()

    init() {
        world.apply(makePod())
        world.run(for: .seconds(5))
        world.nodeReadiness = ["True"]
    }

    private var message: String? {
        world.objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init)?.condition("Ready")?
            .message
    }

    @Test(arguments: [false, true])
    func `lists that keep failing make it NotReady, and its Pods run on`(isDaemonNew: Bool) {
        let containers = world.runtime.containers.mapValues(\.state)
        world.runtime.listError = RuntimeError(.other, "message too large")
        if isDaemonNew { world.restartDaemon() }
        world.run(for: .minutes(3))
        #expect(world.nodeReadiness == ["True"])
        world.run(for: .seconds(35))
        #expect(message == "PLEG is not healthy: cannot list containers: message too large")
        world.run(for: .minutes(10))
        world.runtime.listError = nil
        world.run(for: .seconds(2))
        #expect(world.nodeReadiness == ["True", "False", "True"])
        #expect(world.runtime.containers.mapValues(\.state) == containers)
        #expect(world.pod("web")?.phase == "Running")
    }

    @Test func `a list that never returns makes it NotReady`() {
        world.runtime.listLatency = .minutes(60)
        world.run(for: .minutes(4))
        #expect(message == "PLEG is not healthy: cannot list containers: no response")
    }

    @Test func `lists that time out now and then leave it Ready`() {
        for _ in 1...3 {
            world.runtime.listLatency = .minutes(2)
            world.runtime.listError = RuntimeError(.deadline, "deadline exceeded")
            world.run(for: .seconds(5))
            world.runtime.listLatency = .seconds(20)
            world.run(for: .minutes(2))
            world.runtime.listError = nil
            world.run(for: .minutes(1))
        }
        #expect(world.nodeReadiness == ["True"])
        #expect(!world.events.contains { $0.reason == "NodeNotReady" })
    }
}
