import Base
import JSON
package import Objects

/// Runs Pods until enough of them have succeeded (`kube-controller-manager`'s job controller).
///
/// Each Pod is counted once, though it may be deleted at any time (KEP-2307): it carries a
/// finalizer; when it has ended its UID goes into `status.uncountedTerminatedPods`, then the
/// finalizer is taken off, and when that is seen the UID becomes a number.
package enum JobController: Controller {
    static let component = "job-controller"
    static let finalizer = "batch.kubernetes.io/job-tracking"
    static let nameLabel = "batch.kubernetes.io/job-name"
    private static let uidLabel: String = "batch.kubernetes.io/controller-uid"

    /// A Job may have a hundred thousand Pods that succeeded, so it finds the others apart.
    static func topics(of pod: PodRecord) -> [ObjectIndex.Topic] {
        var topics: [ObjectIndex.Topic] = []
        let isTracked: Bool = pod.finalizers.contains(finalizer)
        if isTracked, let name = pod.labels[nameLabel] {
            topics.append(.tracked(by: ObjectKey(.jobs, namespace: pod.key.namespace, name: name)))
        }
        if pod.job != nil, let owner = pod.controllerUID,
            isTracked || !pod.isFinished || pod.hasFailed || pod.labels[uidLabel] != owner
        {
            topics.append(.unsettled(ofJob: owner))
        }
        return topics
    }

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .jobs: return [change.key]
        case .pods:
            var keys = state.keepers(of: change, .jobs)
            // A Pod that was orphaned is let go by the key of the Job that it had.
            if let new = change.new, new.controller == nil, new.finalizers.contains(finalizer),
                let name = new.labels[nameLabel]
            {
                keys.append(ObjectKey(.jobs, namespace: change.key.namespace, name: name))
            }
            return keys
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        var result = Reconciliation()
        letGo(key, in: state, &result)
        guard let job = state.record(key)?.parsed() else { return result }
        let manager = job.parseSpec()["managedBy"]?.string ?? "kubernetes.io/job-controller"
        guard manager == "kubernetes.io/job-controller" else {
            result.explanation = "\(manager) takes care of it"
            expire(job, context, &result)
            return result
        }
        let selector = job.podSelector
        guard !selector.isEmpty else { return .refused("its selector is empty") }
        // With another selector, a Pod that is settled could still lose the labels that it needs.
        let isUsual: Bool = selector.json == ["matchLabels": [uidLabel: .string(job.uid)]]
        let owned: [PodRecord] =
            isUsual
            ? state.pods(under: .unsettled(ofJob: job.uid)) : state.pods(controlledBy: job.uid)
        if !job.isBeingDeleted { settle(job, selector, owned, in: state, &result) }
        guard result.proposals.isEmpty else { return result }
        let pods = owned.filter { selector.matches($0.labels) }
        var work = JobWork(job, pods, in: state, context)
        if job.isBeingDeleted || work.isOver {
            work.releaseAll(&result)
            expire(job, context, &result)
            return result
        }
        work.advance(&result)
        return result
    }

    private static func settle(
        _ job: ObjectRecord, _ selector: LabelSelector, _ owned: [PodRecord],
        in state: ClusterState, _ result: inout Reconciliation
    ) {
        for pod in owned where !selector.matches(pod.labels) && !state.isDeparting(pod) {
            result.propose(
                .patchMetadata(
                    pod.key, uid: pod.uid,
                    [
                        "ownerReferences": [["$patch": "delete", "uid": .string(job.uid)]],
                        "$deleteFromPrimitiveList/finalizers": [.string(finalizer)],
                    ]),
                why: "its labels no longer match")
        }
        for record in state.orphans(.pods, for: job) {
            guard let pod = state.pod(record.key), state.isActive(pod) else { continue }
            result.propose(
                .patchMetadata(
                    pod.key, uid: pod.uid,
                    [
                        "ownerReferences": [job.controllerReference],
                        "finalizers": [.string(finalizer)],
                    ]),
                why: "its labels match and nobody controls it")
        }
    }

    /// Deletes a Job that ended long enough ago (`ttlSecondsAfterFinished`), whoever ran it.
    private static func expire(
        _ job: ObjectRecord, _ context: ControlContext, _ result: inout Reconciliation
    ) {
        guard let seconds = job.parseSpec()["ttlSecondsAfterFinished"]?.integer,
            !job.isBeingDeleted,
            let condition = job.trueCondition("Complete") ?? job.trueCondition("Failed"),
            let end = condition.transitionTime
        else { return }
        let due = end + .seconds(max(0, seconds))
        guard due <= context.wall else { return result.requeue(after: due - context.wall) }
        result.propose(
            .delete(job.key, uid: job.uid, propagation: .foreground),
            why: "it ended \(seconds) s ago")
    }

    /// Takes the finalizer off Pods whose Job is gone, or that were orphaned.
    private static func letGo(
        _ key: ObjectKey, in state: ClusterState, _ result: inout Reconciliation
    ) {
        let job = state.record(key)
        for record in state.records(state.index[.tracked(by: key)]) {
            if let controller = record.controller {
                guard controller.kind == "Job", controller.name == key.name,
                    controller.uid != job?.uid
                else { continue }
            } else {
                guard !(job?.podSelector.matches(record.labels) ?? false) else { continue }
            }
            release(record.key, uid: record.uid, "its Job is gone", &result)
        }
    }

    static func release(
        _ key: ObjectKey, uid: String, _ why: String, _ result: inout Reconciliation
    ) {
        result.propose(.removeFinalizer(finalizer, from: key, uid: uid), why: why)
    }
}
