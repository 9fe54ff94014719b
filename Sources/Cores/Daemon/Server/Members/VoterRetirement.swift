import Base

/// Demotes the voters that have `raft.neverVote`, all in one change, so that a leader among them
/// cannot hand over to another.
///
/// Learners take their places. Without enough of them the voters shrink to an odd number, but only
/// after `patience` if a node that could prevent this is down or catching up.
struct VoterRetirement: Sendable {
    private let patience: Span
    private var waitingSince: Instant?

    init(patience: Span) { self.patience = patience }

    mutating func reset() { waitingSince = nil }

    /// - Parameters:
    ///   - candidates: learners that can vote now, the best first.
    ///   - eligibleCount: how many nodes besides the voters could vote, now or later.
    mutating func decide(
        retiring: [MachineName], _ roster: VoterRoster, candidates: [MachineName],
        eligibleCount: Int, at now: Instant
    ) -> VoterRoster.Decision {
        let staying: [MachineName] = roster.voters.filter { !retiring.contains($0) }
        guard !staying.isEmpty || !candidates.isEmpty else { return .keep }
        func size(with others: Int) -> Int {
            MembershipPolicy.odd(min(roster.votersWanted, staying.count + others))
        }
        let target: Int = size(with: candidates.count)
        if target < min(roster.voters.count, size(with: eligibleCount)) {
            let since: Instant = waitingSince ?? now
            waitingSince = since
            guard now >= since + patience else { return .wait(until: since + patience) }
        }
        let surplus: Int = max(0, staying.count - target)
        let unhealthy: [MachineName] = Array(
            staying.filter { !roster.isHealthy($0) }.suffix(surplus))
        let rest: [MachineName] = staying.filter { !unhealthy.contains($0) }
        let crowded: [MachineName] = roster.zones.demotions(
            surplus - unhealthy.count, from: rest.filter { $0 != roster.leader }, among: rest)
        return roster.decision(
            promoting: roster.zones.promotions(
                target - staying.count, from: candidates, beside: staying),
            demoting: retiring + unhealthy + crowded, at: now)
    }
}
