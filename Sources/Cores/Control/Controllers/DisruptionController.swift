import Base
import JSON
package import Objects

/// Counts how many Pods of a budget may be evicted now (`kube-controller-manager`'s disruption
/// controller). The eviction itself takes one off, so that two at once cannot both pass. A Pod that
/// was to go and did not is told to stay.
package enum DisruptionController: Controller {
    private static let component = "controllermanager"

    /// Why nobody can say how many Pods there should be.
    private struct Fault: Error { var message: String }

    /// So long an eviction that was granted counts although its Pod still stands.
    private static let grace = Span.minutes(2)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let namespace = change.key.namespace
        switch change.key.resource {
        case .podDisruptionBudgets: return [change.key]
        case .pods:
            let labels = [change.old, change.new].compactMap { $0?.labels }
            let budgets: [ObjectKey] = Set(labels).flatMap {
                state.keys(.podDisruptionBudgets, selecting: $0, inNamespace: namespace)
            }
            let isDisrupted = state.pod(change.key)?.disruptedSince != nil
            return isDisrupted ? budgets + [change.key] : budgets
        case .nodes: return change.changesNodeReadiness ? state.keys(.podDisruptionBudgets) : []
        case .replicaSets, .replicationControllers, .deployments, .statefulSets:
            guard change.old?.generation != change.new?.generation else { return [] }
            return budgets(ofWorkload: change, in: state)
        default:
            guard change.key.resource.isCustom else { return [] }
            let budgets: [ObjectKey] = budgets(ofWorkload: change, in: state)
            let isScaled =
                !budgets.isEmpty
                && change.old.flatMap(state.scale)?.replicas
                    != change.new.flatMap(state.scale)?.replicas
            return isScaled ? budgets : []
        }
    }

    /// The budgets of the Pods that an object controls, itself or through ReplicaSets.
    private static func budgets(
        ofWorkload change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let namespace: String = change.key.namespace
        guard !state.keys(.podDisruptionBudgets, inNamespace: namespace).isEmpty else { return [] }
        let owners: [String] = Set([change.old?.uid, change.new?.uid].compactMap { $0 })
            .flatMap { [$0] + state.records(.replicaSets, controlledBy: $0).map(\.uid) }
        return Set(owners.flatMap(state.pods(controlledBy:)).map(\.labels)).flatMap {
            state.keys(.podDisruptionBudgets, selecting: $0, inNamespace: namespace)
        }
    }

    private static func members(of budget: ObjectRecord, in state: ClusterState) -> [PodRecord] {
        budget.selectors.flatMap { state.pods(selectedBy: $0, inNamespace: budget.key.namespace) }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        if let pod = state.pod(key) { return spare(pod, in: state, context) }
        guard let budget = state.record(key), !budget.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let pods = members(of: budget, in: state)
        if pods.isEmpty {
            result.events.append(
                EventDraft(
                    about: key, uid: budget.uid, reason: "NoPods",
                    message: "No matching pods found", component: component))
        }
        if needsScale(budget), pods.contains(where: { $0.controllerUID == nil }) {
            warnOfUnmanaged(budget, &result)
        }
        do throws(Fault) {
            let expectation = try expectation(of: budget, pods, in: state)
            allow(budget, pods, expectation, in: state, context, &result)
        } catch {
            forbid(budget, error.message, context, &result)
        }
        return result
    }

    /// Whether the bound depends on how many Pods their controllers want.
    private static func needsScale(_ budget: ObjectRecord) -> Bool {
        let spec: JSON = budget.parseSpec()
        return spec["maxUnavailable"] != nil || spec["minAvailable"]?.string != nil
    }

    private static func warnOfUnmanaged(
        _ budget: ObjectRecord, _ result: inout Reconciliation
    ) {
        let selector = LabelSelector(budget.parseSpec()["selector"] ?? [:]).goText
        let message =
            "Pods selected by this PodDisruptionBudget (selector: \(selector)) were found to be "
            + "unmanaged. As a result, the status of the PDB cannot be calculated correctly, which "
            + "may result in undefined behavior. To account for these pods please set "
            + "\".spec.minAvailable\" field of the PDB to an integer value."
        result.events.append(
            EventDraft(
                about: budget.key, uid: budget.uid, isWarning: true, reason: "UnmanagedPods",
                message: message, component: component))
    }

    /// Takes back that a Pod is about to go when nobody has deleted it (`syncStalePodDisruption`).
    private static func spare(
        _ pod: PodRecord, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard state.isActive(pod), let since = pod.disruptedSince else { return .nothing }
        var result = Reconciliation()
        let due = since + grace
        guard due <= context.wall else {
            result.requeue(after: due - context.wall)
            return result
        }
        let condition: JSON = [
            "type": "DisruptionTarget", "status": "False", "reason": .null, "message": .null,
            "lastTransitionTime": .string(context.wall.rfc3339),
        ]
        result.propose(
            .patchStatus(pod.key, uid: pod.uid, ["conditions": [condition]]),
            why: "it was to go and nobody has deleted it")
        return result
    }

    private static func allow(
        _ budget: ObjectRecord, _ pods: [PodRecord], _ expectation: (expected: Int, desired: Int),
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        let (expected, desired) = expectation
        var granted: JSON = .object([:])
        let disrupted = budget.parseStatus()["disruptedPods"]?.object ?? JSONObject()
        let byName = disrupted.isEmpty
            ? [:] : Dictionary(pods.map { ($0.key.name, $0) }) { first, _ in first }
        for (name, time) in disrupted {
            guard let pod = byName[name], !pod.isBeingDeleted,
                let since = time.string.flatMap(WallTime.init(rfc3339:))
            else { continue }
            let end = since + grace
            guard end > context.wall else {
                result.events.append(
                    EventDraft(
                        about: pod.key, uid: pod.uid, isWarning: true, reason: "NotDeleted",
                        message: "Pod was expected by PDB \(budget.key.namespace)/"
                            + "\(budget.key.name) to be deleted but it wasn't",
                        component: component))
                continue
            }
            granted[name] = time
            result.requeue(after: end - context.wall)
        }
        let healthy = pods.count {
            $0.isReady && !state.isDeparting($0) && !state.isDisplaced($0)
                && granted[$0.key.name] == nil
        }
        let allowed = expected > 0 ? max(0, healthy - desired) : 0
        var status = budget.parseStatus()
        status["currentHealthy"] = .integer(Int64(healthy))
        status["desiredHealthy"] = .integer(Int64(desired))
        status["expectedPods"] = .integer(Int64(expected))
        status["disruptionsAllowed"] = .integer(Int64(allowed))
        status["disruptedPods"] = granted == .object([:]) ? JSON?.none : granted
        status["observedGeneration"] = .integer(budget.generation)
        status["conditions"] = conditions(
            of: budget, isAllowed: allowed > 0,
            reason: allowed > 0 ? "SufficientPods" : "InsufficientPods", context)
        result.proposeStatus(status, of: budget, why: "its Pods changed")
    }

    /// Lets no Pod go while nobody can say how many there should be (`failSafe`).
    private static func forbid(
        _ budget: ObjectRecord, _ message: String, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        var status = budget.parseStatus()
        status["disruptionsAllowed"] = 0
        status["conditions"] = conditions(
            of: budget, isAllowed: false, reason: "SyncFailed", message: message, context)
        result.proposeStatus(status, of: budget, why: "its Pods cannot be counted")
        result.events.append(
            EventDraft(
                about: budget.key, uid: budget.uid, isWarning: true,
                reason: "CalculateExpectedPodCountFailed",
                message: "Failed to calculate the number of expected pods: \(message)",
                component: component))
    }

    private static func conditions(
        of budget: ObjectRecord, isAllowed: Bool, reason: String, message: String = "",
        _ context: ControlContext
    ) -> JSON {
        let type = "DisruptionAllowed"
        var list = ConditionList(budget.parseStatus()["conditions"], now: context.wall)
        list.set(type, isAllowed ? "True" : "False", reason: reason, message: message)
        return .array(
            list.conditions.map { condition in
                var json = condition.json
                if condition.type == type {
                    json["observedGeneration"] = .integer(budget.generation)
                }
                return json
            })
    }

    /// How many Pods there should be, and how many of them have to be healthy.
    private static func expectation(
        of budget: ObjectRecord, _ pods: [PodRecord], in state: ClusterState
    ) throws(Fault) -> (expected: Int, desired: Int) {
        if let bound = budget.parseSpec()["maxUnavailable"] {
            let expected = try scale(of: pods, in: state)
            return (expected, max(0, expected - IntOrPercent.resolve(bound, of: expected)))
        }
        guard let bound = budget.parseSpec()["minAvailable"] else { return (pods.count, 0) }
        if bound.integer != nil { return (pods.count, IntOrPercent.resolve(bound, of: 0)) }
        let expected = try scale(of: pods, in: state)
        return (expected, IntOrPercent.resolve(bound, of: expected))
    }

    /// What the controllers of the Pods want together; a Pod without one counts for nothing.
    private static func scale(
        of pods: [PodRecord], in state: ClusterState
    ) throws(Fault) -> Int {
        var seen: Set<String> = []
        var total = 0
        for pod in pods {
            guard let uid = pod.controllerUID else { continue }
            guard let owner = owner(uid, in: state) else {
                throw Fault(message: "found no controllers for pod \"\(pod.key.name)\"")
            }
            guard seen.insert(owner.uid).inserted else { continue }
            guard let scale = state.scale(of: owner) else {
                throw Fault(
                    message: "\(owner.key.resource) does not implement the scale subresource")
            }
            total += scale.replicas
        }
        return total
    }

    /// The controller of a Pod by its UID, or the Deployment behind that.
    private static func owner(_ uid: String, in state: ClusterState) -> ObjectRecord? {
        guard let owner = state.record(uid: uid) else { return nil }
        guard owner.key.resource == .replicaSets, let parent = owner.controller,
            parent.kind == Resource.deployments.kind
        else { return owner }
        return state.record(uid: parent.uid) ?? owner
    }
}
