import Base
import JSON
import Kubelet
import Objects
import Testing

/// The extra probes before the first success.
@Suite struct EarlyProbeTests {
    private let get: JSON = ["httpGet": ["port": 80]]
    private let check: JSON = ["exec": ["command": ["check"]]]

    /// A container that fails both probes.
    private func starting(_ probes: JSON) -> World {
        let world = World()
        (world.runtime.httpStatus, world.runtime.execExitCodes["check"]) = (503, 1)
        let container = (["name": "web", "image": "busybox"] as JSON).merged(with: probes)
        world.apply(makePod(spec: ["containers": [container]]))
        return world
    }

    private func count(_ kind: String, in world: World) -> Int {
        world.runtime.trace.count { $0.hasPrefix("\(kind) ") }
    }

    private func isReady(_ world: World) -> Bool { world.pod("web")?.isReady == true }

    private func restarts(_ world: World) -> Int64? {
        world.status(of: "web", in: "web")?["restartCount"]?.integer
    }

    @Test(arguments: ["readinessProbe", "startupProbe"], [100, 1_000, 15_000])
    func `a Pod is Ready within a tenth of the time that it took to serve`(
        field: String, milliseconds: Int64
    ) {
        let world = starting(.object([field: get]))
        world.run(for: .milliseconds(milliseconds))
        #expect(!isReady(world))
        world.runtime.httpStatus = 200
        world.run(for: .milliseconds(milliseconds / 10 + 50))
        #expect(isReady(world))
    }

    @Test func `extra probes back off, are fewer with exec, and write no Events`() {
        for (probe, kind, range) in [(get, "http", 50...90), (check, "exec", 15...30)] {
            let world = starting(["readinessProbe": probe])
            world.run(for: .seconds(115))
            let early = count(kind, in: world)
            #expect(range.contains(early))
            let unhealthy = world.eventDocuments.filter { $0["reason"] == "Unhealthy" }
            #expect(unhealthy.map { $0["count"] } == [12])
            world.run(for: .seconds(100))
            #expect(count(kind, in: world) == early + 10)
        }
    }

    @Test func `after the first success only the period counts`() {
        let world = starting(["readinessProbe": get])
        world.run(for: .seconds(1))
        world.runtime.httpStatus = 200
        world.run(for: .seconds(1))
        let before = count("http", in: world)
        world.runtime.httpStatus = 503
        world.run(for: .seconds(43))
        #expect(count("http", in: world) == before + 4 && !isReady(world))
    }

    @Test func `nothing is probed before the initial delay`() {
        let world = starting(["readinessProbe": get.merged(with: ["initialDelaySeconds": 5])])
        world.run(for: .milliseconds(4_900))
        #expect(count("http", in: world) == 0)
        world.run(for: .milliseconds(500))
        #expect(count("http", in: world) > 5)
    }

    @Test func `further successes are a period apart`() {
        let world = starting(["readinessProbe": get.merged(with: ["successThreshold": 3])])
        world.run(for: .seconds(4))
        world.runtime.httpStatus = 200
        world.run(for: .milliseconds(19_900))
        #expect(!isReady(world))
        world.run(for: .seconds(1))
        #expect(isReady(world))
    }

    @Test func `a startup probe restarts its container at its third regular failure`() {
        let world = starting(["startupProbe": get])
        world.run(for: .milliseconds(19_900))
        #expect(restarts(world) == 0)
        world.run(for: .seconds(2))
        #expect(restarts(world) == 1)
    }

    @Test func `liveness begins when a regular startup probe would have passed`() {
        let world = starting(["startupProbe": get, "livenessProbe": check])
        world.run(for: .seconds(1))
        world.runtime.httpStatus = 200
        world.run(for: .milliseconds(8_900))
        #expect(isReady(world) && count("exec", in: world) == 0)
        world.run(for: .seconds(20))
        #expect(restarts(world) == 0)
        world.run(for: .seconds(2))
        #expect(restarts(world) == 1)
    }
}
