import Base
import JSON
package import Objects

/// Turns what the mesh and the kubelets say of a machine into its Node's condition and taints, and
/// evicts the Pods that do not tolerate them (`node-lifecycle-controller` and
/// `taint-eviction-controller`).
///
/// ``Eviction`` says when and how each Pod goes. Evictions do not wait for the taint or the
/// condition to be written.
package enum NodeLifecycleController: Controller {
    private static let statusInterval = Span.seconds(1)
    /// A machine that is back writes its Node in turns with the leader until it is readmitted; its
    /// Pods are marked when the Node is, and otherwise only after this delay.
    private static let podsDelay = Span.seconds(5)
    private static let component = "node-controller"

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .nodes: return [change.key]
        case .pods:
            guard let pod = state.pod(change.key), let name = state.node(of: pod),
                let node = state.node(named: name),
                node.hasHostProblem
                    || state.effectiveTaints(of: node).contains(where: { $0.effect == "NoExecute" })
            else { return [] }
            return [.node(name)]
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key), let node = state.node(named: key.name),
            !record.isBeingDeleted
        else { return .nothing }
        var result = Reconciliation()
        evict(from: node, in: state, context, &result)
        evictUnstarted(from: node, in: state, &result)
        updateTaints(of: node, record, in: state, context, &result)
        updateStatus(of: node, record, in: state, context, &result)
        return result
    }

    private static func updateTaints(
        of node: NodeRecord, _ record: ObjectRecord, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        let managed = WellKnownTaint.transient + [WellKnownTaint.unschedulable]
        let wanted = state.wantedTaints(of: node)
        func same(_ left: Taint, _ right: Taint) -> Bool {
            left.key == right.key && left.effect == right.effect
        }
        var taints = node.taints.filter { taint in
            !managed.contains(taint.key) || wanted.contains { same($0, taint) }
        }.map { taint in
            // Tolerations for some seconds count from here on.
            guard taint.effect == "NoExecute", taint.json["timeAdded"] == nil else {
                return taint
            }
            var json = taint.json
            json["timeAdded"] = .string(context.wall.rfc3339)
            return Taint(json)
        }
        for taint in wanted where !taints.contains(where: { same($0, taint) }) {
            taints.append(
                Taint(
                    key: taint.key, effect: taint.effect, timeAdded: context.wall.rfc3339))
        }
        guard taints != node.taints else { return }
        result.propose(
            .patch(
                record.key,
                [
                    "metadata": ["resourceVersion": .string(String(record.resourceVersion))],
                    "spec": [
                        "taints": taints.isEmpty ? .null : .array(taints.map(\.json))
                    ],
                ]),
            why: "its condition changed what may run on it")
    }

    /// A lost machine cannot say so itself; the leader does.
    private static func updateStatus(
        of node: NodeRecord, _ record: ObjectRecord, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard state.isMachineLost(node.name) else { return }
        let since = Node(record.parse()).condition("Ready")?.transitionTime
        guard node.ready != "Unknown" else {
            let age = since.map { max($0 - context.wall, context.wall - $0) } ?? podsDelay
            confirmOutage(of: record, after: age, context, &result)
            guard age >= podsDelay else { return result.requeue(after: podsDelay - age) }
            result.events += state.pods(onNode: node.name).compactMap {
                state.waitingEvent(for: $0, component: component)
            }
            return markPods(of: node, in: state, context, &result)
        }
        // Two views of one machine must not write in turns without pause.
        if let since, context.wall - since < statusInterval, context.refusals == 0,
            since <= context.wall
        {
            return result.requeue(after: statusInterval)
        }
        var list = ConditionList(record.parseStatus()["conditions"], now: context.wall)
        let before = list.json
        for type in ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"] {
            let isNew = list[type] == nil
            let reason = isNew ? "NodeStatusNeverUpdated" : Node.unreachableReason
            let message =
                isNew ? "Kubelet never posted node status." : "Kubelet stopped posting node status."
            let mayBeBlip: Bool =
                type == "Ready" && node.ready == "True"
                && context.configuration.nodeMonitorGracePeriod > .zero
            list.set(type, mayBeBlip ? "False" : "Unknown", reason: reason, message: message)
        }
        guard list.json != before else { return }
        result.propose(
            .patch(record.key, ["status": ["conditions": list.json]], subresource: "status"),
            why: "its machine does not answer the mesh",
            event: EventDraft(
                about: record.key, uid: record.uid, reason: "NodeNotReady",
                message: "Node \(node.name) status is now: NodeNotReady",
                component: component))
        markPods(of: node, in: state, context, &result)
        result.requeue(after: podsDelay)
    }

    /// Controllers such as Longhorn's sit out a short `Ready=False`, but take `Unknown` for an
    /// outage that has lasted as long as Kubernetes would have waited.
    private static func confirmOutage(
        of record: ObjectRecord, after age: Span, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        guard Node(record.parse()).condition("Ready")?.status == "False" else { return }
        let wait: Span = context.configuration.nodeMonitorGracePeriod - age
        guard wait <= .zero else { return result.requeue(after: wait) }
        let patch: JSON = [
            "metadata": ["resourceVersion": .string(String(record.resourceVersion))],
            "status": ["conditions": [["type": "Ready", "status": "Unknown"]]],
        ]
        result.propose(.patch(record.key, patch, subresource: "status"), why: "the outage lasts")
    }

    /// Says that the Pods that stay on a lost machine are not ready (`MarkPodsNotReady`). Their
    /// kubelet puts that right when it is back.
    private static func markPods(
        of node: NodeRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        let going = Set(
            result.proposals.compactMap { proposal -> ObjectKey? in
                if case .delete(let key, _, _, _) = proposal.write { key } else { nil }
            })
        for pod in state.pods(onNode: node.name)
        where !pod.failover.isMarkedLost && pod.nodeName != nil && state.isActive(pod)
            && !going.contains(pod.key)
        {
            var condition: JSON = [
                "type": "Ready", "status": "False", "reason": .string(Pod.nodeLostReason),
            ]
            if pod.isReady { condition["lastTransitionTime"] = .string(context.wall.rfc3339) }
            result.propose(
                .patchStatus(pod.key, uid: pod.uid, ["conditions": [condition]]),
                why: "its machine does not answer the mesh",
                event: EventDraft(
                    about: pod.key, uid: pod.uid, isWarning: true, reason: "NodeNotReady",
                    message: "Node is not ready", component: component))
        }
    }
}

extension NodeLifecycleController {
    /// A node with a host problem keeps the Pods that run. Replicas that it has not started would
    /// hold up their rollout, so they go if another node is Ready for their successors.
    private static func evictUnstarted(
        from node: NodeRecord, in state: ClusterState, _ result: inout Reconciliation
    ) {
        guard node.hasHostProblem, state.sortedNodes.contains(where: { $0.ready == "True" })
        else { return }
        let taints: [Taint] = state.wantedTaints(of: node)
        for pod in state.pods(onNode: node.name)
        where !pod.isRunning && state.isActive(pod)
            && FailoverClass(of: pod, in: state).policy == .replace
            && Scheduler.untolerated(taints, by: pod.parse().tolerations)
            && Pinning(of: pod, in: state).obstacle == nil
        {
            result.propose(
                .delete(pod.key, uid: pod.uid, gracePeriodSeconds: nil),
                why: "its node cannot start it",
                event: EventDraft(
                    about: pod.key, uid: pod.uid, isWarning: true, reason: Node.hostProblemReason,
                    message: "Node \(node.name) cannot start Pods, so this one is replaced",
                    component: component))
        }
    }

    private static func evict(
        from node: NodeRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        let taints = state.effectiveTaints(of: node).filter { $0.effect == "NoExecute" }
        guard !taints.isEmpty || state.isMachineAway(node.name) else { return }
        for pod in state.pods(onNode: node.name) {
            if !pod.isFinished, state.isMachineLost(node.name),
                let event = state.strandedVolumeEvent(for: pod, component: component)
            {
                result.events.append(event)
            }
            guard let eviction = Eviction(of: pod, from: node, taints, in: state, context) else {
                continue
            }
            guard eviction.wait <= .zero else {
                result.requeue(after: eviction.wait)
                continue
            }
            guard result.proposals.count < context.configuration.burstMax else {
                return result.requeue(after: .zero)
            }
            eviction.propose(in: state, context, &result)
        }
    }
}
