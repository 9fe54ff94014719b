import APIResources
import APISchema
import JSON
import Objects
import Store

/// NodeRestriction (`plugin/pkg/admission/noderestriction`): a node changes its own Node, the
/// status of its own Pods, and mirror Pods of its own.
extension Evaluation {
    /// Throws 403 for what a machine may not write.
    ///
    /// - Parameter old: the object before an update or a deletion.
    func restrictNode(
        _ document: JSON?, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        guard isRestrictedToNode else { return }
        guard let node = NodeAuthorizer.node(of: user) else {
            throw refused(
                target, "could not determine node from user \(quotedText(user.name))")
        }
        switch (target.resource, target.subresource?.name) {
        case (.pods, nil):
            try restrictPod(document, replacing: old, node, target)
        case (.pods, "status"):
            try restrictPodStatus(document ?? [:], old ?? [:], node, target)
        case (.pods, "eviction"):
            guard Pod(old ?? [:]).nodeName == node else {
                throw refused(
                    target, "node \(node) can only evict pods with spec.nodeName set to itself")
            }
        case (.pods, let subresource?):
            throw refused(
                target,
                "unexpected pod subresource \(quotedText(subresource)), only 'status' and "
                    + "'eviction' are allowed")
        case (.nodes, _):
            try restrictOwnNode(document, replacing: old, node, target)
        case (.persistentVolumeClaims, "status"):
            try restrictClaimStatus(document ?? [:], old ?? [:], node, target)
        case (.persistentVolumeClaims, _):
            throw refused(target, "may only update PVC status")
        case (.leases, _):
            guard target.name == node else {
                throw refused(
                    target,
                    "can only access node lease with the same name as the requesting node")
            }
        case (.csiNodes, _):
            guard target.name == node else {
                throw refused(
                    target, "can only access CSINode with the same name as the requesting node")
            }
        default:
            break
        }
    }

    /// A machine gets tokens that die with a Pod of its own and are for whom that Pod wants them,
    /// and no others.
    func restrictToken(_ spec: JSON, _ target: ResourceTarget) throws(StatusError) {
        guard isRestrictedToNode else { return }
        let object = spec["boundObjectRef"]
        let name = object?.text("name") ?? ""
        guard let object, object.text("apiVersion") == "v1", object.text("kind") == "Pod",
            !name.isEmpty
        else { throw refused(target, "node requested token not bound to a pod") }
        let uid = object.text("uid")
        guard !uid.isEmpty else {
            throw refused(target, "node requested token with a pod binding without a uid")
        }
        guard let document = stored(.pods, namespace: target.namespace, name: name) else {
            throw StatusError.notFound(.pods, name)
        }
        let pod = Pod(document.parse())
        guard pod.uid == uid else {
            throw refused(
                target,
                "the UID in the bound object reference (\(uid)) does not match the UID in record. "
                    + "The object might have been deleted and then recreated")
        }
        guard let node = NodeAuthorizer.node(of: user), pod.nodeName == node else {
            throw refused(
                target, "node requested token bound to a pod scheduled on a different node")
        }
        guard pod.metadata.annotations["kubernetes.io/config.mirror"] == nil else {
            throw refused(target, "node requested token bound to a mirror pod")
        }
        try restrictAudiences(spec["audiences"].strings, of: pod, target)
    }

    private func restrictAudiences(
        _ audiences: [String], of pod: Pod, _ target: ResourceTarget
    ) throws(StatusError) {
        guard audiences.count <= 1 else {
            throw refused(target, "node may only request 0 or 1 audiences")
        }
        let audience = audiences.first ?? ""
        let isWanted = pod.volumes.flatMap { $0["projected"]?.list("sources") ?? [] }
            .contains { $0["serviceAccountToken"]?.text("audience") == audience }
            || csiDrivers(of: pod).flatMap(\.tokenRequests).contains { $0.audience == audience }
        let right = Action(
            verb: "request-serviceaccounts-token-audience", group: "", resource: audience,
            namespace: target.namespace, name: target.name ?? "")
        guard !isWanted, !authorizer.allows(right, for: user) else { return }
        throw refused(
            target,
            "audience \(quotedText(audience)) not found in pod spec volume, \(user.name) is not "
                + "authorized to request tokens for this audience")
    }

    /// Of the Pod's inline volumes and of those behind its PVCs.
    private func csiDrivers(of pod: Pod) -> [CSIDriver] {
        let claimed: [JSON] = PodReferences(pod).names(of: "persistentvolumeclaims")
            .compactMap { stored(.persistentVolumeClaims, namespace: pod.namespace, name: $0) }
            .compactMap { $0.parse()["spec"]?["volumeName"]?.string }
            .compactMap { stored(.persistentVolumes, name: $0)?.parse()["spec"] }
        return (pod.volumes + claimed).compactMap { $0["csi"].map(CSIVolumeSource.init) }
            .compactMap { stored(.csiDrivers, name: $0.driver) }.map { CSIDriver($0.parse()) }
    }

    /// A node reports how the expansion of a volume went, and nothing else.
    private func restrictClaimStatus(
        _ document: JSON, _ old: JSON, _ node: String, _ target: ResourceTarget
    ) throws(StatusError) {
        let own: [String] = [
            "capacity", "conditions", "allocatedResources", "allocatedResourceStatuses",
        ]
        func rest(of claim: JSON) -> JSON {
            var rest: JSON = claim
            for name in own { rest["status"]?[name] = nil }
            for name in ["resourceVersion", "managedFields"] { rest["metadata"]?[name] = nil }
            return rest
        }
        guard rest(of: document) != rest(of: old) else { return }
        throw refused(
            target,
            "node \(quotedText(node)) is not allowed to update fields other than "
                + "status.quantity and status.conditions")
    }

    private func refused(_ target: ResourceTarget, _ why: String) -> StatusError {
        .forbidden(target.resource, target.name ?? "", why)
    }

    private func restrictPod(
        _ document: JSON?, replacing old: JSON?, _ node: String, _ target: ResourceTarget
    ) throws(StatusError) {
        let quoted = quotedText(node)
        switch (document, old) {
        case (let document?, nil):
            try restrictMirrorPod(Pod(document), node, target)
        case (nil, let old?):
            guard Pod(old).nodeName == node else {
                throw refused(
                    target, "node \(quoted) can only delete pods with spec.nodeName set to itself")
            }
        default:
            throw refused(
                target,
                "unexpected operation \"UPDATE\", node \(quoted) can only create and delete "
                    + "mirror pods")
        }
    }

    private func restrictMirrorPod(
        _ pod: Pod, _ node: String, _ target: ResourceTarget
    ) throws(StatusError) {
        let quoted = quotedText(node)
        let mirror = "kubernetes.io/config.mirror"
        guard pod.metadata.annotations[mirror] != nil else {
            throw refused(
                target,
                "pod does not have \(quotedText(mirror)) annotation, node \(quoted) can only "
                    + "create mirror pods")
        }
        guard pod.nodeName == node else {
            throw refused(
                target, "node \(quoted) can only create pods with spec.nodeName set to itself")
        }
        let owners = pod.metadata.ownerReferences
        guard let owner = owners.first, owners.count == 1, owner.apiVersion == "v1",
            owner.kind == "Node", owner.name == node
        else {
            throw refused(
                target,
                owners.count > 1
                    ? "node \(quoted) can only create pods with a single owner reference set to "
                        + "itself"
                    : "node \(quoted) can only create pods with an owner reference set to itself")
        }
        guard owner.isController else {
            throw refused(
                target,
                "node \(quoted) can only create pods with a controller owner reference set to "
                    + "itself")
        }
        guard !owner.blocksOwnerDeletion else {
            throw refused(
                target, "node \(quoted) must not set blockOwnerDeletion on an owner reference")
        }
        let uid = stored(.nodes, name: node).map { Node($0.parse()).uid } ?? ""
        guard owner.uid == uid else {
            throw refused(
                target, "node \(node) UID mismatch: expected \(owner.uid) got \(uid)")
        }
        guard pod.spec.text("serviceAccountName").isEmpty else {
            throw refused(
                target, "node \(quoted) can not create pods that reference a service account")
        }
        let references = PodReferences(pod)
        for (resource, words) in [
            ("secrets", "secrets"), ("configmaps", "configmaps"),
            ("persistentvolumeclaims", "persistentvolumeclaims"),
        ] where !references.names(of: resource).isEmpty {
            throw refused(target, "node \(quoted) can not create pods that reference \(words)")
        }
    }

    private func restrictPodStatus(
        _ document: JSON, _ old: JSON, _ node: String, _ target: ResourceTarget
    ) throws(StatusError) {
        let quoted = quotedText(node)
        guard Pod(old).nodeName == node else {
            throw refused(
                target,
                "node \(quoted) can only update pod status for pods with spec.nodeName set to "
                    + "itself")
        }
        guard Pod(document).metadata.labels == Pod(old).metadata.labels else {
            throw refused(target, "node \(quoted) cannot update labels through pod status")
        }
    }

    private func restrictOwnNode(
        _ document: JSON?, replacing old: JSON?, _ node: String, _ target: ResourceTarget
    ) throws(StatusError) {
        let quoted = quotedText(node)
        guard target.name == node else {
            throw refused(
                target,
                "node \(quoted) is not allowed to modify node \(quotedText(target.name ?? ""))")
        }
        guard let document else { return }
        let labels = Node(document).metadata.labels
        let before = Node(old ?? [:]).metadata.labels
        let changed = Set(labels.keys).union(before.keys).filter { labels[$0] != before[$0] }
        let forbidden = changed.filter { !Node.mayLabelItself($0) }.sorted()
        if let old {
            if document["spec"]?["taints"] != old["spec"]?["taints"] {
                throw refused(target, "node \(quoted) is not allowed to modify taints")
            }
            if document["metadata"]?["ownerReferences"] != old["metadata"]?["ownerReferences"] {
                throw refused(target, "node \(quoted) is not allowed to modify ownerReferences")
            }
            guard forbidden.isEmpty else {
                throw refused(
                    target,
                    "is not allowed to modify labels: \(forbidden.joined(separator: ", "))")
            }
        } else if !forbidden.isEmpty {
            throw refused(
                target,
                "node \(quoted) is not allowed to set the following labels: "
                    + forbidden.joined(separator: ", "))
        }
    }
}
