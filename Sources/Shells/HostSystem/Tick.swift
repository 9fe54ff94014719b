/// The pause of a loop that polls. Loops that use it wake at the same moments: to wake an idle
/// CPU costs more than most of their work.
package enum Tick {
    private static let origin: ContinuousClock.Instant = .now

    /// Sleeps until the next multiple of the period. False if the task was cancelled.
    @discardableResult
    package static func wait(every period: Duration) async -> Bool {
        let count: Int = Int((ContinuousClock.now - origin) / period) + 1
        return (try? await Task.sleep(until: origin + period * count)) != nil
    }
}
