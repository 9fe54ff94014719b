import APISchema
import Base
import JSON
import Objects

/// How far and how fast an autoscaler may go (`spec.behavior`, `minReplicas`, `maxReplicas`).
struct ScalingRules {
    /// `HPAScalingRules`: one direction.
    private struct Direction {
        var window: Span
        var tolerance: Double
        var select: String
        var policies: [JSON]

        init(_ json: JSON, window: Span) {
            self.window = json["stabilizationWindowSeconds"]?.integer.map(Span.seconds) ?? window
            tolerance = json["tolerance"]?.string.flatMap(Quantity.init)
                .map { Double($0.milli) / 1_000 } ?? 0.1
            select = json["selectPolicy"]?.string ?? "Max"
            policies = json["policies"]?.array ?? []
        }
    }

    /// A number of Pods, and why it is not the one that was wished for.
    struct Outcome: Equatable {
        var replicas: Int
        var reason: String
        var message: String
    }

    private static let downWindow = Span.minutes(5)

    private let up: Direction
    private let down: Direction
    /// Without a behavior the number at most doubles, and nothing slows it on its way down.
    private let hasBehavior: Bool
    let minimum: Int
    let maximum: Int

    init(_ spec: JSON) {
        let behavior = spec["behavior"]
        hasBehavior = behavior != nil
        up = Direction(behavior?["scaleUp"] ?? [:], window: .zero)
        down = Direction(behavior?["scaleDown"] ?? [:], window: Self.downWindow)
        minimum = Int(clamping: spec["minReplicas"]?.integer ?? 1)
        maximum = Int(clamping: spec["maxReplicas"]?.integer ?? 1)
    }

    /// Whether a metric is so near its target that nothing need change.
    func isNear(_ ratio: Double) -> Bool {
        ratio >= 1 - down.tolerance && ratio <= 1 + up.tolerance
    }

    /// Keeps to the wishes of the last while: no more than the lowest of them on the way up, no
    /// fewer than the highest on the way down.
    func stabilized(
        _ wish: Int, from current: Int, _ history: ScalingHistory, at now: WallTime
    ) -> Outcome {
        let highest = history.wishes(within: down.window, before: now).reduce(wish, max)
        let result: Int
        if hasBehavior {
            let lowest = history.wishes(within: up.window, before: now).reduce(wish, min)
            result = min(max(current, lowest), highest)
        } else {
            result = highest
        }
        guard result != wish else {
            return Outcome(
                replicas: wish, reason: "ReadyForNewScale",
                message: "recommended size matches current size")
        }
        let isUp = hasBehavior && wish >= current
        return Outcome(
            replicas: result, reason: isUp ? "ScaleUpStabilized" : "ScaleDownStabilized",
            message: isUp
                ? "recent recommendations were lower than current one, applying the lowest recent "
                    + "recommendation"
                : "recent recommendations were higher than current one, applying the highest "
                    + "recent recommendation")
    }

    /// Keeps to the bounds, and to what the policies let change in their periods.
    func limited(
        _ wish: Int, from current: Int, _ history: ScalingHistory, at now: WallTime
    ) -> Outcome {
        if wish > current {
            let fastest = max(current, upLimit(from: current, history, now))
            if wish > min(maximum, fastest) {
                return maximum > fastest
                    ? Outcome(
                        replicas: fastest, reason: "ScaleUpLimit",
                        message: "the desired replica count is increasing faster than the maximum "
                            + "scale rate")
                    : Outcome(
                        replicas: maximum, reason: "TooManyReplicas",
                        message: "the desired replica count is more than the maximum replica count")
            }
        } else if wish < current {
            let fastest = min(current, downLimit(from: current, history, now))
            if wish < max(minimum, fastest) {
                return minimum < fastest
                    ? Outcome(
                        replicas: fastest, reason: "ScaleDownLimit",
                        message: "the desired replica count is decreasing faster than the maximum "
                            + "scale rate")
                    : Outcome(
                        replicas: minimum, reason: "TooFewReplicas",
                        message: "the desired replica count is less than the minimum replica count")
            }
        }
        return Outcome(
            replicas: wish, reason: "DesiredWithinRange",
            message: "the desired count is within the acceptable range")
    }

    private func upLimit(from current: Int, _ history: ScalingHistory, _ now: WallTime) -> Int {
        guard hasBehavior else { return max(2 * current, 4) }
        let limits = limits(up, from: current, history, now) { start, value, isPercent in
            isPercent ? (start * (100 + value) + 99) / 100 : start + value
        }
        return (up.select == "Min" ? limits.min() : limits.max()) ?? current
    }

    private func downLimit(from current: Int, _ history: ScalingHistory, _ now: WallTime) -> Int {
        guard hasBehavior else { return 0 }
        let limits = limits(down, from: current, history, now) { start, value, isPercent in
            isPercent ? start * max(0, 100 - value) / 100 : start - value
        }
        return (down.select == "Min" ? limits.max() : limits.min()) ?? current
    }

    /// What each policy allows, counted from the Pods that there were when its period began; none
    /// when the direction is disabled.
    private func limits(
        _ direction: Direction, from current: Int, _ history: ScalingHistory, _ now: WallTime,
        _ limit: (_ start: Int, _ value: Int, _ isPercent: Bool) -> Int
    ) -> [Int] {
        guard direction.select != "Disabled" else { return [] }
        return direction.policies.map { policy in
            let period = Span.seconds(policy["periodSeconds"]?.integer ?? 0)
            let value = Int(clamping: policy["value"]?.integer ?? 0)
            // Who sets the target back again and again has it changed by more than there can be.
            let start = Int32(clamping: current - history.change(within: period, before: now))
            return limit(Int(start), value, policy["type"]?.string == "Percent")
        }
    }
}
