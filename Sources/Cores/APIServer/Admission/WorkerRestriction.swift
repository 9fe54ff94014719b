import APIResources
import APISchema
import Base
import JSON
import Objects

/// What a worker may write, beyond NodeRestriction. That trusts a node not to lie about its
/// address, labels and Pods, by which it could attract traffic and Secrets.
struct WorkerRestriction {
    let name: String
    let profile: WorkerProfile
    let exhaustedQuotas: Set<WorkerQuota>

    private static let platformLabels: Set<String> = [
        "kubernetes.io/arch", "kubernetes.io/os", "beta.kubernetes.io/arch",
        "beta.kubernetes.io/os",
    ]
    /// Those that the daemon sets.
    private static let annotations: Set<String> = [
        Node.versionAnnotation, Node.warmImageSpaceAnnotation, Node.unsupportedImagesAnnotation,
        Node.listeningPortsAnnotation, Node.wireGuardAnnotation, Node.restartAnnotation,
        Node.watchdogAnnotation, LocalProvisioner.directoryAnnotation,
        "podmesh.io/device-resources", "podmesh.io/tunnel-peers", "csi.volume.kubernetes.io/nodeid",
        "volumes.kubernetes.io/controller-managed-attach-detach",
    ]
    /// Its key opens every replicated volume.
    private static let cephDriver: String = "rbd.podmesh.io"

    /// Why the write is forbidden; nil if it is not.
    ///
    /// - Parameter node: the worker's stored Node.
    func fault(of document: JSON, replacing old: JSON?, _ resource: Resource, node: Node?)
        -> String?
    {
        let excess: String? = WorkerQuota.fault(
            of: document, replacing: old, resource, by: name, exhausted: exhaustedQuotas)
        if let excess { return excess }
        switch resource {
        case .nodes: return fault(of: Node(document), replacing: old.map(Node.init))
        case .pods: return fault(of: Pod(document), replacing: old.map(Pod.init), on: node)
        case .csiNodes:
            let hasCeph: Bool = CSINode(document).drivers.contains { $0.name == Self.cephDriver }
            return hasCeph ? "register the driver \(Self.cephDriver)" : metadataFault(document, old)
        default: return nil
        }
    }

    /// Gives a document that has passed what the cluster has fixed.
    func complete(_ document: inout JSON, isNew: Bool, _ resource: Resource) {
        if resource == .pods, isNew {
            // Else Services would select the mirror Pod, and the scheduler would avoid it.
            document["metadata"]?["labels"] = nil
            document["spec"]?["affinity"] = nil
        }
        guard resource == .nodes else { return }
        if isNew {
            for (label, value) in profile.labels.sorted(by: <) {
                document[path: ["metadata", "labels", label]] = .string(value)
            }
            document["spec"] = profile.taints.isEmpty ? [:] : ["taints": .array(profile.taints)]
        }
        document[path: ["metadata", "labels", Node.workerLabel]] = "true"
    }

    // MARK: Nodes

    private func fault(of node: Node, replacing old: Node?) -> String? {
        if let old, node.json["spec"] != old.json["spec"] { return "change the Node's spec" }
        let (new, before): (ObjectMeta, ObjectMeta) = (node.metadata, old?.metadata ?? ObjectMeta())
        for label in Self.changes(new.labels, before.labels)
        where !maySet(label, to: new.labels[label], from: before.labels[label]) {
            return "set the label \(label); an administrator can, with \"kubectl label\""
        }
        let annotated: [String] = Self.changes(new.annotations, before.annotations)
        if let other = annotated.first(where: { !Self.annotations.contains($0) }) {
            return "set the annotation \(other)"
        }
        if annotated.contains(Node.wireGuardAnnotation),
            node.wireGuard?.publicKey ?? profile.wireGuardKey != profile.wireGuardKey
        {
            return "use another WireGuard key than it has joined with"
        }
        if annotated.contains(Node.versionAnnotation),
            !Release.isSupported(new.annotations[Node.versionAnnotation])
        {
            return "claim an unsupported version; \(Release.upgradeAdvice)"
        }
        if old == nil, !new.finalizers.isEmpty || !new.ownerReferences.isEmpty {
            return "set finalizers or owners"
        }
        return addressFault(of: node)
            ?? metadataFault(node.json, old?.json, besides: ["labels", "annotations"])
    }

    /// Nothing proves that a label is a CSI driver's topology, so only its name can.
    private func maySet(_ label: String, to value: String?, from old: String?) -> Bool {
        if label == "kubernetes.io/hostname" { return value == name }
        return Self.platformLabels.contains(label)
            || (old == nil && label.hasBytePrefix("topology.") && label.containsBytes("/"))
    }

    private func addressFault(of node: Node) -> String? {
        let own: [String: String] = ["InternalIP": profile.address, "Hostname": name]
        for entry in node.json["status"]?.list("addresses") ?? []
        where entry.text("type") != "ExternalIP" && own[entry.text("type")] != entry.text("address")
        {
            return "use another address than \(profile.address), with which it has joined; "
                + "remove the \(entry.text("type")) \(entry.text("address")) from status.addresses"
        }
        return nil
    }

    // MARK: Pods

    private func fault(of pod: Pod, replacing old: Pod?, on node: Node?) -> String? {
        guard let old else {
            return pod.name.hasByteSuffix("-\(name)") && pod.metadata.finalizers.isEmpty
                ? nil : "create a mirror Pod that has finalizers, or is not named after the node"
        }
        let range: IPv4Network? = node?.podCIDR.flatMap(IPv4Network.init)
        for address in Self.addresses(of: pod).subtracting(Self.addresses(of: old)).sorted()
        where address != profile.address
            && IPv4Address(address).map({ range?.contains($0) == true }) != true
        {
            return "give a Pod the address \(address), which is outside of its Pod CIDR"
        }
        return metadataFault(pod.json, old.json)
    }

    private static func addresses(of pod: Pod) -> Set<String> {
        let lists: [JSON] = pod.status.list("podIPs") + pod.status.list("hostIPs")
        let all: [String] = [pod.status.text("podIP"), pod.status.text("hostIP")]
        return Set(all + lists.map { $0.text("ip") }).subtracting([""])
    }

    // MARK: Both

    private func metadataFault(_ document: JSON, _ old: JSON?, besides: [String] = []) -> String? {
        guard var before = old?["metadata"], var new = document["metadata"] else { return nil }
        for field in besides + ["resourceVersion", "managedFields"] {
            (before[field], new[field]) = (.none, .none)
        }
        return new == before ? nil : "change this metadata"
    }

    private static func changes(_ new: [String: String], _ old: [String: String]) -> [String] {
        Set(new.keys).union(old.keys).filter { new[$0] != old[$0] }.sorted()
    }
}

extension Evaluation {
    /// Follows ``restrictNode(_:replacing:_:)``.
    func restrictWorker(
        _ document: inout JSON, replacing old: JSON?, _ target: ResourceTarget
    ) throws(StatusError) {
        guard let worker else { return }
        let node: Node? =
            target.resource == .pods
            ? stored(.nodes, name: worker.name).map { Node($0.parse()) } : nil
        // Else it could store anything there, outside of its quotas.
        if let old { document["metadata"]?["managedFields"] = old["metadata"]?["managedFields"] }
        if let fault = worker.fault(of: document, replacing: old, target.resource, node: node) {
            throw .forbidden(
                target.resource, target.name ?? "",
                "worker \(quotedText(worker.name)) is not allowed to \(fault)")
        }
        worker.complete(&document, isNew: old == nil, target.resource)
    }
}
