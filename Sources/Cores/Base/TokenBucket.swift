/// Limits a rate, and allows a burst. It starts full.
package struct TokenBucket: Hashable, Sendable {
    private let size: Int64
    private let interval: Span
    /// When it is full again.
    private var fullAt: Instant = .zero

    package init(size: Int, perSecond: Int) {
        self.size = Int64(size)
        interval = .seconds(1) / Int64(perSecond)
    }

    /// False when it has fewer tokens; then none is taken.
    package mutating func take(_ count: Int, at now: Instant) -> Bool {
        let next: Instant = max(fullAt, now) + interval * Int64(count)
        guard next - now <= interval * size else { return false }
        fullAt = next
        return true
    }
}
