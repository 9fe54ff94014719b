import Base

/// Swaps a voter of the most crowded zone for a learner of a zone with at least two voters fewer.
///
/// Invariants:
/// 1. Each swap lowers the sum of the squared numbers of voters by zone, so swaps come to an end.
/// 2. Before each swap, all voters were alive and a learner was ready for `delay` without a break.
///    That outlasts a restart, and the labelling of several nodes.
/// 3. The leader stays: a crowded zone has another voter.
struct ZoneBalancer: Sendable {
    private let delay: Span
    private var readySince: Instant?

    init(delay: Span) { self.delay = delay }

    mutating func reset() { readySince = nil }

    /// The learners whose vote would improve the spread.
    static func useful(_ learners: [MachineName], _ roster: VoterRoster) -> [MachineName] {
        let voters: [MachineName] = roster.voters
        let most: Int = voters.map { roster.zones.share(of: $0, among: voters) }.max() ?? 0
        return learners.filter { roster.zones.share(of: $0, among: voters) + 2 <= most }
    }

    /// - Parameter candidates: those of ``useful(_:_:)`` that can vote now, the best first.
    mutating func decide(
        _ roster: VoterRoster, candidates: [MachineName], at now: Instant
    ) -> VoterRoster.Decision {
        let voters: [MachineName] = roster.voters
        guard !candidates.isEmpty, voters.allSatisfy(roster.alive.contains) else {
            reset()
            return .keep
        }
        let since: Instant = readySince ?? now
        readySince = since
        guard now >= since + delay else { return .wait(until: since + delay) }
        let decision: VoterRoster.Decision = roster.decision(
            promoting: roster.zones.promotions(1, from: candidates, beside: voters),
            demoting: roster.zones.demotions(
                1, from: voters.filter { $0 != roster.leader }, among: voters), at: now)
        if case .change = decision { reset() }
        return decision
    }
}
