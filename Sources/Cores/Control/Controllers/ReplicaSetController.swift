import Base
import JSON
package import Objects

/// Keeps as many Pods of a template as `spec.replicas` of a ReplicaSet says
/// (`kube-controller-manager`'s replicaset controller).
package enum ReplicaSetController: Controller {
    private static let replicas = Replicas(of: .replicaSets, component: "replicaset-controller")

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] { replicas.keys(affectedBy: change, in: state) }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation { replicas.reconcile(key, in: state, context) }
}

/// The same for ReplicationControllers, which are ReplicaSets with an older form of selector
/// (the replication manager).
package enum ReplicationManager: Controller {
    private static let replicas = Replicas(
        of: .replicationControllers, component: "replication-controller")

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] { replicas.keys(affectedBy: change, in: state) }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation { replicas.reconcile(key, in: state, context) }
}

/// What ReplicaSets and ReplicationControllers do alike.
///
/// A Pod whose deletion was asked for is no replica, and a Pod on a failed Node is one together
/// with its replacement (``Replica``). After a refusal one Pod is tried before the rest follow,
/// which is what Kubernetes' slow start is for; without one all missing Pods are made at once.
private struct Replicas {
    private let resource: Resource
    private let component: String

    init(of resource: Resource, component: String) {
        self.resource = resource
        self.component = component
    }

    func keys(affectedBy change: ObjectChange, in state: ClusterState) -> [ObjectKey] {
        switch change.key.resource {
        case resource: [change.key]
        case .pods: state.keepers(of: change, resource)
        case .nodes where change.changesNodeReadiness:
            state.pods(onNode: change.key.name).compactMap { state.owner(of: $0)?.key }
                .filter { $0.resource == resource }
        default: []
        }
    }

    func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        PodOwnership.reconcile(
            key, in: state, context, countsToTheEnd: true, accepts: { !$0.isFinished }
        ) { set, members, result in
            let replicas = Replica.group(members.filter(state.isActive))
            let wanted = set.parseSpec()["replicas"]?.integer ?? 1
            var missing = set.isBeingDeleted ? 0 : wanted - Int64(replicas.count)
            if result.proposals.isEmpty, !set.isBeingDeleted {
                if missing < 0 {
                    let surplus = Int(min(-missing, Int64(context.configuration.burstMax)))
                    delete(surplus, of: replicas, set, in: state, context, &result)
                } else {
                    let unreplaced = replicas.compactMap { $0.unreplaced(in: state, &result) }
                    missing += Int64(unreplaced.count)
                    var originals: [PodOrigin] = unreplaced.map { state.origin(after: $0) }
                    let pods: [PodRecord] = members.filter { !$0.isFinished }
                    if missing == 0, pods.count == replicas.count,
                        let origin = Respread.next(of: set, pods, in: state, context, &result)
                    {
                        (missing, originals) = (1, [origin])
                    }
                    create(missing, replacing: originals, of: set, in: state, context, &result)
                    let surplus = replicas.flatMap { $0.settle(in: state, context, &result) }
                    delete(surplus, of: set, &result)
                }
            }
            let active = replicas.map { $0.representative(in: state) }
            updateStatus(of: set, members, active, missing: missing, context, &result)
        }
    }

    /// - Parameter originals: the Pods in whose place the first new ones are created.
    private func create(
        _ missing: Int64, replacing originals: [PodOrigin], of set: ObjectRecord,
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard missing > 0 else { return }
        let limit = context.refusals > 0 ? 1 : context.configuration.burstMax
        let template = PodTemplate.pod(of: set)
        let origins: [PodOrigin] = originals + (state.failover.origins[set.uid] ?? []).reversed()
        for index in 0..<Int(min(missing, Int64(limit))) {
            var document = Pod(template).with(origin: origins.dropFirst(index).first).json
            if index < originals.count {
                document[path: ["metadata", "annotations", Pod.replacesAnnotation]] =
                    .string(originals[index].pod)
            }
            result.propose(
                .create(.pods, document), why: "fewer Pods than replicas",
                event: event(set, "SuccessfulCreate", "Created pod: ", .name),
                failureEvent: event(set, "FailedCreate", "Error creating: ", .refusal))
        }
    }

    private func delete(
        _ surplus: Int, of replicas: [Replica], _ set: ObjectRecord, in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        let related = siblings(of: set, in: state).flatMap { state.pods(controlledBy: $0) }
            .filter(state.isActive)
        let active = replicas.map { $0.representative(in: state) }
        let ranking = PodRanking(active, among: related, in: state, at: context.wall)
        let pods = Dictionary(zip(active.map(\.uid), replicas.map(\.pods)), uniquingKeysWith: +)
        delete(ranking.sorted.prefix(surplus).flatMap { pods[$0.uid] ?? [] }, of: set, &result)
    }

    private func delete(_ pods: [PodRecord], of set: ObjectRecord, _ result: inout Reconciliation) {
        for pod in pods {
            result.propose(
                .delete(pod.key, uid: pod.uid), why: "more Pods than replicas",
                event: event(set, "SuccessfulDelete", "Deleted pod: \(pod.key.name)"),
                failureEvent: event(set, "FailedDelete", "Error deleting: ", .refusal))
        }
    }

    /// The set and all others of the same Deployment, whose Pods count as spread together
    /// (`getIndirectlyRelatedPods`).
    private func siblings(of set: ObjectRecord, in state: ClusterState) -> [String] {
        guard let owner = set.controller else { return [set.uid] }
        return state.records(resource, controlledBy: owner.uid).map(\.uid)
    }

    private func event(
        _ set: ObjectRecord, _ reason: String, _ message: String,
        _ ending: EventDraft.Ending = .none
    ) -> EventDraft {
        EventDraft(
            about: set.key, uid: set.uid, reason: reason, message: message,
            ending: ending, component: component)
    }

    private func updateStatus(
        of set: ObjectRecord, _ members: [PodRecord], _ active: [PodRecord],
        missing: Int64, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        let minReady = set.parseSpec()["minReadySeconds"]?.integer ?? 0
        let template = set.parseSpec()["template"]?["metadata"]?["labels"].stringMap ?? [:]
        let available = active.filter {
            $0.isAvailable(minReadySeconds: minReady, at: context.wall)
        }
        for pod in active { result.requeue(untilAvailable: pod, minReady, context) }
        var status = set.parseStatus()
        func store(_ name: String, _ count: Int) {
            // Kubernetes leaves out counts of zero, but for these.
            let isKept = name == "replicas" || name == "terminatingReplicas"
            status[name] = count == 0 && !isKept ? JSON?.none : .integer(Int64(count))
        }
        store("replicas", active.count)
        store(
            "fullyLabeledReplicas",
            active.filter { pod in template.allSatisfy { pod.labels[$0.key] == $0.value } }.count)
        store("readyReplicas", active.filter(\.isReady).count)
        store("availableReplicas", available.count)
        if resource == .replicaSets {
            store(
                "terminatingReplicas", members.filter { $0.isBeingDeleted && !$0.isFinished }.count)
        }
        noteFailure(in: &status, missing: missing, context)
        status["observedGeneration"] = .integer(set.generation)
        result.proposeStatus(status, of: set, why: "its counts changed")
    }

    /// The condition ReplicaFailure stands while Pods are missing that could not be made.
    private func noteFailure(
        in status: inout JSON, missing: Int64, _ context: ControlContext
    ) {
        var list = ConditionList(status["conditions"], now: context.wall)
        let type = "ReplicaFailure"
        if missing > 0, context.refusals > 0 {
            list.set(type, "True", reason: "FailedCreate", message: context.refusal)
        } else if missing <= 0 {
            list.remove(type)
        }
        if list.conditions.isEmpty {
            status["conditions"] = JSON?.none
        } else {
            status["conditions"] = list.json
        }
    }
}
