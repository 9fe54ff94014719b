package import Base

/// The times and numbers of the gossip protocol.
///
/// The defaults are made for this promise: *a killed machine is declared failed by every
/// other within 1.5 s in a mesh of 3 to 100 machines, and a process that stalls for 500 ms is
/// not.* The arithmetic:
///
/// - The first probe that fails starts at most two periods, 400 ms, after the kill: with three
///   machines because each is probed by two others once in two periods, with more because its
///   predecessor on the ring probes a member in every second period.
/// - The probe fails at the end of its period: `probeInterval` = 200 ms later, of which
///   `probeTimeout` = 100 ms wait for the direct ack and 100 ms for the indirect ones.
/// - Then the suspicion runs, at least `suspicionMin` = 600 ms. With five machines or more it
///   starts at `suspicionMaxFactor` times that and falls to it with `suspicionConfirmations`
///   confirmations (Lifeguard IV-B). These come from members that probe the suspect out of turn:
///   within two periods, 400 ms, so before the shortest suspicion is over.
///
///   Latest: 400 + 200 + 600 = 1,200 ms, plus the time that rumors take.
///   Earliest: 0 + 200 + 600 = 800 ms, so a stall shorter than that is never a failure,
///   as the stalled process refutes when it wakes: 300 ms to spare after a stall of 500 ms, and
///   a refutation is everywhere after about log2(n) rounds of gossip, 140 ms with n = 100.
///
/// Measured under virtual time (`MeshExperiments`) with a `witnessFactor` of 2, from the kill to
/// the last verdict of the mesh, median and longest in ms of 200 kills: n = 5: 912 and 1,196; n =
/// 10: 909 and 1,217; n = 30: 914 and 1,407; n = 60: 929 and 1,617; n = 100: 923 and 1,654; n = 3
/// (100 kills): 908 and 1,135. So from about 60 machines on one kill in some hundreds is later than
/// promised. With 1 % loss, 100 kills each, the longest was 1,201 for n = 3, 5, 10, 30, 60 and 100.
/// In 24 hours with 1 % loss and a stall of 500 ms about once a minute on each machine, nobody was
/// failed with n = 3, 5 and 10.
package struct GossipConfiguration: Hashable, Sendable {
    /// Protocol period: one member is probed in each (SWIM §3.1, `T'`).
    package var probeInterval = Span.milliseconds(200)
    /// How long a direct ack may take before k peers are asked. Above any sane round trip.
    package var probeTimeout = Span.milliseconds(100)
    /// Peers asked to ping in our place (SWIM §3.1, `k`).
    package var indirectProbes = 3
    /// Shortest suspicion of a mesh of up to `suspicionGrowsFrom` machines.
    package var suspicionMin = Span.milliseconds(600)
    /// A member that returns within this time of its verdict, without a restart, was not dead. Each
    /// such false verdict doubles its suspicions for a while (``TimeoutBackOff``).
    package var falseVerdictWindow = Span.seconds(30)
    /// Beyond this many machines the shortest suspicion grows with the logarithm of their number,
    /// as a refutation takes longer to reach all.
    package var suspicionGrowsFrom = 100
    /// An unconfirmed suspicion lasts this many times the shortest.
    package var suspicionMaxFactor = 3.0
    /// Independent confirmations that bring a suspicion down to the shortest (Lifeguard `K`).
    package var suspicionConfirmations = 3
    /// A suspicion is probed out of turn by about this many times the members whose confirmations
    /// it wants; with 0 they confirm when they come by, as in Lifeguard.
    package var witnessFactor = 4
    /// Every second probe goes to the next member on the ring of names.
    package var probesSuccessor = true
    /// Local health multiplier at most this (Lifeguard IV-A, `S`): an unhealthy machine
    /// probes up to so many times slower and waits so much longer.
    package var healthMultiplierMax = 4
    /// A wake-up later than this counts as a stall of this process; the time is given back.
    package var stallTolerance = Span.milliseconds(50)

    /// Pause between rounds of gossip while there are rumors; the first round is immediate.
    package var gossipInterval = Span.milliseconds(20)
    /// Peers that a round tells.
    package var gossipFanout = 3
    /// Each rumor is sent `λ · ⌈ln(n + 1)⌉` times by each member that hears it (SWIM §4.1).
    package var retransmissionFactor = 3

    /// Mean pause between comparisons with a random peer.
    package var exchangeInterval = Span.seconds(10)
    /// Pause before a comparison goes on that could not send everything at once.
    package var exchangeFollowUp = Span.milliseconds(250)
    /// Pause between rounds of asking seeds.
    package var joinInterval = Span.milliseconds(500)
    /// One failed member is asked in each; so a healed partition merges by itself.
    package var reconnectInterval = Span.seconds(1)
    /// How long goodbyes are repeated.
    package var leaveDuration = Span.milliseconds(200)
    /// A failed member is forgotten after this.
    package var failedRetention = Span.minutes(24 * 60)
    /// A departed member is forgotten after this.
    package var leftRetention = Span.minutes(10)
    /// The newer of two live machines with one name gives way at this many contests…
    package var contestsMax = 3
    /// …within this time.
    package var contestWindow = Span.seconds(30)

    package init() {}
}
