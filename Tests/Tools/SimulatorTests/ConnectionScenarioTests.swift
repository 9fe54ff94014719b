import Base
import JSON
import Objects
import Simulator
import Testing

/// Which connections a node's failure resets, and when. `settle` also requires that no end stays
/// open to a socket that is gone.
@Suite struct ConnectionScenarioTests {
    private func deployment(_ name: JSON, _ spec: JSON, replicas: JSON = 1, annotations: JSON = [:])
        -> (Resource, JSON)
    {
        let template: JSON = [
            "metadata": ["labels": ["app": name], "annotations": annotations], "spec": pod(spec),
        ]
        let fields: JSON = [
            "replicas": replicas, "selector": ["matchLabels": ["app": name]], "template": template,
        ]
        return (.deployments, ["metadata": ["name": name], "spec": fields])
    }

    private func pod(_ fields: JSON) -> JSON {
        var spec = fields
        spec["containers"] = [["name": "main", "image": "busybox", "command": ["sleep"]]]
        return spec
    }

    /// Each node has replicas and a StatefulSet Pod; the victim also a bare Pod.
    private func running(victim: Int = 2, servers: Int = 3, workers: Int = 0) throws
        -> SimulatedCluster
    {
        let cluster = try #require(
            SimulatedCluster.formed(seed: 1_700, machines: servers, workers: workers))
        try #require(cluster.deploy("web", replicas: 2 * (servers + workers)))
        try #require(cluster.deployNumbered("db", replicas: servers + workers))
        let spec = pod(["nodeName": .string("machine-\(victim + 1)")])
        try #require(cluster.create([(.pods, ["metadata": ["name": "bare"], "spec": spec])]))
        try #require(cluster.settle(), "\(cluster.pending)")
        // The probes of the start are over.
        cluster.world.run(for: .seconds(60))
        return cluster
    }

    /// When the clients of the victim's Pods with that name got a reset, and when their servers.
    private func resets(_ cluster: SimulatedCluster, of name: String, on victim: Int = 2) throws
        -> (clients: [Double?], servers: [Double?])
    {
        let all = cluster.world.connections
        let to = all.filter { $0.server.machine == victim && $0.server.pod.hasPrefix(name) }
        let from = all.filter { $0.client.machine == victim && $0.client.pod.hasPrefix(name) }
        try #require(!to.isEmpty && !from.isEmpty, "\(name) has no connections")
        return (to.map(\.client.resetAfter?.seconds), from.map(\.server.resetAfter?.seconds))
    }

    private func are(_ times: [Double?], in range: ClosedRange<Double>) -> Bool {
        times.allSatisfy { $0.map(range.contains) ?? false }
    }

    private func isUntouched(_ cluster: SimulatedCluster) -> Bool {
        let ends = cluster.world.connections.flatMap { [$0.client, $0.server] }
        return !ends.isEmpty && ends.allSatisfy { $0.resetAfter == nil }
    }

    @Test(arguments: [(0, 3, 0), (2, 3, 0), (0, 3, 2), (4, 3, 2), (2, 1, 2)], [false, true])
    func `connections go by their Pod's class, and none stays half open`(
        shape: (victim: Int, servers: Int, workers: Int), isPowerCut: Bool
    ) throws {
        let victim = shape.victim
        let cluster = try running(victim: victim, servers: shape.servers, workers: shape.workers)
        if isPowerCut { cluster.world.crash(victim) } else { cluster.world.isolate(victim) }
        cluster.world.run(for: .seconds(20))
        let web = try resets(cluster, of: "web", on: victim)
        #expect(are(web.clients, in: 2.7...3.5) && are(web.servers, in: 4.7...7), "\(web)")
        let db = try resets(cluster, of: "db", on: victim)
        if shape.servers == 1 {
            #expect(Set(db.clients + db.servers) == [nil], "with one voter, it waits")
        } else {
            #expect(are(db.clients + db.servers, in: 4.7...7), "\(db)")
        }
        let bare = try resets(cluster, of: "bare", on: victim)
        #expect(Set(bare.clients + bare.servers) == [nil])
        if isPowerCut { cluster.world.boot(victim) } else { cluster.world.heal(victim) }
        #expect(cluster.settle(within: .seconds(15)), "\(cluster.pending)")
        let later = try resets(cluster, of: "bare", on: victim)
        #expect((later.clients + later.servers).allSatisfy { ($0 != nil) == isPowerCut })
        #expect(cluster.objects(.nodes).allSatisfy { ConnectionVerdict(of: Node($0)) == nil })
    }

    @Test(arguments: [0, 2, 4])
    func `an outage of two seconds resets nothing`(victim: Int) throws {
        let (node, span) = (MachineSelector.machine(victim), Span.seconds(2))
        for fault in [Fault.pause(node, for: span), .isolate(node, for: span)] {
            let cluster = try running(workers: 2)
            cluster.world.hit(fault)
            cluster.world.run(for: .seconds(20))
            #expect(isUntouched(cluster), "\(fault)")
        }
    }

    @Test func `a frozen node ends what the others have reset`() throws {
        let cluster = try running()
        cluster.world.hit(.pause(.machine(2), for: .seconds(4)))
        cluster.world.run(for: .seconds(4))
        #expect(are(try resets(cluster, of: "web").clients, in: 2.7...3.5))
        #expect(cluster.settle(within: .seconds(10)), "\(cluster.pending)")
    }

    @Test func `a reboot that nobody notices leaves no end open`() throws {
        let cluster = try running()
        cluster.world.crash(2)
        cluster.world.boot(2)
        cluster.world.run(for: .seconds(3))
        #expect(are(try resets(cluster, of: "bare").clients, in: 0...3))
    }

    @Test func `a node without a quorum gives nobody up`() throws {
        let cluster = try running()
        cluster.world.isolate(2)
        try #require(
            cluster.world.run(within: .seconds(2)) {
                cluster.objects(.nodes).contains { ConnectionVerdict(of: Node($0)) != nil }
            })
        cluster.world.isolate(1)
        cluster.world.run(for: .seconds(20))
        #expect(isUntouched(cluster))
    }

    @Test func `a worker's lies reset nothing`() throws {
        let cluster = try running(workers: 2)
        cluster.world.hit(.pause(.machine(2), for: .milliseconds(1)))
        cluster.world.lie(3, for: .seconds(15))
        cluster.world.run(for: .seconds(20))
        #expect(isUntouched(cluster) && cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a waiting Pod's connections go when it is evicted`() throws {
        let cluster = try running()
        cluster.world.crash(2)
        cluster.world.run(for: .seconds(310))
        let bare = try resets(cluster, of: "bare")
        #expect(are(bare.clients + bare.servers, in: 299...305), "\(bare)")
    }

    @Test func `removing a dead node gives up its waiting Pods`() throws {
        let cluster = try running(victim: 3, servers: 4)
        cluster.world.crash(3)
        cluster.world.run(for: .seconds(30))
        cluster.world.askForRemoval(of: 3)
        cluster.world.run(for: .seconds(10))
        #expect(are(try resets(cluster, of: "bare", on: 3).clients, in: 30...40))
    }

    @Test func `a pinned replica keeps its connections, unless it is annotated`() throws {
        let cluster = try running()
        func apart(_ name: JSON, _ annotations: JSON) -> (Resource, JSON) {
            let term: JSON = [
                "topologyKey": "kubernetes.io/hostname",
                "labelSelector": ["matchLabels": ["app": name]],
            ]
            let rule: JSON = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
            return deployment(
                name, ["affinity": ["podAntiAffinity": rule]], replicas: 3, annotations: annotations
            )
        }
        try #require(
            cluster.create([apart("kept", [:]), apart("gone", ["podmesh.io/failover": "replace"])]))
        try #require(cluster.settle(), "\(cluster.pending)")
        cluster.world.isolate(2)
        cluster.world.run(for: .seconds(20))
        let (kept, gone) = (try resets(cluster, of: "kept"), try resets(cluster, of: "gone"))
        #expect(Set(kept.clients + kept.servers + gone.servers) == [nil])
        #expect(are(gone.clients, in: 2.7...3.5))
    }

    @Test func `a sole replica keeps its clients until its replacement is Ready`() throws {
        let cluster = try running()
        let (resource, plain) = deployment("slow", [:])
        var slow = plain
        let probe: JSON = [
            "exec": ["command": ["true"]], "initialDelaySeconds": 10, "periodSeconds": 1,
        ]
        slow[path: ["spec", "template", "spec", "containers"]] = [
            ["name": "main", "image": "busybox", "command": ["sleep"], "readinessProbe": probe]
        ]
        try #require(cluster.create([(resource, slow)]))
        cluster.world.run(for: .seconds(15))
        let node = cluster.objects(.pods).map(Pod.init).first { $0.name.hasPrefix("slow") }?
            .nodeName
        let victim = try #require(node?.last?.wholeNumberValue) - 1
        cluster.world.isolate(victim)
        cluster.world.run(for: .seconds(20))
        let times = try resets(cluster, of: "slow", on: victim)
        #expect(are(times.clients, in: 10...14) && are(times.servers, in: 4.7...7), "\(times)")
    }
}
