import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct DeviceTests {
    typealias Choice = Result<[String], RuntimeError>

    private let world = World()

    private func offer(_ health: [String: Bool], hasPreferences: Bool = false) {
        var plugin = DevicePlugin(socket: "/s", needsPreStart: false, health: health)
        plugin.hasPreferences = hasPreferences
        world.send(.devicePlugin(resource: "example.com/gpu", plugin))
        world.run(for: .seconds(3))
    }

    private func container(_ name: String, _ count: JSON = "1") -> JSON {
        [
            "name": .string(name), "image": "busybox",
            "resources": ["limits": ["example.com/gpu": count]],
        ]
    }

    private func start(_ name: String) {
        world.apply(makePod(name, spec: ["containers": [container(name)]]))
        world.run(for: .seconds(2))
    }

    private var grants: [String] {
        world.created.map { "\($0.name):\($0.deviceGrants.flatMap(\.ids).joined())" }.sorted()
    }

    private var amounts: [JSON?] {
        let status = world.objects[ObjectKey(.nodes, name: "machine-1")]?["status"]
        return ["capacity", "allocatable"].map { status?[$0]?["example.com/gpu"] }
    }

    @Test func `only healthy devices are offered, and a deleted Pod frees its own`() {
        offer(["a": false, "b": true])
        #expect(amounts == ["2", "1"])
        start("one")
        world.forceDelete("one")
        start("two")
        world.run(for: .seconds(10))
        #expect(grants == ["one:b", "two:b"])
    }

    @Test func `a new daemon knows which devices are taken`() {
        offer(["a": true, "b": true])
        start("one")
        world.restartDaemon()
        start("two")
        #expect(grants == ["one:a"] && amounts == ["0", "0"])
        offer(["a": true, "b": true])
        #expect(grants == ["one:a", "two:b"])
    }

    @Test func `after a power cut a Pod waits for the plugin, and gets the same device`() {
        offer(["a": false, "b": true])
        start("one")
        world.cutPower()
        world.run(for: .seconds(60))
        #expect(grants == ["one:b"])
        #expect(world.events.contains { $0.message.contains("has not registered") })
        offer(["a": true, "b": true])
        #expect(grants == ["one:b", "one:b"])
    }

    @Test func `containers that run together share no device`() {
        offer(["a": true, "b": true, "c": true])
        var sidecar = container("side")
        sidecar["restartPolicy"] = "Always"
        world.runtime.behaviours["init"] = FakeRuntime.Behaviour(runsFor: .seconds(1))
        world.apply(
            makePod(spec: [
                "initContainers": [sidecar, container("init", "2")],
                "containers": [container("x"), container("y")],
            ]))
        world.run(for: .seconds(10))
        #expect(grants == ["init:bc", "side:a", "x:b", "y:c"])
    }

    @Test func `an extended resource without a plugin holds nothing up`() {
        world.run(for: .seconds(2))
        start("one")
        #expect(grants == ["one:"])
    }

    @Test func `Pods that start together each get what the plugin prefers`() {
        offer(["a": true, "b": true, "c": true, "d": false], hasPreferences: true)
        for name in ["one", "two"] {
            world.apply(makePod(name, spec: ["containers": [container(name)]]))
        }
        world.run(for: .seconds(2))
        #expect(grants == ["one:c", "two:b"])
    }

    @Test(arguments: [.success(["d", "x"]), .failure(RuntimeError(.other, "no"))] as [Choice])
    func `a plugin's bad preference is ignored`(choice: Choice) {
        world.runtime.preferDevices = { _, _ in choice }
        offer(["a": true, "b": true, "d": false], hasPreferences: true)
        start("one")
        #expect(grants == ["one:a"])
    }
}
