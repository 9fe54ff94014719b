import Base
import Daemon
import Gossip
import Raft
import Testing

/// What `raft.neverVote` and zones add to ``MembershipPolicy``. Each letter is a node.
@Suite struct VoterPlacementTests {
    /// A cluster whose log takes every change at once, and whose first voter leads.
    private struct Cluster {
        var policy = MembershipPolicy(replacementDelay: .seconds(30))
        var now = Instant.zero
        var membership: RaftMembership
        var members: [GossipMember]
        var votersWanted: Int
        /// Nodes that respond, but do not write.
        var fullDisks = ""
        /// The voters after each of their changes.
        var history: [String] = []

        /// - Parameter zones: a character for each node in alphabetical order; `-` for none.
        init(
            voters: String, learners: String = "", neverVoting: String = "", zones: String = "",
            votersWanted: Int = 3
        ) {
            membership = RaftMembership(voters: Self.names(voters), learners: Self.names(learners))
            members = membership.members.map {
                GossipMember(
                    name: $0, address: PeerAddress(ip: "192.0.2.1", port: 1),
                    tags: neverVoting.contains($0.text) ? ["nv": "1"] : [:])
            }
            self.votersWanted = votersWanted
            policy.lookAgain(at: now)
            label(zones)
        }

        static func names(_ letters: String) -> [MachineName] {
            letters.compactMap { MachineName(String($0)) }
        }

        var voters: String { membership.voters.map(\.text).joined() }

        mutating func label(_ zones: String) {
            for (member, zone) in zip(members, zones) {
                policy.noteZone(zone == "-" ? nil : String(zone), of: member.name)
            }
        }

        mutating func set(_ letters: String, _ status: GossipMember.Status) {
            for index in members.indices where letters.contains(members[index].name.text) {
                members[index].status = status
                policy.noteStatus(members[index].name, status, at: now)
            }
            policy.lookAgain(at: now)
        }

        /// The policy looks only when it has asked to, and after a change.
        mutating func wait(_ seconds: Int64) {
            let end = now + .seconds(seconds)
            for _ in 0..<10_000 {
                guard let deadline = policy.deadline, deadline <= end else {
                    now = end
                    return
                }
                now = max(now, deadline)
                policy.didLook()
                look()
            }
            Issue.record("the policy never rests: \(history.suffix(3))")
        }

        private mutating func look() {
            var view = MembershipPolicy.View(
                name: membership.voters[0], membership: membership, members: members,
                caughtUp: membership.learners, barred: [], votersWanted: votersWanted,
                membersMax: 128)
            view.upToDate = Set(members.filter(\.isLive).map(\.name))
                .subtracting(Self.names(fullDisks))
            guard let change = policy.nextChange(view, at: now) else { return }
            let next = membership.applying(change)
            #expect(next != nil, "\(change) does not fit \(membership)")
            let before = voters
            membership = next?.settled ?? membership
            if voters != before { history.append(voters) }
            policy.lookAgain(at: now)
        }
    }

    // MARK: raft.neverVote

    @Test(arguments: [
        // Voters, learners, nodes with the setting, voters wanted, and the changes.
        ("a", "bcd", "b", 3, ["acd"]),
        ("a", "bcd", "cd", 3, []),
        ("abc", "d", "c", 3, ["abd"]),
        ("abc", "d", "a", 3, ["bcd"]),
        ("abc", "de", "ab", 3, ["cde"]),
        ("abc", "", "b", 3, ["a"]),
        ("abc", "d", "ad", 3, ["b"]),
        ("abc", "d", "abc", 3, ["d"]),
        ("abcde", "", "e", 5, ["abc"]),
        ("a", "b", "a", 3, ["b"]),
        ("a", "bcd", "a", 3, ["bcd"]),
        ("a", "b", "ab", 3, []),
    ])
    func `nodes that never vote end as learners in one change, if any other can vote`(
        voters: String, learners: String, neverVoting: String, wanted: Int, changes: [String]
    ) {
        var cluster = Cluster(
            voters: voters, learners: learners, neverVoting: neverVoting, votersWanted: wanted)
        cluster.wait(0)
        #expect(cluster.history == changes)
        cluster.wait(3_600)
        #expect(cluster.history == changes)
    }

    @Test func `a node that never votes does not replace a dead voter`() {
        var cluster = Cluster(voters: "abc", learners: "d", neverVoting: "d")
        cluster.set("c", .failed)
        cluster.wait(3_600)
        #expect(cluster.history == [])
    }

    @Test func `a change of the setting alone is noticed`() {
        var cluster = Cluster(voters: "abc")
        for (tags, voters) in [(["nv": "1"], "a"), ([:], "abc")] {
            cluster.wait(1)
            cluster.members[2].tags = tags
            cluster.policy.noteTags(of: cluster.members[2], at: cluster.now)
            cluster.wait(0)
            #expect(cluster.voters == voters)
        }
    }

    @Test(arguments: [true, false])
    func `the voters shrink only after a minute's wait for a successor`(returns: Bool) {
        var cluster = Cluster(voters: "abc", learners: "d", neverVoting: "c")
        cluster.set("d", .failed)
        cluster.wait(20)
        if returns { cluster.set("d", .alive) }
        cluster.wait(29)
        #expect(cluster.history == [])
        cluster.wait(11)
        #expect(cluster.history == [returns ? "abd" : "a"])
    }

    @Test func `shrinking keeps the voter that can write`() {
        var down = Cluster(voters: "abc", neverVoting: "a")
        down.set("b", .failed)
        down.wait(0)
        var full = Cluster(voters: "abc", neverVoting: "a")
        full.fullDisks = "b"
        full.wait(0)
        #expect(down.history == ["c"] && full.history == ["c"])
    }

    @Test func `a vote that the quorum needs is kept until it is not`() {
        var cluster = Cluster(voters: "abcde", neverVoting: "de", votersWanted: 5)
        cluster.set("bc", .failed)
        cluster.wait(20)
        #expect(cluster.history == [])
        cluster.set("b", .alive)
        cluster.wait(0)
        #expect(cluster.history == ["abc"])
    }

    @Test func `the only voter does not hand over to a full disk`() {
        var cluster = Cluster(voters: "a", learners: "b", neverVoting: "a")
        cluster.fullDisks = "b"
        cluster.wait(600)
        #expect(cluster.history == [])
        cluster.fullDisks = ""
        cluster.wait(1)
        #expect(cluster.history == ["b"])
    }

    // MARK: Zones

    @Test(arguments: [
        // Voters, learners, zones, voters wanted, and the changes.
        ("a", "bcdef", "112233", 3, ["ace"]),
        ("a", "bcdef", "111223", 5, ["abdef"]),
        ("abcde", "", "11123", 3, ["ade"]),
        ("abc", "de", "11123", 3, ["abd", "ade"]),
        ("abc", "de", "11122", 3, ["abd"]),
        ("abc", "d", "1122", 3, []),
        ("abc", "d", "1213", 3, ["abd"]),
        ("abc", "d", "---1", 3, ["abd"]),
        ("abc", "d", "1111", 3, []),
        ("abc", "d", "----", 3, []),
        ("a", "b", "12", 3, []),
    ])
    func `voters spread over zones, and then stay`(
        voters: String, learners: String, zones: String, wanted: Int, changes: [String]
    ) {
        var cluster = Cluster(
            voters: voters, learners: learners, zones: zones, votersWanted: wanted)
        cluster.wait(3_600)
        #expect(cluster.history == changes)
        #expect(cluster.policy.deadline == nil)
    }

    @Test func `labels are followed by one swap every 30 s`() {
        var cluster = Cluster(voters: "abc", learners: "de")
        cluster.wait(100)
        cluster.label("11123")
        for voters in ["abc", "abd", "ade"] {
            cluster.wait(29)
            #expect(cluster.voters == voters)
            cluster.wait(1)
        }
    }

    @Test func `a dead voter is replaced from the zone with the fewest voters`() {
        var cluster = Cluster(voters: "abc", learners: "de", zones: "12313")
        cluster.set("c", .failed)
        cluster.wait(30)
        #expect(cluster.history == ["abe"])
    }

    @Test func `no swap is made while a voter is in doubt`() {
        var cluster = Cluster(voters: "abc", learners: "d", zones: "1123")
        cluster.wait(20)
        cluster.set("c", .suspect)
        cluster.wait(20)
        cluster.set("c", .alive)
        cluster.wait(29)
        #expect(cluster.history == [])
        cluster.wait(1)
        #expect(cluster.history == ["acd"])
    }

    @Test func `a zone that keeps failing waits longer for its vote each time`() {
        var cluster = Cluster(voters: "abc", learners: "d", zones: "1231")
        for steady in [30, 60, 120] as [Int64] {
            cluster.set("c", .failed)
            cluster.wait(30)
            cluster.set("c", .alive)
            cluster.wait(steady + 29)
            #expect(cluster.voters == "abd")
            cluster.wait(1)
            #expect(cluster.voters == "abc")
        }
    }

    @Test func `a zone of nodes that never vote gets no voter`() {
        var cluster = Cluster(voters: "abc", learners: "d", neverVoting: "d", zones: "1112")
        cluster.wait(3_600)
        #expect(cluster.history == [])
    }
}
