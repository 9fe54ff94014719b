import Base
import HostSystem

/// Measures spans of the machine's monotonic clock.
package struct Stopwatch: Sendable {
    private let start: Instant

    /// Starts now.
    package init() { start = .now }

    package var elapsedSeconds: Double { (Instant.now - start).seconds }
}
