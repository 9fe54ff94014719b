import Base

/// Notices a state loop that finishes no turn. It counts its own looks, not the time, so that a
/// daemon that was stopped as a whole is not taken for stalled when it goes on.
struct StallWatch: Sendable {
    enum Step: Equatable {
        /// The loop is idle, and must get work to show that it runs.
        case ping
        case stalled(seconds: Int)
        case exit
    }

    private let limits: LivenessLimits
    private var turns: UInt64 = 0
    /// For so many seconds work has waited, and no turn has begun.
    private var seconds: Int = 0
    /// A successor may meet the same long step, so a node that has just handed over waits longer.
    private var handovers: TimeoutBackOff = TimeoutBackOff()
    /// How often this stall has led to a transfer.
    private var attempts: Int = 0
    private(set) var deadline: Instant

    /// The chosen successor may be stalled too, and ignore the transfer.
    private static let secondsBetweenAttempts: Int = 5

    init(_ limits: LivenessLimits, at now: Instant) {
        self.limits = limits
        deadline = now + .seconds(1)
    }

    var isStalled: Bool { seconds >= limits.stallSecondsMax }

    mutating func note(_ backlog: LivenessMailbox.Backlog) {
        if exchange(&turns, with: backlog.turns) != turns { (seconds, attempts) = (0, 0) }
    }

    mutating func look(isWorkWaiting: Bool, at now: Instant) -> Step? {
        deadline = now + .seconds(1)
        guard isWorkWaiting else { return .ping }
        seconds += 1
        if seconds >= limits.hangSecondsMax { return .exit }
        return isStalled ? .stalled(seconds: seconds) : nil
    }

    /// Of a stalled leader: the number of the attempt to hand over, if one is due.
    mutating func takeAttempt(at now: Instant) -> Int? {
        let isDue: Bool =
            attempts == 0
            ? seconds >= limits.stallSecondsMax << handovers.level(at: now)
            : seconds % Self.secondsBetweenAttempts == 0
        guard isDue else { return nil }
        if attempts == 0 { handovers.noteFalsePositive(at: now) }
        attempts += 1
        return attempts - 1
    }
}
