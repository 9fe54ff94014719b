import APIServer
import Base
import Control
import Daemon
import Gossip
import Identity
import JSON
import Liveness
import Objects
import Raft
import Store
import Testing

@Suite struct NodeLimitTests {
    @Test(arguments: [(1, 403), (2, nil)])
    func `a node beyond the limit cannot join`(limit: Int, code: Int?) throws {
        var machine = try OneMachine { $0.raft.limits.membersMax = limit }
        for _ in 0..<10 { machine.wake(after: .milliseconds(20)) }
        let token = """
            {"metadata":{"name":"bootstrap-token-abcdef"},"type":"bootstrap.kubernetes.io/token",
             "stringData":{"token-id":"abcdef","token-secret":"0123456789abcdef",
              "usage-bootstrap-authentication":"true"}}
            """
        machine.request(.post, "/api/v1/namespaces/kube-system/secrets", body: token)
        let name = try #require(MachineName("machine-2"))
        let rejection = machine.core.asServer.refusal(ofNewcomer: name, tokenID: "abcdef") { _ in
            true
        }
        #expect(rejection?.code == code)
    }

    private func name(_ number: Int) throws -> MachineName {
        try #require(MachineName("machine-\(number)"))
    }

    /// Gossip tells of a node, whose tags say whether it runs a version before 0.17.0.
    private func meet(
        _ number: Int, isOld: Bool, incarnation: UInt64? = nil, on machine: inout OneMachine
    ) throws {
        var tags = ["api": "6443", "raft": "7947", "lease": "6000", "z": "1"]
        if !isOld { tags["r"] = "1" }
        let address = PeerAddress(ip: "192.0.2.\(number)", port: 7946)
        let record = GossipMember(
            name: try name(number), address: address, incarnation: incarnation ?? (isOld ? 1 : 2),
            tags: tags)
        let payload = GossipCodec.encode(GossipDatagram(.gossip, rumors: [.member(record)]))
        machine.give(.datagram(from: record.name, address: address, payload: payload))
        for _ in 0..<3 { machine.wake(after: .milliseconds(20)) }
    }

    @Test func `an old server enters Raft only after its upgrade, and holds up no other`() throws {
        var machine = try OneMachine()
        for _ in 0..<10 { machine.wake(after: .milliseconds(20)) }
        machine.request(.post, "/api/v1/nodes", body: #"{"metadata":{"name":"machine-2"}}"#)
        try meet(2, isOld: true, on: &machine)
        #expect(machine.raft.membership.learners.isEmpty)
        #expect(machine.core.warningCounts["VersionTooOld"] != nil)
        let list = machine.request(.get, "/api/v1/events")
        let events = String(decoding: machine.responses[list]?.body ?? [], as: UTF8.self)
        #expect(events.contains("upgrade through 0.17.0"))
        try meet(3, isOld: false, on: &machine)
        #expect(machine.raft.membership.learners == [try name(3)])
        try meet(2, isOld: false, on: &machine)
        #expect(Set(machine.raft.membership.learners) == [try name(2), try name(3)])
    }

    @Test func `a cluster with an old member keeps it, and takes its old servers back`() throws {
        var machine = try OneMachine()
        try meet(2, isOld: false, on: &machine)
        try meet(2, isOld: true, incarnation: 3, on: &machine)
        #expect(machine.core.gossip[try name(2)]?.isTooOld == true)
        try meet(3, isOld: true, on: &machine)
        #expect(machine.raft.membership.learners == [try name(2), try name(3)])
    }

    @Test func `a node sends the tags by which 0.17.0 knows that it is not old`() throws {
        let local = try OneMachine().core.gossip.local
        #expect(Set(local.tags.keys).isSuperset(of: ["z", "lease", "r"]) && !local.isTooOld)
    }

    @Test func `a server that finds its place taken gets an Event`() throws {
        var machine = try OneMachine { $0.raft.limits.membersMax = 2 }
        try meet(2, isOld: false, on: &machine)
        machine.request(.post, "/api/v1/nodes", body: #"{"metadata":{"name":"machine-3"}}"#)
        try meet(3, isOld: false, on: &machine)
        #expect(machine.raft.membership.learners == [try name(2)])
        #expect(machine.core.warningCounts["NodeLimitReached"] == 1)
    }

    @Test func `a node that would get no Pod addresses cannot join`() throws {
        let pods = try #require(IPv4Network("10.244.0.0/23"))
        var machine = try OneMachine { $0.control.clusterCIDR = pods }
        #expect(machine.core.asServer.limitRejection(of: try name(2)) == nil)
        try meet(2, isOld: false, on: &machine)
        let message = machine.core.asServer.limitRejection(of: try name(3))?.message
        #expect(message?.hasPrefix("network.podCIDR 10.244.0.0/23 has Pod addresses for 2") == true)
    }

    @Test func `a node that was just admitted holds the last place for ten minutes`() throws {
        var machine = try OneMachine { $0.raft.limits.membersMax = 2 }
        let wall = WallTime(seconds: 1_700_000_000)
        let certified = MachineRecord.Certified(
            serial: 1, authority: "1", issuedAt: wall, expiry: wall + .minutes(60))
        let record = MachineRecord(name: try name(2), certified: certified, vaultKey: [1])
        machine.give(.bootstrap([.put(MachineRecord.key(of: record.name), record.document.bytes)]))
        let token = Precondition.absent(TokenSecret.key(ofToken: "none"))
        machine.give(
            .identity(
                Ticket(1), .admit(try name(3), certified, vaultKey: [1], boxes: [:], token: token)))
        #expect(
            machine.identityRefusals[Ticket(1)]?.message
                == "the cluster has reached its limit of 2 nodes; remove one with "
                + "\"podmesh members remove\"")
        #expect(machine.core.asServer.limitRejection(of: try name(2)) == nil)
        machine.give(.wallTime(wall + .minutes(10)))
        #expect(machine.core.asServer.limitRejection(of: try name(3)) == nil)
    }
}
