/// When a command that has not appeared in the log is proposed again. It is asked once every
/// ``DaemonLimits/proposalRepeat``. On a slow link a copy each time would be more than the link
/// carries, and each copy delays the original's commit.
struct ProposalBackOff: Sendable {
    /// The term of the last copy; nil once that was rejected.
    private var term: UInt64?
    private var periodsWaited: Int = 0
    /// Copies that were followed by silence.
    private var silences: Int = 0

    /// What 1 Mbit/s carries in a period.
    private static let bytesPerPeriod: Int = 87_500
    private static let doublingsMax: Int = 2

    init(term: UInt64) { self.term = term }

    mutating func noteRejection() { term = nil }

    /// A leader keeps what it has appended for its whole term; a forwarded copy may get lost.
    mutating func repeats(bytes: Int, term current: UInt64, isLeader: Bool) -> Bool {
        guard term == current else {
            self = ProposalBackOff(term: current)
            return true
        }
        periodsWaited += 1
        let periods: Int = (1 << min(silences, Self.doublingsMax)) + bytes / Self.bytesPerPeriod
        guard !isLeader, periodsWaited >= periods else { return false }
        (periodsWaited, silences) = (0, silences + 1)
        return true
    }
}
