import Base
import Raft
import Testing

@Suite struct RaftFailsafeTests {
    private let voters = Names.three.voters

    /// A follower that was in contact at time zero.
    private func follower(of leader: MachineName = Names.b) -> Subject {
        var configuration = RaftConfiguration(name: Names.a)
        configuration.fencingLease = .seconds(4)
        var subject = Subject(
            restored: RaftRestoredState(
                hardState: RaftHardState(term: 1), snapshot: .empty,
                entries: [RaftEntry(index: 1, term: 1, payload: .membership(Names.three))]),
            configuration: configuration)
        let effects = subject.hear(leader, .heartbeat(term: 1, commit: 1, round: 1))
        for case .send(_, .heartbeatResponse(_, _, let stamp)) in effects {
            _ = subject.hear(leader, .heartbeat(term: 1, commit: 1, round: 2, heard: stamp))
        }
        return subject
    }

    private func request(_ subject: inout Subject) -> UInt64 {
        subject.wait(.seconds(1))
        for case .send(_, .leaseRequest(let stamp)) in subject.give(.wake) { return stamp }
        return 0
    }

    @Test func `a lease is renewed from the request on, once all the same voters grant it`() {
        var subject = follower()
        let stamp = request(&subject)
        subject.wait(.seconds(1))
        _ = subject.hear(Names.b, .leaseGrant(stamp: stamp, voters: voters))
        _ = subject.hear(Names.c, .leaseGrant(stamp: stamp, voters: Names.all))
        #expect(subject.contacts == [.zero])
        _ = subject.hear(Names.c, .leaseGrant(stamp: stamp, voters: voters))
        #expect(subject.contacts == [.zero, Instant.zero + Span.seconds(1)])
    }

    @Test func `a lease that has ended is not renewed`() {
        var subject = follower()
        let stamp = request(&subject)
        subject.wait(.seconds(3))
        for voter in [Names.b, Names.c] {
            _ = subject.hear(voter, .leaseGrant(stamp: stamp, voters: voters))
        }
        #expect(subject.contacts == [.zero])
    }

    @Test func `a voter grants nothing while a node that is not asked may lead`() {
        for (leader, grants) in [(Names.b, 1), (Names.d, 0)] {
            var subject = follower(of: leader)
            #expect(subject.hear(Names.c, .leaseRequest(stamp: 7)).count == grants)
        }
    }

    @Test func `a leader counts from its grant, and grants nothing to a shunned node`() {
        var subject = Subject()
        subject.lead()
        _ = subject.wakeAtDeadline()
        _ = subject.hear(Names.c, .heartbeatResponse(term: 2, round: 1, stamp: 1))
        subject.wait(.milliseconds(50))
        #expect(
            subject.hear(Names.c, .leaseRequest(stamp: 7)).last
                == .send(to: Names.c, .leaseGrant(stamp: 7, voters: voters)))
        #expect(subject.core.contact(of: Names.c) == subject.now)
        _ = subject.give(.shun(Names.c))
        #expect(subject.hear(Names.c, .leaseRequest(stamp: 8)) == [])
    }
}
