import Base

/// What an autoscaler wished and did of late, which its stabilization windows and policies look
/// back at. The Store holds nothing of it: whoever leads anew begins with the present number of
/// Pods, so that none is taken away before a whole window is over, as after a restart of
/// Kubernetes' controllers.
package struct ScalingHistory: Sendable, Equatable {
    private struct Entry: Sendable, Equatable {
        var time: WallTime
        var count: Int
    }

    /// The longest window, and the longest period of a policy, that validation lets pass.
    private static let memory = Span.minutes(60)
    private static let entriesMax = 1_000

    /// The measurement that it rests on.
    var measurement = 0
    private var wishes: [Entry]
    /// By how many Pods it changed the target.
    private var changes: [Entry] = []
    /// The change whose write is under way.
    private var pending: Entry?

    init(replicas: Int, at now: WallTime) { wishes = [Entry(time: now, count: replicas)] }

    /// Forgets what is out of reach, and counts the last change, unless it was refused.
    mutating func begin(at now: WallTime, wasRefused: Bool) {
        if let pending, !wasRefused { changes.append(pending) }
        pending = nil
        func recent(_ entries: [Entry]) -> [Entry] {
            Array(entries.filter { $0.time + Self.memory > now }.suffix(Self.entriesMax))
        }
        wishes = recent(wishes)
        changes = recent(changes)
    }

    mutating func wish(_ replicas: Int, at now: WallTime) {
        wishes.append(Entry(time: now, count: replicas))
    }

    mutating func change(by count: Int, at now: WallTime) {
        pending = Entry(time: now, count: count)
    }

    /// The wishes of the last while.
    func wishes(within window: Span, before now: WallTime) -> [Int] {
        wishes.filter { $0.time + window > now }.map(\.count)
    }

    /// How many Pods there were more than a period ago than now, negated.
    func change(within period: Span, before now: WallTime) -> Int {
        changes.filter { $0.time + period > now }.reduce(0) { $0 + $1.count }
    }
}
