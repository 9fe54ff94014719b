package import Base

/// Decides in which turns the cores are given the wall clock.
///
/// They stamp objects with the last reading, in whole seconds. So every new second is passed on at
/// once: else a Pod could seem Ready a second before its `initialDelaySeconds` were over.
package struct WallClockSampler {
    private static let period: Span = .milliseconds(100)

    private var last: (wall: WallTime, at: Instant)?

    package init() {}

    /// Returns whether the cores need this reading.
    package mutating func sample(_ wall: WallTime, at now: Instant) -> Bool {
        if let last, last.wall.seconds == wall.seconds, now - last.at < Self.period { return false }
        last = (wall, now)
        return true
    }
}
