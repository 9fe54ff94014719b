import Base
import Daemon
import Simulator
import Testing

/// Boards with `raft.neverVote`, and voters in zones.
@Suite struct VoterPlacementScenarioTests {
    private func formed(
        seed: UInt64, nodes: Int, boards: [Int] = [], zones: String = ""
    ) throws -> SimulatedCluster {
        let cluster = SimulatedCluster(World(seed: seed, machines: nodes))
        for board in boards { cluster.world.setNeverVote(true, on: board) }
        for (node, zone) in zones.enumerated() { cluster.world.setZone(String(zone), of: node) }
        try #require(cluster.form(), "\(cluster.pending)")
        return cluster
    }

    private func restart(_ node: Int, neverVoting: Bool, in world: World) {
        world.setNeverVote(neverVoting, on: node)
        world.endDaemon(node)
        world.restartDaemon(node)
    }

    private func expectNoVote(of board: Int, in world: World, for span: Span) {
        #expect(!world.run(within: span) { world.hasVote(board) })
        #expect(world.violation == nil)
    }

    @Test func `a board never votes or leads while voters die`() throws {
        let cluster = try formed(seed: 41, nodes: 4, boards: [1])
        let world = cluster.world
        for _ in 0..<2 {
            let dead = cluster.crash(.leader)
            expectNoVote(of: 1, in: world, for: .seconds(45))
            #expect(world.voters == [0, 2, 3])
            world.boot(dead)
            expectNoVote(of: 1, in: world, for: .seconds(5))
        }
        for dead in [0, 2] { world.crash(dead) }
        expectNoVote(of: 1, in: world, for: .seconds(45))
        #expect(world.leader == nil)
        cluster.bootAll()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a leader that has never heard of a board does not promote it`() throws {
        let cluster = try formed(seed: 42, nodes: 3, boards: [2])
        let world = cluster.world
        cluster.powerCutOfAll()
        for server in [0, 1] { world.boot(server) }
        world.run(for: .seconds(40))
        world.boot(2)
        expectNoVote(of: 2, in: world, for: .seconds(70))
        #expect(world.voters == [0])
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    /// Of one node in two the only voter, of three a voter without a successor.
    @Test(arguments: [(2, 1), (3, 1), (4, 3)])
    func `a leader that gets the setting hands over, and loses no write`(nodes: Int, voters: Int)
        throws
    {
        let cluster = try formed(seed: 43, nodes: nodes)
        let world = cluster.world
        cluster.startLoad()
        world.run(for: .seconds(3))
        let board = try #require(world.leader)
        restart(board, neverVoting: true, in: world)
        #expect(world.run(within: .seconds(40)) { !world.hasVote(board) && world.leader != nil })
        expectNoVote(of: board, in: world, for: .seconds(5))
        #expect(world.voters.count == voters)
        cluster.endLoad()
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `the only voter does not hand over to a node whose disk is full`() throws {
        let cluster = try formed(seed: 44, nodes: 2)
        let world = cluster.world
        world.hit(.fillDisk(.machine(1), for: .seconds(60)))
        restart(0, neverVoting: true, in: world)
        world.run(for: .seconds(55))
        #expect(world.voters == [0])
        #expect(world.voterWarnings(of: 0) == [.stillVoting])
        #expect(world.run(within: .seconds(30)) { world.voters == [1] })
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `a board warns of a sole voter, until it may vote`() throws {
        let cluster = try formed(seed: 45, nodes: 3, boards: [2])
        let world = cluster.world
        let leader = try #require(MachineName("machine-1"))
        #expect(world.voterWarnings(of: 2) == [.soleVoter(leader)])
        #expect(world.voterWarnings(of: 0) == [.soleVoter(leader)])
        restart(2, neverVoting: false, in: world)
        #expect(world.run(within: .seconds(40)) { world.voters == [0, 1, 2] })
        #expect(world.voterWarnings(of: 0) == [])
    }

    @Test(arguments: 0..<3)
    func `the loss of a whole zone keeps the quorum`(lost: Int) throws {
        let zones = [[0, 1, 2], [3, 4], [5]]
        let cluster = try formed(seed: 46, nodes: 6, zones: "aaabbc")
        let world = cluster.world
        func isSpread() -> Bool {
            zones.allSatisfy { zone in world.voters.count(where: zone.contains) == 1 }
        }
        try #require(world.run(within: .seconds(70), until: isSpread), "\(world.voters)")
        world.run(for: .seconds(1))
        for node in zones[lost] { world.crash(node) }
        #expect(cluster.deploy("web", replicas: 2))
        world.run(for: .seconds(35))
        #expect(world.voters.count == 3 && !world.voters.contains(where: zones[lost].contains))
        cluster.bootAll()
        #expect(world.run(within: .seconds(70), until: isSpread), "\(world.voters)")
        #expect(cluster.settle(), "\(cluster.pending)")
    }

    @Test func `false verdicts move no vote`() throws {
        let cluster = try formed(seed: 47, nodes: 5, boards: [4], zones: "abcad")
        let world = cluster.world
        try #require(world.run(within: .seconds(70)) { Set(world.voters).isSuperset(of: [1, 2]) })
        let voters = world.voters
        for node in [1, 4, 2, 3, 0, 1, 2] {
            world.isolate(node)
            expectNoVote(of: 4, in: world, for: .seconds(3))
            world.heal(node)
            expectNoVote(of: 4, in: world, for: .seconds(10))
            #expect(world.voters == voters)
        }
        #expect(cluster.settle(), "\(cluster.pending)")
    }
}
