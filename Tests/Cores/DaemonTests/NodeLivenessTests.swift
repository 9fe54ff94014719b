import Base
import Control
import Daemon
import Gossip
import Raft
import Testing

/// What a leader is told of one other node.
@Suite struct NodeLivenessTests {
    private let machine: OneMachine
    private let name: MachineName
    private var liveness: NodeLiveness

    init() throws {
        machine = try OneMachine()
        name = try #require(MachineName("machine-2"))
        liveness = NodeLiveness(machine.core.configuration, at: .zero)
    }

    private static func at(_ seconds: Int64) -> Instant { .zero + .seconds(seconds) }

    private mutating func hear(
        _ status: GossipMember.Status, at seconds: Int64, lease: String = "6000"
    ) -> [NodeLiveness.Effect] {
        let member = GossipMember(
            name: name, address: PeerAddress(ip: "192.0.2.2", port: 7946), status: status,
            tags: ["api": "6443", "raft": "7947", "lease": lease])
        return liveness.onGossip(member, at: Self.at(seconds))
    }

    private mutating func wake(at seconds: Int64) -> [NodeLiveness.Effect] {
        let survey = machine.raft.survey(at: Self.at(seconds))
        return liveness.wake(survey) { [name] in [name] }.flatMap { effect in
            guard case .shun(let name, let ticket) = effect else { return [effect] }
            return liveness.onShunned(name, ticket, contact: survey.contact(of: name))
        }
    }

    @Test mutating func `a new leader knows since when a node has been failed`() {
        #expect(hear(.alive, at: 1) + hear(.suspect, at: 2) == [])
        #expect(liveness.isAlive(name))
        #expect(hear(.failed, at: 3) == [])
        let effects = liveness.beginLeading(at: Self.at(20))
        #expect(effects.last == .changed(name, .failed, since: Self.at(3)))
    }

    @Test mutating func `a daemon that said goodbye fails after 30 s`() {
        _ = liveness.beginLeading(at: .zero)
        #expect(hear(.left, at: 1) == [.changed(name, .left, since: Self.at(1))])
        #expect(wake(at: 30) == [.shunned(name, contact: machine.raft.contact(of: name))])
        #expect(wake(at: 31) == [.changed(name, .failed, since: Self.at(31))])
    }

    @Test mutating func `a node with a longer lease is waited for`() {
        _ = liveness.beginLeading(at: .zero)
        _ = hear(.failed, at: 1, lease: "23000")
        let contact = machine.raft.contact(of: name) + .seconds(17)
        #expect(wake(at: 10) == [.shunned(name, contact: contact)])
    }

    @Test mutating func `the contact of an earlier shunning counts for nothing`() throws {
        _ = liveness.beginLeading(at: .zero)
        _ = hear(.failed, at: 1)
        let first = liveness.wake(machine.raft.survey(at: Self.at(10))) { [] }
        guard case .shun(_, let ticket) = try #require(first.last) else {
            throw CancellationError()
        }
        _ = hear(.alive, at: 11)
        _ = liveness.readmit(name, lastHeard: Self.at(11), at: Self.at(11))
        #expect(liveness.onShunned(name, ticket, contact: .zero) == [])
        _ = hear(.failed, at: 12)
        #expect(wake(at: 20).count == 1)
        #expect(liveness.onShunned(name, ticket, contact: .zero) == [])
    }

    @Test mutating func `a Node that gossip never mentioned fails, until it is readmitted`() {
        _ = liveness.beginLeading(at: .zero)
        #expect(wake(at: 4) == [])
        #expect(wake(at: 5).first == .changed(name, .failed, since: Self.at(5)))
        _ = wake(at: 11)
        #expect(hear(.alive, at: 12) == [])
        #expect(liveness.readmit(name, lastHeard: .zero, at: Self.at(12)) == [])
        #expect(
            liveness.readmit(name, lastHeard: Self.at(12), at: Self.at(13))
                == [.readmit(name), .changed(name, .alive, since: Self.at(13))])
    }
}
