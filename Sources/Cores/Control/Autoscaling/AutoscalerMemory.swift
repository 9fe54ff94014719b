import Base
import Objects

/// What autoscalers must know besides the objects. It ends with the term.
struct AutoscalerMemory: Sendable {
    /// After so long without an answer the machines are asked again.
    private static let answerTimeMax = Span.seconds(10)

    private(set) var usage: NumberedUsage?
    private var askedAt: Instant?
    var histories: [ObjectKey: ScalingHistory] = [:]

    /// What ``AutoscalerController/bySelector(in:)`` says in this step: each autoscaler has to know
    /// all others.
    private var bySelector: [String: [String]]?

    mutating func bySelector(in state: ClusterState) -> [String: [String]] {
        let known = bySelector ?? AutoscalerController.bySelector(in: state)
        bySelector = known
        return known
    }

    /// The step is over.
    mutating func forgetSelectors() { bySelector = nil }

    /// Whether the machines are to be asked now: one question is enough for all autoscalers.
    mutating func mayAsk(at now: Instant) -> Bool {
        if let askedAt, now - askedAt < Self.answerTimeMax { return false }
        askedAt = now
        return true
    }

    mutating func take(_ usage: PodUsage) {
        askedAt = nil
        self.usage = NumberedUsage(number: (self.usage?.number ?? 0) + 1, usage: usage)
    }
}

extension ControlCore {
    mutating func onMeasured(_ usage: PodUsage) {
        guard isLeading else { return }
        autoscaling.take(usage)
        for key in state.keys(.horizontalPodAutoscalers) { enqueue(WorkItem(.autoscaler, key)) }
    }

    /// What the reconciliation of an autoscaler leaves behind.
    mutating func remember(
        _ result: Reconciliation, of item: WorkItem, _ now: Instant,
        _ out: inout Outbox<ControlEffect>
    ) {
        guard item.controller == .autoscaler else { return }
        autoscaling.histories[item.key] = result.scaling
        if result.needsUsage, autoscaling.mayAsk(at: now) { out.append(.measure) }
    }
}
