import Base
import JSON
import Kubelet
import Objects
import Testing

/// A node on which nothing has happened for a while.
@Suite struct QuietRelistTests {
    private func quiet(factor: Int64 = 5, for seconds: Int64 = 60) -> World {
        let world = World { $0.limits.quietRelistFactor = factor }
        world.apply(makePod())
        world.run(for: .seconds(seconds))
        return world
    }

    @Test func `it lists a fifth as often`() {
        let requests = [Int64(1), 5].map { factor in
            let world = quiet(factor: factor)
            world.requests = 0
            world.run(for: .seconds(100))
            return world.requests
        }
        #expect((75...81).contains(requests[0] - requests[1]))
    }

    @Test(arguments: 60..<65 as Range<Int64>)
    func `a sandbox's exit is acted on as soon as on a busy node`(second: Int64) throws {
        let world = quiet(for: second)
        let id = try #require(world.runtime.sandboxes.keys.first)
        world.runtime.sandboxes[id]?.isReady = false
        world.send(.containerExited(id: id))
        world.run(for: .milliseconds(1_500))
        #expect(world.events.contains { $0.reason == "SandboxChanged" })
    }

    @Test func `an exit without a hint is found by the next list`() {
        let world = quiet()
        world.runtime.end("c2", exitCode: 1, world.wall)
        world.run(for: .seconds(6))
        #expect(world.status(of: "web", in: "web")?["lastState"]?["terminated"]?["exitCode"] == 1)
    }

    @Test(arguments: 60..<65 as Range<Int64>)
    func `an exit before the start's response is found by the next list`(second: Int64) throws {
        let world = World { $0.limits.quietRelistFactor = 5 }
        world.run(for: .seconds(second))
        world.apply(makePod())
        for _ in 0..<1_000 where world.created.isEmpty { world.run(for: .milliseconds(1)) }
        try #require(world.runtime.containers["c2"]?.state.phase == .created)
        world.send(.containerExited(id: "c2"))
        for _ in 0..<1_000 where world.starts.isEmpty { world.run(for: .milliseconds(1)) }
        world.runtime.end("c2", exitCode: 33, world.wall)
        world.run(for: .milliseconds(1_500))
        #expect(world.status(of: "web", in: "web")?["lastState"]?["terminated"]?["exitCode"] == 33)
    }
}
