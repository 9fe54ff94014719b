import Base
import Raft
import Testing

/// A leader of two other voters and the learners d and e, which get entries in batches.
@Suite struct RaftPacingTests {
    private var subject: Subject

    init() {
        var limits = RaftLimits()
        limits.unpacedMembersMax = 4
        limits.batchPausePerMember = .milliseconds(2)
        subject = Subject(
            RaftMembership(voters: Names.three.voters, learners: [Names.d, Names.e]),
            limits: limits)
        subject.lead()
        for peer in [Names.c, Names.d, Names.e] {
            _ = subject.hear(peer, .appendResponse(term: 2, match: 2))
        }
    }

    private static func recipients(_ effects: [RaftEffect]) -> String {
        effects.compactMap { if case .send(let peer, _) = $0 { peer.text } else { nil } }.joined()
    }

    private mutating func commit(_ index: UInt64) -> [RaftEffect] {
        subject.sync() + subject.hear(Names.b, .appendResponse(term: 2, match: index))
    }

    @Test mutating func `learners get several entries and their commit in one message`() {
        for index: UInt64 in [3, 4] {
            let effects = subject.give(.propose(Ticket(index), [UInt8(index)]))
            #expect(Self.recipients(effects) == "bc")
            #expect(Self.recipients(commit(index)) == "b")
        }
        #expect(subject.core.deadline == subject.now + .milliseconds(10))
        let append = RaftAppend(
            term: 2, previousIndex: 2, previousTerm: 2, entries: [command(3, 2), command(4, 2)],
            commit: 4)
        #expect(
            subject.wakeAtDeadline()
                == [.send(to: Names.d, .append(append)), .send(to: Names.e, .append(append))])
    }

    @Test mutating func `a learner's own write waits for no batch`() {
        let origin = RaftOrigin(life: 1, ticket: Ticket(1))
        #expect(Self.recipients(subject.hear(Names.e, .forwardProposal(origin, [3]))) == "bce")
        _ = commit(3)
        #expect(
            subject.hear(Names.e, .appendResponse(term: 2, match: 3))
                == [.send(to: Names.e, .commit(term: 2, index: 3))])
        #expect(Self.recipients(subject.give(.propose(Ticket(4), [4]))) == "bc")
    }

    @Test mutating func `a learner's read brings it up to date, and asks only the voters`() {
        _ = subject.give(.propose(Ticket(3), [3]))
        _ = commit(3)
        #expect(Self.recipients(subject.hear(Names.d, .readRequest(identifier: 7))) == "dbc")
        let effects = subject.hear(Names.b, .heartbeatResponse(term: 2, round: 1))
        #expect(effects == [.send(to: Names.d, .readResponse(identifier: 7, index: 3))])
    }

    @Test mutating func `a change of the membership waits for no batch`() {
        let effects = subject.give(.changeMembership(Ticket(1), .remove(Names.e)))
        #expect(Self.recipients(effects) == "bcde")
    }

    @Test func `batches are safe under faults and reach every learner`() {
        for seed: UInt64 in 9_000..<9_040 {
            var options = Cluster.Options.drawn(seed: seed)
            (options.machines, options.voters) = (6, 3)
            options.changesMembership = true
            options.pacesLearners = true
            #expect(throws: Never.self, "seed \(seed)") {
                try RaftClusterTests.run(seed: seed, options: options, events: 2_000)
            }
        }
    }
}
