import Base
import JSON
package import Objects

/// HorizontalPodAutoscalers (`pkg/controller/podautoscaler`): as many Pods as their load asks for.
/// Every measurement is judged once; there is a new one every 15 seconds, and at once when an
/// autoscaler was made or changed.
package enum AutoscalerController: Controller {
    private static let period = Span.seconds(15)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard change.key.resource == .horizontalPodAutoscalers,
            change.old?.parseSpec() != change.new?.parseSpec() || change.old?.uid != change.new?.uid
        else { return [] }
        return [change.key]
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let autoscaler = state.record(key), !autoscaler.isBeingDeleted else {
            return .nothing
        }
        guard let usage = context.usage, usage.number != context.scaling?.measurement else {
            var result = Reconciliation()
            result.scaling = context.scaling
            result.needsUsage = true
            result.requeue(after: period)
            return result
        }
        var review = AutoscalerReview(autoscaler, in: state, context)
        review.judge(usage.usage)
        review.result.scaling?.measurement = usage.number
        review.result.requeue(after: period)
        return review.result
    }
}

extension AutoscalerController {
    /// The names of the autoscalers by the Pods that they are for.
    static func bySelector(in state: ClusterState) -> [String: [String]] {
        var names: [String: [String]] = [:]
        for autoscaler in state.records(.horizontalPodAutoscalers) {
            guard let target = try? ScaleTarget(of: autoscaler, in: state),
                let selector = target.scale.selector
            else { continue }
            let name = "\(autoscaler.key.namespace)/\(autoscaler.key.name)"
            names[pods(of: selector, in: target.key.namespace), default: []].append(name)
        }
        return names
    }

    fileprivate static func pods(of selector: LabelSelector, in namespace: String) -> String {
        "\(namespace)/\(selector.text)"
    }
}

/// What an autoscaler scales.
private struct ScaleTarget {
    struct Fault: Error { var message: String }

    let key: ObjectKey
    let scale: Scale

    init(of autoscaler: ObjectRecord, in state: ClusterState) throws(Fault) {
        let reference = autoscaler.parseSpec()["scaleTargetRef"] ?? [:]
        let version = reference["apiVersion"]?.string ?? ""
        let kind = reference["kind"]?.string ?? ""
        let name = reference["name"]?.string ?? ""
        guard let resource = state.resource(apiVersion: version, kind: kind) else {
            let group = version.containsBytes("/") ? version.prefix(beforeByte: "/") : ""
            throw Fault(message: "no matches for kind \"\(kind)\" in group \"\(group)\"")
        }
        key = ObjectKey(resource, namespace: autoscaler.key.namespace, name: name)
        guard let record = state.record(key) else {
            throw Fault(message: StatusError.notFound(resource, name).message)
        }
        guard let scale = state.scale(of: record) else {
            throw Fault(message: "the server could not find the requested resource")
        }
        self.scale = scale
    }
}

/// One look of an autoscaler at its target (`reconcileAutoscaler`).
private struct AutoscalerReview {
    private let autoscaler: ObjectRecord
    private let state: ClusterState
    private let context: ControlContext
    private let rules: ScalingRules
    private var conditions: ConditionList
    private var status: JSON
    var result = Reconciliation()

    init(_ autoscaler: ObjectRecord, in state: ClusterState, _ context: ControlContext) {
        self.autoscaler = autoscaler
        self.state = state
        self.context = context
        rules = ScalingRules(autoscaler.parseSpec())
        status = autoscaler.parseStatus()
        conditions = ConditionList(status["conditions"], now: context.wall)
        result.scaling = context.scaling
    }

    mutating func judge(_ usage: PodUsage) {
        do throws(ScaleTarget.Fault) {
            let target = try ScaleTarget(of: autoscaler, in: state)
            set("AbleToScale", true, "SucceededGetScale",
                "the HPA controller was able to get the target's current scale")
            judge(target, usage)
        } catch {
            warn("FailedGetScale", error.message)
            set("AbleToScale", false, "FailedGetScale",
                "the HPA controller was unable to get the target's current scale: "
                    + error.message)
        }
        status["conditions"] = conditions.json
        result.proposeStatus(status, of: autoscaler, why: "its target or its metrics changed")
    }

    private mutating func judge(_ target: ScaleTarget, _ usage: PodUsage) {
        let now = context.wall
        let current = target.scale.replicas
        var history = context.scaling ?? ScalingHistory(replicas: current, at: now)
        history.begin(at: now, wasRefused: context.refusals > 0)
        defer { result.scaling = history }
        status["currentReplicas"] = .integer(Int64(current))
        status["currentMetrics"] = .null
        var wish = current
        var reason = ""
        if current == 0, rules.minimum != 0 {
            set("ScalingActive", false, "ScalingDisabled",
                "scaling is disabled since the replica count of the target is zero")
        } else if current > rules.maximum {
            (wish, reason) = (rules.maximum, "Current number of replicas above Spec.MaxReplicas")
        } else if current < rules.minimum {
            (wish, reason) = (rules.minimum, "Current number of replicas below Spec.MinReplicas")
        } else {
            guard let proposal = measure(target, usage) else { return }
            reason =
                proposal.replicas > current
                ? "\(proposal.name) above target" : "All metrics below target"
            let steady = rules.stabilized(proposal.replicas, from: current, history, at: now)
            history.wish(proposal.replicas, at: now)
            set("AbleToScale", true, steady.reason, steady.message)
            let outcome = rules.limited(steady.replicas, from: current, history, at: now)
            set("ScalingLimited", outcome.replicas != steady.replicas, outcome.reason,
                outcome.message)
            wish = outcome.replicas
        }
        status["desiredReplicas"] = .integer(Int64(wish))
        guard wish != current else { return }
        history.change(by: wish - current, at: now)
        scale(target, to: wish, because: reason)
    }

    private mutating func scale(_ target: ScaleTarget, to wish: Int, because reason: String) {
        let message = "New size: \(wish); reason: \(reason)"
        result.propose(
            .patch(
                target.key, ["spec": ["replicas": .integer(Int64(wish))]],
                subresource: "scale"),
            why: reason, event: event("SuccessfulRescale", message),
            failureEvent: event("FailedRescale", message + "; error: ", .refusal))
        if context.refusals > 0 {
            set("AbleToScale", false, "FailedUpdateScale",
                "the HPA controller was unable to update the target scale: " + context.refusal)
            return
        }
        set("AbleToScale", true, "SucceededRescale",
            "the HPA controller was able to update the target scale to \(wish)")
        status["lastScaleTime"] = .string(context.wall.rfc3339)
    }

    /// The highest number that a metric asks for; nil when too little is known to act on it.
    private mutating func measure(
        _ target: ScaleTarget, _ usage: PodUsage
    ) -> AutoscalerMetric.Proposal? {
        guard let selector = target.scale.selector else {
            warn("SelectorRequired", "selector is required")
            set("ScalingActive", false, "InvalidSelector",
                "the HPA target's scale is missing a selector")
            warn("FailedComputeMetricsReplicas", "selector is required")
            return nil
        }
        if let message = rival(selector) {
            warn("AmbiguousSelector", message)
            set("ScalingActive", false, "AmbiguousSelector", message)
            warn("FailedComputeMetricsReplicas", message)
            return nil
        }
        let pods = state.pods(selectedBy: selector, inNamespace: autoscaler.key.namespace)
            .filter { !state.isDisplaced($0) }
        let calculator = ReplicaCalculator(
            pods: pods.map { $0.parse() }, usage: usage, rules: rules,
            current: target.scale.replicas,
            now: context.wall)
        let metrics = autoscaler.parseSpec()["metrics"]?.array ?? []
        var statuses: [JSON] = []
        var faults: [AutoscalerMetric.Fault] = []
        var highest: AutoscalerMetric.Proposal?
        for metric in metrics {
            do throws(AutoscalerMetric.Fault) {
                let metric = AutoscalerMetric(spec: metric, namespace: autoscaler.key.namespace)
                let proposal = try metric.proposal(calculator)
                statuses.append(proposal.status)
                // Pods without work ask for none, which counts as well.
                if proposal.replicas > highest?.replicas ?? -1 { highest = proposal }
            } catch {
                warn(error.reason, error.message)
                statuses.append(["type": ""])
                faults.append(error)
            }
        }
        status["currentMetrics"] = statuses.isEmpty ? .null : .array(statuses)
        // What one metric does not say could be that more Pods are needed.
        if let fault = faults.first, highest?.replicas ?? 0 < target.scale.replicas {
            set("ScalingActive", false, fault.reason,
                "the HPA was unable to compute the replica count: " + fault.message)
            warn(
                "FailedComputeMetricsReplicas",
                "invalid metrics (\(faults.count) invalid out of \(metrics.count)), first error "
                    + "is: \(fault.summary)")
            return nil
        }
        guard let highest else { return nil }
        set("ScalingActive", true, "ValidMetricFound",
            "the HPA was able to successfully calculate a replica count from \(highest.name)")
        return highest
    }

    /// Two autoscalers of the same Pods would work against each other.
    private func rival(_ selector: LabelSelector) -> String? {
        let pods = AutoscalerController.pods(of: selector, in: autoscaler.key.namespace)
        let names = context.autoscalers[pods] ?? []
        guard names.count > 1 else { return nil }
        return "pods by selector \(selector.text) are controlled by multiple HPAs: "
            + "[\(names.joined(separator: " "))]"
    }

    private mutating func set(
        _ type: String, _ isTrue: Bool, _ reason: String, _ message: String
    ) {
        conditions.set(
            type, isTrue ? "True" : "False", reason: reason, message: message, renewing: true)
    }

    private mutating func warn(_ reason: String, _ message: String) {
        var draft = event(reason, message)
        draft.isWarning = true
        result.events.append(draft)
    }

    private func event(
        _ reason: String, _ message: String, _ ending: EventDraft.Ending = .none
    ) -> EventDraft {
        EventDraft(
            about: autoscaler.key, uid: autoscaler.uid, reason: reason, message: message,
            ending: ending, component: "horizontal-pod-autoscaler")
    }
}
