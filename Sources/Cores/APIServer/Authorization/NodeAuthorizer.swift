import APIResources
import APISchema
import Base
import JSON
import Objects
import Store

/// What the identity of a machine may do (`plugin/pkg/auth/authorizer/node`): what its kubelet
/// needs for the Pods that are bound to its Node, and nothing of other Nodes.
struct NodeAuthorizer {
    let snapshot: Snapshot

    enum Verdict: Equatable {
        case allowed
        /// Not allowed here; a role may still allow it. The reason is for the refusal's message.
        case noOpinion(String)
    }

    /// The Node that a user speaks for; nil when it is no machine.
    static func node(of user: UserInfo) -> String? {
        let prefix = "system:node:"
        guard user.isMachine, user.name.hasBytePrefix(prefix) else { return nil }
        let name = String(user.name.dropFirstBytes(prefix.utf8.count))
        return name.isEmpty ? nil : name
    }

    func judge(_ action: Action, by user: UserInfo) -> Verdict {
        guard let node = Self.node(of: user) else {
            return .noOpinion("unknown node for user \(quotedText(user.name))")
        }
        switch (action.group, action.resource, action.subresource) {
        case ("", "persistentvolumeclaims", ""), ("", "serviceaccounts", ""):
            return action.verb == "get" ? related(node, to: action) : Self.onlyGet
        case ("", "persistentvolumeclaims", "status"):
            // NodeRestriction looks at which fields change.
            return ["update", "patch"].contains(action.verb)
                ? related(node, to: action) : .noOpinion("can only update or patch PVC status")
        case ("storage.k8s.io", "volumeattachments", ""):
            guard action.verb == "get" else { return Self.onlyGet }
            let attachment = snapshot[Resource.volumeAttachments.key(name: action.name)]
            let isOwn = attachment?.parse()["spec"]?.text("nodeName") == node
            return isOwn ? .allowed : Self.unrelated(node)
        case ("", "secrets", ""), ("", "configmaps", ""):
            guard action.isRead else {
                return .noOpinion("can only read resources of this type")
            }
            guard !action.name.isEmpty else { return .noOpinion("No Object name found") }
            let verdict = related(node, to: action)
            return verdict != .allowed && isSecretOfVolume(action, node) ? .allowed : verdict
        case ("", "serviceaccounts", "token"):
            guard action.verb == "create" else {
                return .noOpinion("can only create tokens for individual service accounts")
            }
            return related(node, to: action)
        case ("", "persistentvolumes", ""):
            return judgeVolume(action, node)
        case ("", "nodes", _):
            return judgeNode(action, node)
        case ("", "pods", _):
            return judgePod(action, node)
        case ("coordination.k8s.io", "leases", ""):
            return judgeLease(action, node)
        case ("storage.k8s.io", "csinodes", ""):
            let isOwn = action.name == node || (action.name.isEmpty && action.verb == "create")
            return isOwn
                ? .allowed
                : .noOpinion("can only access CSINode with the same name as the requesting node")
        default:
            return Self.isForEveryNode(action) ? .allowed : .noOpinion("")
        }
    }

    /// What every kubelet may do, whatever runs on its Node.
    private static func isForEveryNode(_ action: Action) -> Bool {
        switch (action.group, action.resource, action.subresource) {
        case ("", "services", ""), ("node.k8s.io", "runtimeclasses", ""),
            ("storage.k8s.io", "csidrivers", ""):
            return action.isRead
        case ("", "endpoints", ""):
            return action.verb == "get"
        case ("", "events", ""), ("events.k8s.io", "events", ""):
            return ["create", "update", "patch"].contains(action.verb)
        case ("certificates.k8s.io", "certificatesigningrequests", ""):
            return action.isRead || action.verb == "create"
        case ("authentication.k8s.io", "tokenreviews", ""),
            ("authorization.k8s.io", "subjectaccessreviews", ""),
            ("authorization.k8s.io", "localsubjectaccessreviews", ""):
            return action.verb == "create"
        default:
            return false
        }
    }

    private func judgeNode(_ action: Action, _ node: String) -> Verdict {
        switch (action.verb, action.subresource) {
        case ("create", ""), ("update", ""), ("patch", ""), ("update", "status"),
            ("patch", "status"):
            // NodeRestriction looks at which Node it is.
            return .allowed
        case ("get", ""), ("list", ""), ("watch", ""):
            return action.name == node
                ? .allowed
                : .noOpinion(
                    "node '\(node)' cannot read "
                        + (action.name.isEmpty ? "all nodes" : "'\(action.name)'")
                        + ", only its own Node object")
        default:
            return .noOpinion("")
        }
    }

    private func judgePod(_ action: Action, _ node: String) -> Verdict {
        switch (action.verb, action.subresource) {
        case ("create", ""), ("delete", ""), ("create", "eviction"), ("update", "status"),
            ("patch", "status"):
            // NodeRestriction looks at the Pod itself.
            return .allowed
        case ("get", ""):
            let key = Resource.pods.key(namespace: action.namespace, name: action.name)
            // Whoever asks for a Pod that is gone is told so.
            guard let pod = snapshot[key] else { return .allowed }
            return Pod(pod.parse()).nodeName == node ? .allowed : Self.unrelated(node)
        case ("list", ""), ("watch", ""):
            guard action.selectedNode != node else { return .allowed }
            let key = Resource.pods.key(namespace: action.namespace, name: action.name)
            if let pod = snapshot[key], Pod(pod.parse()).nodeName == node { return .allowed }
            return .noOpinion(
                "can only list/watch pods with spec.nodeName field selector")
        default:
            return .noOpinion("")
        }
    }

    private func judgeLease(_ action: Action, _ node: String) -> Verdict {
        let verbs = ["get", "create", "update", "patch", "delete"]
        guard verbs.contains(action.verb) else {
            return .noOpinion("can only get, create, update, patch, or delete a node lease")
        }
        guard action.namespace == "kube-node-lease" else {
            return .noOpinion("can only access leases in the \"kube-node-lease\" system namespace")
        }
        guard action.verb == "create" || action.name == node else {
            return .noOpinion(
                "can only access node lease with the same name as the requesting node")
        }
        return .allowed
    }

    private static let onlyGet = Verdict.noOpinion("can only get individual resources of this type")

    private static func unrelated(_ node: String) -> Verdict {
        .noOpinion("no relationship found between node '\(node)' and this object")
    }

    private func related(_ node: String, to action: Action) -> Verdict {
        let isFound = pods(on: node, in: action.namespace) { pod in
            PodReferences(pod).names(of: action.resource).contains(action.name)
        }
        return isFound ? .allowed : Self.unrelated(node)
    }

    /// A volume is a node's business when a claim that a Pod there uses is bound to it.
    private func judgeVolume(_ action: Action, _ node: String) -> Verdict {
        let key = Resource.persistentVolumes.key(name: action.name)
        if action.verb == "delete" {
            // The kubelet does that once it has removed the directory.
            guard let volume = snapshot[key]?.parse() else { return .allowed }
            return LocalProvisioner.node(of: volume) == node
                && LocalProvisioner.isToBeDeleted(volume)
                ? .allowed : .noOpinion("can only delete its own released local volumes")
        }
        guard action.verb == "get" else { return Self.onlyGet }
        return isUsed(snapshot[key]?.parse(), on: node) ? .allowed : Self.unrelated(node)
    }

    private func isUsed(_ volume: JSON?, on node: String) -> Bool {
        guard let claim = volume?["spec"]?["claimRef"] else { return false }
        let name = claim.text("name")
        return pods(on: node, in: claim.text("namespace")) { pod in
            PodReferences(pod).names(of: "persistentvolumeclaims").contains(name)
        }
    }

    /// Whether a CSI volume in use on the node names the Secret for a call that nodes make. Those
    /// for the driver's controller stay hidden.
    private func isSecretOfVolume(_ action: Action, _ node: String) -> Bool {
        guard action.resource == "secrets" else { return false }
        let secret: ObjectKey = ObjectKey(.secrets, namespace: action.namespace, name: action.name)
        var isFound: Bool = false
        snapshot.forEach(in: .resource(group: "", resource: "persistentvolumes")) { _, document in
            guard document.mentions(action.name) else { return true }
            let volume: JSON = document.parse()
            let source: CSIVolumeSource = CSIVolumeSource(volume["spec"]?["csi"] ?? [:])
            isFound =
                CSIVolumeSource.SecretUse.allCases.contains { source.secret(for: $0) == secret }
                && isUsed(volume, on: node)
            return !isFound
        }
        return isFound
    }

    /// Whether a Pod of the namespace that is bound to the Node satisfies a condition. Only the
    /// Pods whose text holds the Node's name are parsed.
    private func pods(
        on node: String, in namespace: String, _ isWanted: (Pod) -> Bool
    ) -> Bool {
        let range = KeyRange.namespace(group: "", resource: "pods", namespace: namespace)
        var isFound = false
        snapshot.forEach(in: range) { _, document in
            guard document.mentions(node) else { return true }
            let pod = Pod(document.parse())
            // A node makes its mirror Pods itself, so they give it no rights.
            isFound =
                pod.nodeName == node
                && pod.metadata.annotations["kubernetes.io/config.mirror"] == nil
                && isWanted(pod)
            return !isFound
        }
        return isFound
    }
}
