import Base
import JSON
import Kubelet
import Objects
import Testing

extension RuntimeFeatures.Handler {
    static let withUserNamespaces = Self(
        name: "", hasRecursiveReadOnly: false, hasUserNamespaces: true)
}

/// Pods with `hostUsers: false`, and the numbers of the machine that each of them gets.
@Suite struct UserNamespaceTests {
    private func makeWorld(_ adjust: (inout KubeletConfiguration) -> Void = { _ in }) -> World {
        let world = World(hasAPI: true, adjust)
        world.machine.runtime.handlers = [.withUserNamespaces]
        return world
    }

    private func start(_ names: String..., in world: World) {
        for name in names { world.apply(makePod(name, spec: ["hostUsers": false])) }
        world.run(for: .seconds(3))
    }

    /// The first number of each sandbox that runs, by the name of its Pod.
    private func firstUsers(in world: World) -> [String: UInt32] {
        world.runtime.sandboxes.values.filter(\.isReady).reduce(into: [:]) {
            $0[$1.podName] = $1.users?.first
        }
    }

    private func refusals(in world: World) -> Set<String> {
        Set(world.events.filter { $0.reason == "FailedCreatePodSandBox" }.map(\.message))
    }

    @Test func `a sandbox and its containers have the same users, and no other Pod has them`() {
        let world = makeWorld()
        start("a", "b", in: world)
        let ranges = [65_536, 131_072].map { UserRange(first: $0, count: 65_536) }
        #expect(world.sandboxes.map(\.namespaces.users) == ranges)
        #expect(world.created.map(\.namespaces.users) == ranges)
        let node = world.objects[ObjectKey(.nodes, name: "machine-1")]?["status"]
        #expect(node?["runtimeHandlers"]?[0]?["features"]?["userNamespaces"] == true)
    }

    @Test func `users are given out again when their Pod is gone, and not before`() {
        let world = makeWorld()
        world.runtime.behaviours["web"] = .init(ignoresTerm: true)
        start("a", "b", in: world)
        world.delete("a", grace: 10)
        start("c", in: world)
        world.run(for: .seconds(10))
        start("d", in: world)
        #expect(firstUsers(in: world) == ["b": 131_072, "c": 196_608, "d": 65_536])
    }

    @Test func `a new daemon leaves Pods their users, also before it knows the Pods`() {
        let world = makeWorld()
        start("y", "z", in: world)
        world.restartDaemon()
        start("a", in: world)
        #expect(firstUsers(in: world) == ["y": 65_536, "z": 131_072, "a": 196_608])
        #expect(world.sandboxes.count == 3)
    }

    @Test func `of two sandboxes with the same users one is made anew`() throws {
        let world = makeWorld()
        start("a", "b", in: world)
        let first = try #require(world.runtime.sandboxes.values.first { $0.podName == "a" })
        for id in world.runtime.sandboxes.keys {
            world.runtime.sandboxes[id]?.annotations = first.annotations
        }
        world.restartDaemon()
        world.run(for: .seconds(30))
        #expect(firstUsers(in: world).values.sorted() == [65_536, 131_072])
        #expect(world.sandboxes.count == 3)
        #expect(world.illegal.isEmpty)
    }

    @Test func `a Pod cannot name its users by an annotation`() {
        let world = makeWorld()
        for (name, spec) in [("own", ["hostUsers": false] as JSON), ("plain", [:])] {
            var pod = makePod(name, spec: spec)
            pod["metadata"]?["annotations"] = ["podmesh.io/users": "0:65536"]
            world.apply(pod)
        }
        world.run(for: .seconds(3))
        #expect(world.runtime.sandboxes.count == 2)
        #expect(firstUsers(in: world) == ["own": 65_536])
    }

    @Test func `a Pod waits when all numbers are given out`() {
        let world = makeWorld {
            $0.firstPodUser = 1 << 31
            $0.usersPerPod = 1 << 30
        }
        start("a", "b", in: world)
        #expect(firstUsers(in: world) == ["a": 1 << 31])
        let words = "could not find an empty slot to allocate a user namespace"
        #expect(refusals(in: world) == ["Failed to create pod sandbox: \(words)"])
        world.delete("a")
        world.run(for: .seconds(60))
        #expect(firstUsers(in: world) == ["b": 1 << 31])
    }

    @Test(arguments: [false, true])
    func `users of its own are refused as long as the runtime has none`(hostNetwork: Bool) {
        let world = World()
        world.apply(makePod(spec: ["hostUsers": false, "hostNetwork": .bool(hostNetwork)]))
        world.run(for: .seconds(2))
        #expect(world.sandboxes.isEmpty)
        #expect(refusals(in: world).contains { $0.hasSuffix("does not support user namespaces") })
    }
}
