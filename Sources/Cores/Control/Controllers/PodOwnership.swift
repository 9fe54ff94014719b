import Base
import JSON
import Objects

/// Which Pods an object keeps, when labels and owners change under it.
enum PodOwnership {
    /// Settles whose Pods are whose, and lets `manage` decide about the owner's: those that it
    /// controls and selects.
    ///
    /// - Parameters:
    ///   - countsToTheEnd: whether `manage` is to see an owner that is being deleted, too.
    ///   - accepts: whether it takes in a Pod that nobody controls.
    static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext,
        countsToTheEnd: Bool = false, accepts: (PodRecord) -> Bool = { _ in true },
        manage: (ObjectRecord, _ members: [PodRecord], inout Reconciliation) -> Void
    ) -> Reconciliation {
        guard let owner = state.record(key)?.parsed(),
            countsToTheEnd || !owner.isBeingDeleted
        else { return .nothing }
        let selector = owner.podSelector
        guard !selector.isEmpty else { return .refused("its selector is empty") }
        var result = Reconciliation()
        let owned = state.pods(controlledBy: owner.uid)
        if !owner.isBeingDeleted {
            settle(owner, selector, owned, in: state, context, accepts: accepts, &result)
        }
        manage(owner, owned.filter { selector.matches($0.labels) }, &result)
        return result
    }

    /// Takes in Pods that match and nobody controls, and lets go of those that match no longer.
    private static func settle(
        _ owner: ObjectRecord, _ selector: LabelSelector, _ owned: [PodRecord],
        in state: ClusterState, _ context: ControlContext, accepts: (PodRecord) -> Bool,
        _ result: inout Reconciliation
    ) {
        for pod in owned where !selector.matches(pod.labels) && !state.isDeparting(pod) {
            guard let record = state.record(pod.key) else { continue }
            result.propose(
                .release(record, from: [owner.uid]), why: "its labels no longer match")
        }
        for record in state.orphans(.pods, for: owner) {
            guard let pod = state.pod(record.key), !state.isDeparting(pod), accepts(pod)
            else { continue }
            // Without the condition it would count as fenced, before its kubelet has heard of that.
            if owner.key.resource == .statefulSets, pod.nodeName != nil, pod.mobility == nil {
                result.propose(
                    Mobility.pending.write(on: pod.parse(), at: context.wall.rfc3339),
                    why: "a StatefulSet is about to adopt it")
                continue
            }
            result.propose(
                .adopt(record, by: owner), why: "its labels match and nobody controls it")
        }
    }
}

/// A Pod as the template of an object says.
enum PodTemplate {
    static func pod(of owner: ObjectRecord) -> JSON {
        pod(owner.parseSpec()["template"] ?? [:], of: owner)
    }

    static func pod(_ template: JSON, of owner: ObjectRecord, name: String? = nil) -> JSON {
        var metadata: JSON = ["namespace": .string(owner.key.namespace)]
        if let name {
            metadata["name"] = .string(name)
        } else {
            metadata["generateName"] = .string(owner.key.name + "-")
        }
        for name in ["labels", "annotations", "finalizers"] {
            if let value = template["metadata"]?[name] { metadata[name] = value }
        }
        // A Pod with this annotation may exceed a quota, so a template cannot set it.
        metadata["annotations"]?[Pod.replacesAnnotation] = JSON?.none
        metadata["annotations"]?[PodOrigin.annotation] = JSON?.none
        metadata["ownerReferences"] = [owner.controllerReference]
        return [
            "apiVersion": "v1", "kind": "Pod", "metadata": metadata,
            "spec": template["spec"] ?? [:],
        ]
    }
}
