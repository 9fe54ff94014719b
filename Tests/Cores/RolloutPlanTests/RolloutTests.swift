import Base
import JSON
import Objects
import RolloutPlan
import Store
import StoreViews
import Testing

struct RolloutTests {
    private var fleet = Fleet(servers: 3, workers: 2)

    private mutating func rejection(
        _ kind: Rollout.Kind, _ change: (inout RolloutRequest) -> Void = { _ in }
    ) -> String {
        do { try fleet.start(kind, change) } catch { return (error as! StatusError).message }
        return ""
    }

    @Test mutating func `servers go singly, then a worker of each kind, then five`() throws {
        fleet = Fleet(servers: 3, workers: 9)
        try fleet.start(.upgrade)
        fleet.run()
        #expect(fleet.waves == ["s1", "s2", "s0", "w0 w6", "w1 w2 w3 w4 w5", "w7 w8"])
        #expect(fleet.rollout?.message == "12 nodes were upgraded to 2." && fleet.snapshots == 1)
        try fleet.start(.upgrade)
        fleet.run()
        #expect(Set(fleet.states.values) == [.skipped] && fleet.rollout?.state == .done)
        #expect(fleet.waves.count == 6 && fleet.snapshots == 1)
    }

    @Test mutating func `a rollback stops it, and its alert lasts until one succeeds`() throws {
        fleet.machines["s2"]?.isBad = true
        try fleet.start(.upgrade)
        fleet.run()
        #expect(
            fleet.states
                == [
                    "s1": .done, "s2": .rolledBack, "s0": .cancelled, "w0": .cancelled,
                    "w1": .cancelled,
                ])
        #expect(fleet.rollout?.message == "Node s2 went back to its old daemon: bad.")
        fleet.machines["s2"]?.isBad = false
        try fleet.start(.upgrade)
        fleet.run(seconds: 5)
        #expect(fleet.rollout?.unresolved == "The cluster's upgrade has failed at node s2")
        fleet.run()
        #expect(fleet.rollout?.state == .done && fleet.rollout?.unresolved == nil)
    }

    @Test(arguments: ["problem", "snapshot", "quorum", "dry run"])
    mutating func `what fails its checks changes nothing`(cause: String) throws {
        if cause == "problem" { fleet.machines["w1"]?.problem = "containerd is down" }
        if cause == "snapshot" { fleet.snapshotFailure = "no space" }
        if cause == "quorum" { fleet.cutPower(of: "s2", for: 9_999) }
        try fleet.start(.upgrade) {
            ($0.nodes, $0.isDryRun) = (cause == "quorum" ? ["s2"] : [], cause == "dry run")
        }
        fleet.run(seconds: 40)
        #expect(fleet.rollout?.state == (cause == "dry run" ? .done : .failed))
        #expect(fleet.rollout?.message.hasByteSuffix("othing was changed.") == true)
        #expect(fleet.restarts.isEmpty && fleet.rollout?.unresolved == nil)
    }

    @Test mutating func `requests are rejected with their cause`() throws {
        #expect(rejection(.reboot) { $0.nodes = ["x"] }.hasBytePrefix("there is no node \"x\""))
        var request = RolloutRequest(id: "1", origin: "s0")
        request.nodes = ["w0"]
        #expect(throws: StatusError.self) {
            try request.begin(beside: [], in: fleet.view) { $0.name == "s1" }
        }
        _ = try request.begin(beside: [], in: fleet.view) { $0.name == "w1" }
        fleet.cutPower(of: "w1", for: 999)
        #expect(rejection(.upgrade).hasByteSuffix("or add --skip w1"))
        #expect(rejection(.reboot).hasBytePrefix("these nodes are down: w1."))
        try fleet.start(.upgrade) { $0.nodes = ["w1"] }
        fleet.run(seconds: 5)
        #expect(rejection(.reboot).hasBytePrefix("the last upgrade still runs"))
        let running = fleet.rollout
        try fleet.start(.upgrade) { $0.nodes = ["w1"] }
        #expect(fleet.rollout == running)
    }

    @Test mutating func `a reboot takes this server last, and only those that need it`() throws {
        fleet.leader = "s1"
        try fleet.start(.reboot)
        fleet.run()
        #expect(fleet.waves == ["w0", "w1", "s2", "s1", "s0"] && fleet.rollout?.state == .done)
        try fleet.start(.reboot) { $0.onlyIfRequired = true }
        fleet.run()
        #expect(fleet.waves.dropFirst(5) == ["s1"] && fleet.states["s0"] == .skipped)
    }

    @Test mutating func `a reboot waits ten minutes for a spare voter`() throws {
        fleet.cutPower(of: "s2", for: 9_999)
        try fleet.start(.reboot) { $0.nodes = ["s1"] }
        fleet.run(seconds: 590)
        let obstacle = "the cluster would have no quorum without s1 (s2 cannot vote)"
        #expect(fleet.states == ["s1": .waiting] && fleet.message(of: "s1") == obstacle)
        fleet.run(seconds: 20)
        #expect(fleet.rollout?.message == "Node s1 failed: after 600 s, \(obstacle).")
        #expect(fleet.restarts.isEmpty)
        try fleet.start(.reboot) { ($0.nodes, $0.isForced) = (["s1", "s2"], true) }
        fleet.run(seconds: 5)
        #expect(fleet.waves == ["s1"] && fleet.states["s2"] == .skipped)
    }

    @Test mutating func `a node that stays away stops it, unless it is removed`() throws {
        for isRemoved in [false, true] {
            fleet = Fleet(servers: 3, workers: 2)
            try fleet.start(.reboot)
            fleet.run(seconds: 10)
            #expect(fleet.rollout?.isRebooting("w0") == true)
            #expect(fleet.rollout?.isRebooting("w1") == false)
            fleet.machines["w0"]?.downUntil = 9_999
            if isRemoved { fleet.machines["w0"] = nil }
            fleet.run()
            #expect(fleet.states["w0"] == (isRemoved ? .skipped : .failed))
            #expect(fleet.states["s0"] == (isRemoved ? .done : .cancelled))
            #expect(fleet.rollout?.isRebooting == false)
        }
    }

    @Test mutating func `a package that crashes its machine is given up`() throws {
        try fleet.start(.upgrade)
        while fleet.rollout!.isActive, fleet.second < 999 {
            fleet.tick()
            if fleet.machines["s1"]?.trialEnd != nil { fleet.cutPower(of: "s1", for: 10) }
        }
        #expect(fleet.waves == ["s1", "s1", "s1"] && fleet.states["s1"] == .failed)
    }

    @Test(arguments: [Rollout.Kind.upgrade, .reboot], 1...15)
    mutating func `no node begins after a cancellation`(kind: Rollout.Kind, second: Int) throws {
        try fleet.start(kind)
        fleet.run(seconds: second)
        let begun = fleet.waves
        fleet.rollout?.cancel()
        #expect(fleet.rollout?.isRebooting == false, "a node that stays away is reported")
        fleet.run(seconds: 40)
        #expect(fleet.waves == begun && fleet.rollout?.isActive == false)
        #expect(fleet.states.filter { $1 != .cancelled }.keys.sorted() == begun.sorted())
    }

    @Test mutating func `a restore cancels only what runs`() throws {
        fleet.put(Rollout.key(of: .upgrade), ["state": "done"])
        fleet.put(Rollout.key(of: .reboot), ["state": "running", "phase": "rolling"])
        let writes = Rollout.cancellations(in: fleet.view.daemon.snapshot)
        guard case .put(Rollout.key(of: .reboot), let bytes)? = writes.first, writes.count == 1
        else {
            Issue.record("\(writes)")
            return
        }
        let json = try JSON(parsing: bytes)
        #expect(json["state"] == "cancelled" && json["phase"] == "rolling")
    }

    @Test(arguments: [Rollout.Kind.upgrade, .reboot], UInt64(1)...60)
    mutating func `it ends well despite elections, losses and power cuts`(
        kind: Rollout.Kind, seed: UInt64
    ) throws {
        var (random, losses) = (Random(seed: seed), Random(seed: ~seed))
        fleet = Fleet(servers: [1, 3, 5][Int(seed % 3)], workers: Int(seed % 9))
        fleet.isLost = { losses.next() % 8 == 0 }
        try fleet.start(kind)
        var victims = fleet.machines.keys.sorted()
        while fleet.rollout!.isActive, fleet.second < 3_000 {
            fleet.tick()
            let server = fleet.servers[Int(random.next() % UInt64(fleet.servers.count))]
            if random.next() % 15 == 0, fleet.isUp(server) { fleet.elect(server) }
            guard random.next() % 25 == 0, !victims.isEmpty else { continue }
            let victim = victims.remove(at: Int(random.next() % UInt64(victims.count)))
            fleet.cutPower(of: victim, for: Int(random.next() % 60) + 1)
        }
        #expect(fleet.rollout?.state == .done && fleet.violations == [])
        for machine in fleet.machines.values {
            #expect(kind == .upgrade ? machine.isInstalled : machine.boots > 0)
            #expect(machine.reboots <= 1 && machine.trials <= 2)
        }
    }
}
