import Base

/// What one machine knows of its contact with the cluster, on which fencing rests.
///
/// A machine's contact is an instant of its own clock. Whoever leads, now or later, knows an
/// instant of its own clock for that machine which came after it: of every later leader it is the
/// one of its election. No two clocks are compared; messages put the instants in order:
///
///     member   answers, with a stamp ───────────────────────────────────► hears its stamp
///                          ╲                                             ╱
///     leader                hears it, then sends a round, which a majority answers
///
/// Who answers a round has not voted for a later leader yet. So such a leader is elected after the
/// round was sent, and that was after the member's answer.
struct RaftContacts: Sendable {
    /// This machine's own contact; nil before the first of this run.
    var latest: Instant?
    /// What is added to an answer's time, drawn at the start: a stamp that an earlier run left with
    /// the leader means no time of this one, whose clock may have begun anew.
    private let offset: UInt64
    private let startedAt: Instant

    // Leaders only.
    /// The round whose answers are waited for, and when it was sent.
    var round: (number: UInt64, sentAt: Instant)?
    /// Members that are told of no contact any more.
    var shunned: [MachineName] = []
    /// No machine that is no member has been in contact since.
    var strangersSince = Instant.zero

    init(startedAt now: Instant, random: inout Random) {
        offset = 1 + random.next() % (RaftLimits.numberMax / 2)
        startedAt = now
    }

    func stamp(at now: Instant) -> UInt64 {
        offset + UInt64(max(0, (now - startedAt).nanoseconds))
    }

    /// When an answer with this stamp was sent; nil when it was not in this run.
    func time(ofStamp stamp: UInt64, at now: Instant) -> Instant? {
        guard stamp >= offset, let age = Int64(exactly: stamp - offset) else { return nil }
        let time = startedAt + .nanoseconds(age)
        return time <= now ? time : nil
    }

    mutating func beginLeading(at now: Instant) {
        round = nil
        shunned = []
        strangersSince = now
    }
}

/// What a leader knows of its contact with one member.
struct RaftMemberContact: Equatable, Sendable {
    /// An answer of the member, with the stamp that the member gave it.
    struct Answer: Equatable, Sendable {
        var stamp: UInt64
        var heardAt: Instant
    }

    /// The member is told only when it has applied the log up to here. Nobody knows what was
    /// decided about its Pods before: while it was no member, was shunned, or another one led.
    var from: UInt64
    var heard: Answer
    /// The newest that was heard when the round was sent that is waited for.
    var candidate: Answer
    /// No later leader was elected before it was heard.
    var confirmed: Answer
    /// When this leader last granted it a lease (``RaftFailsafe``).
    var grantedAt: Instant = .zero

    var latest: Instant { max(confirmed.heardAt, grantedAt) }

    init(from index: UInt64, since now: Instant) {
        from = index
        heard = Answer(stamp: 0, heardAt: now)
        candidate = heard
        confirmed = heard
    }
}
