import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct FirstReadinessTests {
    private let world = World()

    private func start(_ fields: JSON = [:], owner: JSON = "StatefulSet") {
        let container = (["name": "web", "image": "busybox"] as JSON).merged(with: fields)
        // It tolerates a lost node for ever, so it needs no lease.
        var pod = makePod(spec: [
            "containers": [container], "tolerations": [["operator": "Exists"]],
        ])
        pod["metadata"]?["ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": owner, "name": "web", "uid": "1", "controller": true]
        ]
        world.apply(pod)
    }

    private var wasNeverReady: Bool? { world.pod("web")?.wasNeverReady }

    private func crash() throws {
        let id = try #require(world.runtime.containers.first { $0.value.state.phase == .running })
        world.runtime.end(id.key, exitCode: 1, world.wall)
        world.send(.containerExited(id: id.key))
        world.run(for: .milliseconds(100))
    }

    @Test(arguments: [("StatefulSet", true), ("ReplicaSet", false)] as [(JSON, Bool)])
    func `a StatefulSet's Pod without its image says that it was never Ready`(
        owner: JSON, says: Bool
    ) {
        start(["image": "mistyped"], owner: owner)
        world.run(for: .seconds(30))
        #expect(wasNeverReady == says)
    }

    @Test func `a command that fails at once was never Ready, also for the next daemon`() throws {
        start()
        for _ in 0..<2 {
            world.run(for: .seconds(1))
            #expect(world.pod("web")?.isReady == true && wasNeverReady == false)
            try crash()
        }
        #expect(wasNeverReady == true)
        world.restartDaemon()
        world.run(for: .seconds(1))
        #expect(world.pod("web")?.isReady == true, "a new daemon knows no back-off")
        try crash()
        #expect(wasNeverReady == true)
    }

    @Test func `a Pod that has served keeps that through crashes and a new daemon`() throws {
        start()
        world.run(for: .seconds(5))
        for _ in 0..<2 { try crash() }
        #expect(world.pod("web")?.isReady == false && wasNeverReady == false)
        world.restartDaemon()
        world.run(for: .seconds(2))
        #expect(wasNeverReady == false)
    }

    @Test func `one passed probe is proof enough`() {
        world.runtime.httpStatus = 503
        start([
            "readinessProbe": ["httpGet": ["port": 80], "periodSeconds": 1, "failureThreshold": 1]
        ])
        world.run(for: .seconds(2))
        #expect(wasNeverReady == true)
        world.runtime.httpStatus = 200
        world.run(for: .milliseconds(500))
        world.runtime.httpStatus = 503
        world.run(for: .seconds(2))
        #expect(world.pod("web")?.isReady == false && wasNeverReady == false)
    }
}
