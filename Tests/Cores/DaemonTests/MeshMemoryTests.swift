import Base
import Daemon
import Gossip
import Liveness
import Raft
import Testing

/// Which machines the mesh may forget.
@Suite struct MeshMemoryTests {
    @Test func `a member of the log is remembered for as long as it is away`() throws {
        var machine = try OneMachine { $0.gossip.failedRetention = .seconds(60) }
        let peer = try #require(MachineName("machine-2"))
        let address = PeerAddress(ip: "192.0.2.2", port: 7946)
        let record = GossipMember(name: peer, address: address, incarnation: 1, tags: ["r": "1"])
        let message = GossipDatagram(.gossip, rumors: [.member(record)])
        machine.give(
            .datagram(from: peer, address: address, payload: GossipCodec.encode(message)))
        for _ in 0..<200 { machine.wake(after: .milliseconds(20)) }
        #expect(machine.raft.membership.learners == [peer])
        #expect(machine.core.gossip[peer]?.status == .failed)
        for _ in 0..<3 { machine.wake(after: .minutes(1)) }
        #expect(machine.core.gossip[peer]?.status == .failed)
    }
}
