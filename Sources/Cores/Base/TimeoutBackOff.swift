/// How far a failure detector stretches its timeout. Each false positive raises the level by one,
/// and each minute without one lowers it again.
public struct TimeoutBackOff: Hashable, Sendable {
    public static let levelMax: Int = 3
    private static let decayPeriod: Span = .minutes(1)
    /// False positives this close together have one cause.
    private static let incidentSpan: Span = .seconds(1)

    private var peak: Int = 0
    private var raisedAt: Instant = .zero

    public init() {}

    /// From 0 to ``levelMax``.
    public func level(at now: Instant) -> Int {
        guard peak > 0 else { return 0 }
        let periods = max(0, (now - raisedAt).nanoseconds) / Self.decayPeriod.nanoseconds
        return max(0, peak - Int(periods))
    }

    public mutating func noteFalsePositive(at now: Instant) {
        guard peak == 0 || now - raisedAt >= Self.incidentSpan else { return }
        peak = min(level(at: now) + 1, Self.levelMax)
        raisedAt = now
    }
}
