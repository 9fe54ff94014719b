import Base
import Gossip
import Liveness
import Raft
import Testing

/// The only voter, whose state core the test plays.
@Suite struct LivenessCoreTests {
    private var core: LivenessCore
    private var mailbox = LivenessMailbox(LivenessLimits())
    private var now = Instant.zero
    private var hasExited = false
    private let other: MachineName

    init() throws {
        let name = try #require(MachineName("a"))
        other = try #require(MachineName("b"))
        let configuration = LivenessConfiguration(
            local: GossipMember(name: name, address: PeerAddress(ip: "192.0.2.1", port: 7946)),
            gossip: GossipConfiguration(), raft: RaftConfiguration(name: name),
            limits: LivenessLimits())
        let restored = try RaftRestoredState.replay(
            records: RaftRestoredState.bootstrapRecords(voter: name), snapshot: nil)
        var random = Random(seed: 1)
        core = LivenessCore(configuration, restored: restored, random: &random, now: now)
        step(.wake)
        try #require(core.raft?.role == .leader)
        _ = mailbox.takeNews()
    }

    private mutating func step(_ input: LivenessInput) {
        var out = Outbox<LivenessEffect>()
        core.step([input], mailbox.backlog, at: now, into: &out)
        for effect in out.take() {
            switch effect {
            case .tell(let news): mailbox.post(news)
            case .persist(let persist): step(.disk(.persisted(upTo: persist.persistence)))
            case .exit: hasExited = true
            default: break
            }
        }
    }

    private mutating func pass(seconds: Int, isStateRunning: Bool) {
        for _ in 0..<seconds * 10 {
            now = now + .milliseconds(100)
            step(.wake)
            if isStateRunning, mailbox.hasNews { _ = mailbox.takeNews() }
        }
    }

    private var term: UInt64 { core.raft?.term ?? 0 }
    private var lastIndex: UInt64 { core.raft?.lastIndex ?? 0 }

    private mutating func propose(count: Int = 1, term: UInt64?) {
        let proposals = (0..<count).map { RaftProposal(ticket: Ticket(UInt64($0)), bytes: [1]) }
        step(.request(.raft(.proposeAll(proposals), term: term)))
    }

    @Test mutating func `what was decided in another term takes no effect`() {
        let before = lastIndex
        propose(term: term - 1)
        step(.request(.shun(other, Ticket(1), term: term - 1)))
        #expect(lastIndex == before)
        let news = mailbox.takeNews()
        #expect(news.count == 1)
        #expect(news.allSatisfy { if case .proposalRejected = $0 { true } else { false } })
        propose(term: term)
        #expect(lastIndex == before + 1)
    }

    @Test mutating func `a leader that is behind holds other nodes' proposals back`() {
        propose(count: 600, term: term)
        let before = lastIndex
        step(.raft(from: other, .forwardProposal(RaftOrigin(life: 1, ticket: Ticket(1)), [2])))
        pass(seconds: 1, isStateRunning: false)
        #expect(lastIndex == before)
        pass(seconds: 1, isStateRunning: true)
        #expect(core.raft?.entry(at: before + 1)?.payload == .command([2]))
    }

    @Test mutating func `a state loop that hangs is noticed, even with nothing to do`() {
        pass(seconds: 120, isStateRunning: true)
        #expect(!core.isStalled)
        pass(seconds: 9, isStateRunning: false)
        #expect(!core.isStalled)
        pass(seconds: 3, isStateRunning: false)
        #expect(core.isStalled)
        pass(seconds: 1, isStateRunning: true)
        #expect(!core.isStalled)
        pass(seconds: 58, isStateRunning: false)
        #expect(!hasExited)
        pass(seconds: 4, isStateRunning: false)
        #expect(hasExited)
    }

    @Test mutating func `a daemon that was frozen as a whole does not exit`() {
        pass(seconds: 2, isStateRunning: false)
        now = now + .minutes(10)
        step(.wake)
        #expect(!core.isStalled && !hasExited)
    }
}
