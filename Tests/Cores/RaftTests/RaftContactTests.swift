import Base
import Raft
import Testing

/// What a machine and its leader know of their contact, on which fencing rests.
@Suite struct RaftContactTests {
    /// The stamp with which the machine answers this heartbeat.
    private func stamp(_ effects: [RaftEffect]) -> UInt64 {
        for case .send(_, .heartbeatResponse(_, _, let stamp)) in effects { return stamp }
        return 0
    }

    /// What the leader tells `peer` in this round.
    private func told(_ peer: MachineName, _ effects: [RaftEffect]) -> UInt64? {
        for case .send(peer, .heartbeat(_, _, _, let heard)) in effects { return heard }
        return nil
    }

    @Test("a follower was in contact when it answered, not when it hears that it was heard")
    func beginsAtTheAnswer() {
        var subject = Subject()
        let answeredAt = subject.now
        let stamp = stamp(subject.hear(Names.b, .heartbeat(term: 1, commit: 0, round: 1)))
        subject.wait(.seconds(3))
        _ = subject.hear(Names.b, .heartbeat(term: 1, commit: 0, round: 2, heard: stamp))
        #expect(subject.contacts == [answeredAt])
        #expect(subject.core.contact == answeredAt)
    }

    @Test("a stamp of an earlier run means nothing")
    func stampsOfOtherRuns() {
        var (former, subject) = (Subject(), Subject())
        former.wait(.seconds(1))
        let stamp = stamp(former.hear(Names.b, .heartbeat(term: 1, commit: 0, round: 1)))
        subject.core = RaftCore(
            configuration: RaftConfiguration(name: Names.a), restored: .fresh,
            random: Random(seed: 2), now: .zero)
        subject.wait(.seconds(2))
        _ = subject.hear(Names.b, .heartbeat(term: 1, commit: 0, round: 2, heard: stamp))
        #expect(subject.contacts.isEmpty)
    }

    @Test("a follower that lacks what is committed is not in contact yet")
    func mustHaveApplied() {
        var subject = Subject(logTerms: [1])
        let first = subject.hear(Names.b, .heartbeat(term: 1, commit: 1, round: 1))
        let heard = stamp(first)
        _ = subject.hear(Names.b, .heartbeat(term: 1, commit: 9, round: 2, heard: heard))
        #expect(subject.contacts.isEmpty)
        _ = subject.hear(Names.b, .heartbeat(term: 1, commit: 2, round: 3, heard: heard))
        #expect(subject.contacts.count == 1)
    }

    /// A leader that `b` and `c` follow up to the end of the log.
    private func leading() -> Subject {
        var subject = Subject()
        subject.lead()
        _ = subject.hear(Names.c, .appendResponse(term: 2, match: subject.core.lastIndex))
        return subject
    }

    @Test("a member is told what was heard before a round that a majority answered")
    func confirmedByAMajority() {
        var subject = leading()
        let electedAt = subject.core.contact(of: Names.c)
        _ = subject.wakeAtDeadline()
        _ = subject.hear(Names.c, .heartbeatResponse(term: 2, round: 1, stamp: 77))
        let heardAt = subject.now
        // One answer may be that of a minority.
        #expect(subject.core.contact(of: Names.c) == electedAt)
        #expect(told(Names.c, subject.wakeAtDeadline()) == 0)
        _ = subject.hear(Names.b, .heartbeatResponse(term: 2, round: 2, stamp: 5))
        #expect(subject.core.contact(of: Names.c) == heardAt)
        #expect(told(Names.c, subject.wakeAtDeadline()) == 77)
    }

    @Test("a shunned member is told nothing until it has applied what was decided meanwhile")
    func shunned() {
        var subject = leading()
        for round in 1...3 as ClosedRange<UInt64> {
            _ = subject.wakeAtDeadline()
            _ = subject.hear(Names.c, .heartbeatResponse(term: 2, round: round, stamp: round))
        }
        _ = subject.give(.shun(Names.c))
        let last = subject.core.contact(of: Names.c)
        for round in 4...6 as ClosedRange<UInt64> {
            #expect(told(Names.c, subject.wakeAtDeadline()) == 0)
            _ = subject.hear(Names.c, .heartbeatResponse(term: 2, round: round, stamp: round))
        }
        #expect(subject.core.contact(of: Names.c) == last)
        _ = subject.give(.propose(Ticket(1), [1]))
        _ = subject.give(.readmit(Names.c))
        #expect(told(Names.c, subject.wakeAtDeadline()) == 0)
        _ = subject.hear(Names.c, .appendResponse(term: 2, match: subject.core.lastIndex))
        _ = subject.sync()
        #expect(told(Names.c, subject.wakeAtDeadline()) ?? 0 > 0)
    }

    @Test("the only voter is in contact for ever, until another one votes")
    func soleVoter() {
        var subject = Subject(RaftMembership(voters: [Names.a]))
        _ = subject.wakeAtDeadline()
        _ = subject.sync()
        _ = subject.sync()
        _ = subject.wakeAtDeadline()
        #expect(subject.core.contact == .distantFuture)
        _ = subject.give(.changeMembership(Ticket(1), .addLearner(Names.b)))
        _ = subject.sync()
        #expect(subject.core.contact == .distantFuture)
        _ = subject.hear(Names.b, .appendResponse(term: 2, match: subject.core.lastIndex))
        _ = subject.give(.changeMembership(Ticket(2), .promote(Names.b)))
        #expect(subject.contacts == [.distantFuture, subject.now])
    }

    @Test("who is to vote alone is in contact for ever when that is committed, not before")
    func soleVoterToBe() {
        var subject = Subject(RaftMembership(voters: [Names.a, Names.b]))
        subject.lead()
        _ = subject.give(.changeMembership(Ticket(1), .remove(Names.b)))
        _ = subject.wakeAtDeadline()
        #expect(subject.contacts == [subject.now])
        _ = subject.sync()
        _ = subject.wakeAtDeadline()
        #expect(subject.core.contact == .distantFuture)
    }
}
