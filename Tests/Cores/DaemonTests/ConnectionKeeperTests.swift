import Base
import Daemon
import Gossip
import JSON
import Objects
import Services
import Testing

/// The cases that the simulator's scenarios do not reach.
@Suite struct ConnectionKeeperTests {
    private struct Survivor {
        let peer: MachineName
        var keeper: ConnectionKeeper
        var now = Instant.zero
        var isHeard = true
        var hasQuorum = true
        var lastHeard = Instant.zero
        var sweeps: [ConnectionSweep] = []
        let run: String?

        init(lease: Int64 = 5, run: String? = "a") throws {
            self.run = run
            peer = try #require(MachineName("peer"))
            keeper = ConnectionKeeper(
                name: try #require(MachineName("own")), lease: .seconds(lease),
                gossip: GossipConfiguration())
            keeper.note(peer, .alive, previous: nil, run: run, at: now)
            giveUp([])
            pass(60)
            sweeps = []
        }

        var resets: [String] { Set(sweeps.flatMap(\.servers)).map(\.description).sorted() }

        mutating func giveUp(_ servers: JSON, leaseEnded: JSON = false, of name: String = "peer") {
            var node: JSON = ["spec": ["podCIDR": "10.244.2.0/24"]]
            let verdict: JSON = ["servers": servers, "leaseEnded": leaseEnded]
            if servers != [] {
                node["metadata"] = [
                    "annotations": [ConnectionVerdict.annotation: .string(verdict.text)]
                ]
            }
            keeper.note(Node(node), named: name, at: now)
        }

        mutating func see(_ status: GossipMember.Status) {
            isHeard = status == .alive
            keeper.note(peer, status, previous: isHeard ? .failed : .alive, run: run, at: now)
        }

        mutating func pass(_ seconds: Double) {
            for _ in 0..<Int(seconds * 10) {
                now = now + .milliseconds(100)
                if isHeard { lastHeard = now }
                if hasQuorum { keeper.noteContact(now, at: now) }
                guard let deadline = keeper.deadline, deadline <= now else { continue }
                let heard = lastHeard
                if let sweep = keeper.wake(at: now, lastHeard: { _ in heard }) {
                    sweeps.append(sweep)
                }
            }
        }
    }

    @Test(arguments: [(5, 3), (20, 12)] as [(Int64, Double)])
    func `the wait grows with the lease, and the rules end`(lease: Int64, wait: Double) throws {
        var node = try Survivor(lease: lease)
        node.see(.failed)
        node.giveUp(["10.244.2.7"])
        node.pass(wait - 0.5)
        #expect(node.sweeps.isEmpty)
        node.pass(0.5)
        #expect(node.resets == ["10.244.2.7"])
        node.pass(30)
        #expect(node.sweeps.last == ConnectionSweep() && node.keeper.deadline == nil)
    }

    @Test func `a node without a quorum resets nothing until it has one`() throws {
        var node = try Survivor()
        node.see(.failed)
        node.giveUp(["10.244.2.7"])
        node.hasQuorum = false
        node.pass(4)
        #expect(node.resets.isEmpty)
        node.hasQuorum = true
        node.pass(4)
        #expect(node.resets == ["10.244.2.7"])
    }

    @Test func `a verdict reaches only the Pod addresses of its node`() throws {
        var node = try Survivor()
        node.see(.failed)
        node.giveUp(["10.244.1.7", "10.244.2.0-10.244.2.2", "192.0.2.1"])
        node.pass(4)
        #expect(node.resets == ["10.244.2.2"])
    }

    @Test func `a node that would not probe after its return is not given up`() throws {
        var node = try Survivor(run: nil)
        node.see(.failed)
        node.giveUp(["10.244.2.7"], leaseEnded: true)
        node.pass(10)
        #expect(node.sweeps.isEmpty)
    }

    @Test func `resets stop when the node is heard again, even under an old verdict`() throws {
        var node = try Survivor()
        node.see(.failed)
        node.giveUp(["10.244.2.7"], leaseEnded: true)
        node.pass(4)
        node.sweeps = []
        node.see(.alive)
        node.pass(0.1)
        #expect(node.sweeps.count == 1)
        node.pass(30)
        #expect(node.resets.isEmpty)
        // Gossip still reaches it by a detour.
        node.isHeard = false
        node.pass(5)
        #expect(node.resets == ["10.244.2.7"])
    }

    @Test func `a deleted Node's addresses are spared once another Node has them`() throws {
        var node = try Survivor()
        node.see(.failed)
        node.keeper.note(nil, named: "peer", at: node.now)
        node.pass(4)
        #expect(node.resets.count == 253)
        node.sweeps = []
        node.giveUp([], of: "newcomer")
        node.pass(0.1)
        #expect(node.sweeps.count == 1 && node.resets.isEmpty)
    }
}
