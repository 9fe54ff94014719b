import Base

/// How many Pods the node starts at once: two for each CPU. Each stall of the daemon halves that,
/// and each start that ends a while after the last stall wins one back.
struct StartLimit: Sendable {
    private static let startsPerCPU: Int64 = 2
    /// Starts that were under way at a stall say nothing of the new limit.
    private static let settlingTime: Span = .seconds(1)

    private let ceiling: Int
    private var maximum: Int
    private var stalledAt: Instant?
    private(set) var count: Int

    init(_ limits: KubeletLimits) {
        ceiling = limits.sandboxesInFlightMax
        (maximum, count) = (ceiling, ceiling)
    }

    mutating func fit(to machine: MachineFacts) {
        maximum = max(1, min(ceiling, Int(machine.cpuMilli / 1_000 * Self.startsPerCPU)))
        count = min(count, maximum)
    }

    mutating func noteStall(at now: Instant) {
        guard isSettled(at: now) else { return }
        count = max(1, count / 2)
        stalledAt = now
    }

    mutating func noteStart(at now: Instant) {
        if isSettled(at: now) { count = min(count + 1, maximum) }
    }

    private func isSettled(at now: Instant) -> Bool {
        stalledAt.map { now - $0 >= Self.settlingTime } ?? true
    }
}
