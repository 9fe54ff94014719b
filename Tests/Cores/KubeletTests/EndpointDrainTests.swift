import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct EndpointDrainTests {
    private func serving(
        app: JSON = "web", container fields: JSON = [:], drain: Span? = nil
    ) -> World {
        let world = World { $0.endpointDrainTime = drain }
        world.runtime.execExitCodes["false"] = 1
        world.put(
            ObjectKey(.services, namespace: "default", name: "web"),
            ["metadata": ["name": "web"], "spec": ["selector": ["app": "web"]]])
        var container: JSON = ["name": "web", "image": "busybox"]
        for (name, value) in fields.object ?? [:] { container[name] = value }
        var pod = makePod(spec: ["containers": [container]])
        pod["metadata"]?["labels"] = ["app": app]
        world.apply(pod)
        world.run(for: .seconds(2))
        return world
    }

    /// The whole seconds until the runtime gets such a request.
    private func seconds(until request: String, in world: World) -> Int? {
        (0..<400).first { _ in
            world.run(for: .milliseconds(100))
            return world.runtime.trace.contains { $0.hasPrefix(request) }
        }.map { $0 / 10 }
    }

    private func setAwaitsReplacement(_ status: JSON, in world: World) throws {
        var pod = try #require(world.pod("web"))
        let others = pod.conditions.filter { $0.type != Pod.awaitsReplacementCondition }.map(\.json)
        let condition: JSON = ["type": .string(Pod.awaitsReplacementCondition), "status": status]
        pod.json[path: ["status", "conditions"]] = .array(others + [condition])
        world.apply(pod.json)
    }

    @Test(arguments: [(30, 1, 29), (3, 1, 2), (2, 0, 2), (1, 0, 2), (Int.max, 1, 2_147_483_647)])
    func `SIGTERM follows the drain, within the grace period`(grace: Int, wait: Int, left: Int) {
        let world = serving()
        world.delete("web", grace: Int64(grace))
        #expect(seconds(until: "stop web \(left)", in: world) == wait)
    }

    @Test func `a Pod in no Service, an unready one and a node without drains do not wait`() {
        let unready: JSON = ["readinessProbe": ["exec": ["command": ["false"]]]]
        for world in [serving(app: "other"), serving(container: unready), serving(drain: .zero)] {
            world.delete("web")
            #expect(seconds(until: "stop web 30", in: world) == 0)
        }
    }

    @Test(arguments: [("ReplicaSet", 5), ("DaemonSet", 1)])
    func `a Pod drains longer if no successor waits for it`(kind: String, wait: Int) throws {
        let world = serving()
        var pod = try #require(world.pod("web"))
        pod.metadata.json["ownerReferences"] = [["kind": .string(kind), "controller": true]]
        world.apply(pod.json)
        world.delete("web")
        #expect(seconds(until: "stop web", in: world) == wait)
    }

    @Test func `a forced deletion ends the drain`() {
        let world = serving(drain: .seconds(10))
        world.delete("web")
        world.forceDelete("web")
        #expect(seconds(until: "stop web 2", in: world) == 0)
    }

    @Test(
        arguments: [
            (["sleep": ["seconds": 5]], "stop web 25", 5),
            (["sleep": ["seconds": 0]], "stop web", 1),
            (["exec": ["command": ["/bin/sleep", "5"]]], "exec web", 0),
            (["exec": ["command": ["sh", "-c", "sleep 5; quit"]]], "exec web", 0),
            (["exec": ["command": ["nginx", "-s", "quit"]]], "exec web", 1),
        ] as [(JSON, String, Int)])
    func `only a preStop hook that sleeps runs during the drain`(
        hook: JSON, request: String, wait: Int
    ) {
        let world = serving(container: ["lifecycle": ["preStop": hook]])
        world.delete("web")
        #expect(seconds(until: request, in: world) == wait)
    }

    @Test func `the drain of a last endpoint begins when its replacement is Ready`() throws {
        let world = serving()
        world.delete("web")
        try setAwaitsReplacement("True", in: world)
        world.run(for: .seconds(4))
        try setAwaitsReplacement("False", in: world)
        #expect(seconds(until: "stop web 25", in: world) == 1)
    }

    @Test(arguments: [(10, 5), (30, 15), (600, 16)])
    func `the wait for a replacement is bounded`(grace: Int, wait: Int) throws {
        let world = serving()
        world.delete("web", grace: Int64(grace))
        try setAwaitsReplacement("True", in: world)
        #expect(seconds(until: "stop web \(grace - wait)", in: world) == wait)
    }

    @Test func `a daemon that restarts during the drain still drains`() {
        let world = serving()
        world.delete("web")
        world.restartDaemon()
        #expect(seconds(until: "stop web", in: world) == 1)
    }

    @Test(arguments: [("default", 0), ("other", 1)])
    func `a Pod does not wait when its whole namespace goes`(ending: String, wait: Int) {
        let world = serving()
        world.send(.endingNamespaces([ending]))
        world.delete("web")
        #expect(seconds(until: "stop web", in: world) == wait)
    }
}
