import Base
import JSON
import Kubelet
import Leases
import Objects
import Testing

/// Which Pods the kubelet fences, what it says of them, and how they survive a daemon restart.
@Suite struct MobilityTests {
    private let world = World()

    init() {
        world.apply(makeFencedPod("db"))
        renew()
    }

    private func renew() {
        world.contact(world.now)
        world.run(for: .seconds(1))
    }

    private func set(_ mobility: Mobility) throws {
        var pod = try #require(world.pod("db"))
        let others = pod.conditions.filter { $0.type != Mobility.conditionType }
        let condition = Condition(type: Mobility.conditionType, status: mobility.rawValue)
        pod.json["status"]?["conditions"] = .array((others + [condition]).map(\.json))
        world.apply(pod.json)
    }

    private var status: JSON? { world.status(of: "web", in: "db") }

    private var node: Node? { world.objects[ObjectKey(.nodes, name: "machine-1")].map(Node.init) }

    @Test func `a pinned Pod runs on without contact`() throws {
        try set(.pinned)
        #expect(world.guarded.isEmpty)
        world.run(for: .minutes(10))
        #expect(status?["restartCount"] == 0 && status?["ready"] == true)
    }

    @Test func `a pending Pod is guarded, and then confirmed`() throws {
        try set(.pinned)
        try set(.pending)
        #expect(world.guarded.map(\.id) == ["uid-db"])
        world.run(for: .milliseconds(100))
        #expect(world.pod("db")?.mobility == .movable)
    }

    @Test func `a report on earlier orders confirms nothing`() throws {
        world.reachesKeeper = false
        try set(.pinned)
        try set(.pending)
        renew()
        #expect(world.pod("db")?.mobility == .pending)
        world.reachesKeeper = true
        renew()
        #expect(world.pod("db")?.mobility == .movable)
    }

    @Test func `a kubelet that is late stops no Pod whose lease has been extended`() throws {
        world.hearsKeeper = false
        for _ in 0..<20 { renew() }
        try set(.movable)
        world.run(for: .seconds(1))
        #expect(status?["restartCount"] == 0 && status?["ready"] == true)
        #expect(world.fenced.isEmpty)
    }

    @Test func `a new daemon confirms nothing before it has told the guard`() throws {
        try set(.pinned)
        world.restartDaemon()
        try set(.pending)
        world.run(for: .seconds(10))
        #expect(world.pod("db")?.mobility == .pending)
        renew()
        #expect(world.pod("db")?.mobility == .movable && world.guarded.count == 1)
    }

    @Test func `a new daemon withdraws the old orders for a Pod that is pinned by now`() throws {
        world.hasAPI = false
        world.restartDaemon()
        let key = try #require(world.pod("db")).key
        let pinned = Condition(type: Mobility.conditionType, status: "False").json
        world.objects[key]?["status"]?["conditions"] = [pinned]
        world.tellPods()
        renew()
        #expect(world.guarded.isEmpty)
    }

    @Test(arguments: [false, true])
    func `a fenced Pod says so, and restarts without back-off`(isDaemonAway: Bool) {
        for round in 1...3 {
            if isDaemonAway { world.restartDaemon() }
            world.run(for: .seconds(6))
            renew()
            #expect(status?["restartCount"] == .integer(Int64(round)) && status?["ready"] == true)
            #expect(status?["lastState"]?["terminated"]?["reason"] == "Fenced")
            #expect(world.fenced.count == round)
        }
        #expect(world.events.contains { $0.reason == "Fenced" })
        #expect(!world.events.contains { $0.reason == "SandboxChanged" })
    }

    @Test func `the last state outlives its sandbox and a daemon restart`() throws {
        world.run(for: .seconds(6))
        for _ in 1...3 { renew() }
        let last = try #require(status?["lastState"]?["terminated"])
        world.restartDaemon()
        renew()
        #expect(status?["lastState"]?["terminated"] == last && status?["restartCount"] == 1)
    }

    @Test func `an announced restart extends the lease until the next daemon has contact`() {
        world.send(.stopping)
        world.run(for: .milliseconds(100))
        #expect(world.mayStopAt != nil && node?.restartNotice != nil)
        world.restartDaemon()
        world.run(for: .seconds(25))
        #expect(node?.restartNotice != nil)
        renew()
        #expect(status?["restartCount"] == 0 && node?.restartNotice == nil)
        #expect(world.guarded.allSatisfy { $0.end < world.now + .seconds(5) })
    }

    @Test func `a restart that cannot be announced extends nothing`() {
        let guarded = world.guarded
        world.hasAPI = false
        world.send(.stopping)
        world.run(for: .milliseconds(2_100))
        #expect(world.mayStopAt != nil && world.guarded == guarded)
    }
}
