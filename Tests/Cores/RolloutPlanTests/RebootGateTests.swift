import Base
import JSON
import Objects
import RolloutPlan
import Testing

struct RebootGateTests {
    private var fleet = Fleet(servers: 1, workers: 2)

    /// Pods of the ReplicaSet `web` on these nodes, which were Ready so long after their start.
    private mutating func deploy(_ nodes: [String], startup: Int64 = 2, moves: Bool = true) {
        fleet.put(.replicaSets, "web", ["spec": ["replicas": .integer(Int64(nodes.count))]])
        for (index, node) in nodes.enumerated() { put(index, on: node, startup: startup) }
        fleet.forecast = [
            [
                "namespace": "ns", "pods": .array(nodes.indices.map { .string("web-\($0)") }),
                "class": moves ? "replace" : "wait", "outcome": moves ? "moves" : "waits",
            ]
        ]
    }

    private mutating func put(_ index: Int, on node: String, startup: Int64?) {
        func time(_ seconds: Int64) -> JSON { .string(WallTime(seconds: 9_000 + seconds).rfc3339) }
        let owner: JSON = [
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": true,
        ]
        let ready: JSON = [
            "type": "Ready", "status": startup == nil ? "False" : "True",
            "lastTransitionTime": time(startup ?? 0),
        ]
        let container: JSON = ["name": "c", "state": ["running": ["startedAt": time(0)]]]
        fleet.put(
            .pods, "web-\(index)",
            [
                "metadata": ["labels": ["app": "web"], "ownerReferences": [owner]],
                "spec": ["nodeName": .string(node), "containers": [["name": "c"]]],
                "status": ["conditions": [ready], "containerStatuses": [container]],
            ])
    }

    private mutating func allow(_ count: Int64) {
        fleet.put(
            .podDisruptionBudgets, "web",
            [
                "spec": ["selector": ["matchLabels": ["app": "web"]]],
                "status": ["disruptionsAllowed": .integer(count), "observedGeneration": 1],
            ])
    }

    /// What the reboot of `w0` says after a while.
    private mutating func message() throws -> String {
        fleet.rollout = nil
        try fleet.start(.reboot) { $0.nodes = ["w0"] }
        fleet.run(seconds: 4)
        return fleet.message(of: "w0")
    }

    @Test mutating func `a budget counts the Pods that are not replaced in time`() throws {
        deploy(["w0", "w0", "w1"], startup: 40)
        allow(0)
        #expect(try message() == "PodDisruptionBudget ns/web allows no disruption")
        allow(1)
        #expect(try message().hasBytePrefix("2 Pods of PodDisruptionBudget ns/web would stop"))
        deploy(["w0", "w0", "w1"], moves: false)
        #expect(try message().hasBytePrefix("2 Pods of PodDisruptionBudget ns/web would stop"))
        deploy(["w0", "w0", "w1"])
        #expect(try message() == "rebooting" && fleet.evictions.isEmpty)
    }

    @Test mutating func `the budget of another node's Pods is no obstacle`() throws {
        deploy(["w1"])
        allow(0)
        #expect(try message() == "rebooting")
    }

    @Test mutating func `one of two slow replicas on the node is moved first, once`() throws {
        deploy(["w0", "w0"], startup: 40)
        #expect(try message().hasBytePrefix("all Pods of ns/replicaset/web would stop with it"))
        put(1, on: "w1", startup: nil)
        fleet.run(seconds: 30)
        #expect(fleet.message(of: "w0").hasBytePrefix("ns/replicaset/web has 1 of 2 Pods Ready"))
        put(1, on: "w1", startup: 40)
        fleet.run()
        #expect(fleet.rollout?.state == .done && fleet.evictions == ["web-1"])
    }

    @Test mutating func `replicas that cannot move are not evicted`() throws {
        deploy(["w0", "w0"], startup: 40, moves: false)
        #expect(try message() == "rebooting" && fleet.evictions.isEmpty)
    }

    @Test(
        arguments: ["recovers", "scaled down", "deleted", "stays down"], [["w0", "w1"], ["w0"]])
    mutating func `it waits for the last node's workloads`(end: String, nodes: [String]) throws {
        deploy(["w0", "w1"])
        try fleet.start(.reboot) { $0.nodes = nodes }
        fleet.run(seconds: 4)
        put(0, on: "w0", startup: nil)
        fleet.elect("s0")
        fleet.run(seconds: 100)
        #expect(fleet.waves == ["w0"] && fleet.states["w0"] == .done)
        #expect(fleet.rollout?.state == .running)
        switch end {
        case "recovers": put(0, on: "w0", startup: 1)
        case "scaled down": fleet.put(.replicaSets, "web", ["spec": ["replicas": 1]])
        case "deleted": fleet.put(.replicaSets, "web", nil)
        default: break
        }
        fleet.run()
        #expect(fleet.waves == (end == "stays down" ? ["w0"] : nodes))
        #expect(
            fleet.rollout?.message.containsBytes("has 1 of 2 Pods Ready") == (end == "stays down"))
    }

    @Test mutating func `a dry run names obstacles, and evicts nothing`() throws {
        deploy(["w0", "w0"], startup: 40)
        try fleet.start(.reboot) { $0.isDryRun = true }
        fleet.run()
        #expect(Set(fleet.states.values) == [.done])
        allow(0)
        try fleet.start(.reboot) { $0.isDryRun = true }
        fleet.run(seconds: 9)
        #expect(fleet.states == ["w0": .failed, "w1": .done, "s0": .done])
        #expect(
            fleet.rollout?.state == .failed && fleet.evictions.isEmpty && fleet.restarts.isEmpty)
    }
}
