import APISchema
import Base
import JSON
import Objects

extension ObjectRecord {
    /// The class of a claim or volume. It stood in an annotation once, which still comes first.
    fileprivate var storageClassName: String? {
        let old = parse()["metadata"]?["annotations"]?["volume.beta.kubernetes.io/storage-class"]
        return old?.string ?? parseSpec()["storageClassName"]?.string
    }

    /// A volume refers to its claim, or to its class while it is free. An unbound claim refers to
    /// its class, and to the volume that it asks for. The class may have an empty name.
    var storageReferences: [ObjectKey] {
        var storageClass: ObjectKey { ObjectKey(.storageClasses, name: storageClassName ?? "") }
        switch key.resource {
        case .persistentVolumes: return [VolumeRecord(self).claim ?? storageClass]
        case .persistentVolumeClaims where !ClaimRecord(self).isBound:
            let volume: String = ClaimRecord(self).volumeName
            return [storageClass]
                + (volume.isEmpty ? [] : [ObjectKey(.persistentVolumes, name: volume)])
        default: return []
        }
    }
}

/// A view of `v1.PersistentVolumeClaim`.
struct ClaimRecord {
    static let bindCompleted = "pv.kubernetes.io/bind-completed"
    static let boundByController = "pv.kubernetes.io/bound-by-controller"
    static let selectedNode = "volume.kubernetes.io/selected-node"
    /// Tell the program that makes the volume. Older ones know the second name alone.
    static let provisionerAnnotations = [
        "volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner",
    ]

    let record: ObjectRecord

    init(_ record: ObjectRecord) { self.record = record }

    /// The claim of a volume of a Pod; a generic ephemeral one is the Pod's own.
    static func key(of volume: JSON, in pod: Pod) -> ObjectKey? {
        var name = volume["persistentVolumeClaim"]?["claimName"]?.string
        if volume["ephemeral"] != nil {
            name = volume["name"]?.string.map { "\(pod.name)-\($0)" }
        }
        return name.map {
            ObjectKey(.persistentVolumeClaims, namespace: pod.namespace, name: $0)
        }
    }

    static func keys(of pod: Pod) -> [ObjectKey] { pod.volumes.compactMap { key(of: $0, in: pod) } }

    /// Whether the claim is made for a volume of the Pod.
    static func isEphemeral(_ claim: ObjectKey, in pod: Pod) -> Bool {
        pod.volumes.contains { $0["ephemeral"] != nil && key(of: $0, in: pod) == claim }
    }

    var key: ObjectKey { record.key }
    var uid: String { record.uid }
    /// Nil when the claim leaves the choice to the cluster's default class.
    var className: String? { record.storageClassName }
    var accessModes: [String] { record.parseSpec()["accessModes"].strings }
    var volumeMode: String { record.parseSpec()["volumeMode"]?.string ?? "Filesystem" }
    var attributesClass: String { record.parseSpec()["volumeAttributesClassName"]?.string ?? "" }
    var volumeName: String { record.parseSpec()["volumeName"]?.string ?? "" }
    var phase: String { record.parseStatus()["phase"]?.string ?? "Pending" }
    var annotations: [String: String] { record.parseMetadata().annotations }
    var selectedNode: String? { annotations[Self.selectedNode] }
    var restoreHold: RestoreHold? { RestoreHold(of: record.parse()) }
    /// The volume is the claim's and the claim the volume's.
    var isBound: Bool { !volumeName.isEmpty && annotations[Self.bindCompleted] != nil }

    var request: Quantity {
        (record.parseSpec()["resources"]?["requests"]?["storage"]?.string)
            .flatMap(Quantity.init) ?? .zero
    }

    /// What its volume had when it was last looked at.
    var capacity: Quantity {
        (record.parseStatus()["capacity"]?["storage"]?.string).flatMap(Quantity.init) ?? .zero
    }

    /// Why an ephemeral volume of the Pod cannot have the claim (`ephemeral.VolumeIsForPod`).
    func refusal(of pod: Pod) -> String? {
        guard record.controller?.uid != pod.uid else { return nil }
        return "PVC \(key.namespace)/\(key.name) was not created for pod "
            + "\(pod.namespace)/\(pod.name) (pod is not owner)"
    }

    /// What a volume says of its claim (`spec.claimRef`).
    var reference: JSON {
        [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "namespace": .string(key.namespace), "name": .string(key.name), "uid": .string(uid),
            "resourceVersion": .string(record.parseMetadata().resourceVersion),
        ]
    }
}

/// A view of `v1.PersistentVolume`.
struct VolumeRecord {
    let record: ObjectRecord

    init(_ record: ObjectRecord) { self.record = record }

    var key: ObjectKey { record.key }
    var className: String { record.storageClassName ?? "" }
    var accessModes: [String] { record.parseSpec()["accessModes"].strings }
    var volumeMode: String { record.parseSpec()["volumeMode"]?.string ?? "Filesystem" }
    var phase: String { record.parseStatus()["phase"]?.string ?? "Pending" }
    var attributesClass: String { record.parseSpec()["volumeAttributesClassName"]?.string ?? "" }
    var reclaimPolicy: String {
        record.parseSpec()["persistentVolumeReclaimPolicy"]?.string ?? "Retain"
    }
    var claimUID: String { record.parseSpec()["claimRef"]?["uid"]?.string ?? "" }
    /// Whether it was made for its claim.
    var isProvisioned: Bool {
        record.parseMetadata().annotations[LocalProvisioner.provisionedBy] != nil
    }

    var capacity: Quantity {
        (record.parseSpec()["capacity"]?["storage"]?.string).flatMap(Quantity.init) ?? .zero
    }

    /// What external-resizer has noted on a volume whose file system is yet to grow.
    var sizeBeforeResize: String? {
        record.parseMetadata().annotations["volume.alpha.kubernetes.io/pre-resize-capacity"]
            .flatMap { Quantity($0) == nil ? nil : $0 }
    }

    /// The claim that the volume is for; nil when it is free.
    var claim: ObjectKey? {
        guard let reference = record.parseSpec()["claimRef"], let name = reference["name"]?.string
        else { return nil }
        return ObjectKey(
            .persistentVolumeClaims, namespace: reference["namespace"]?.string ?? "", name: name)
    }

    /// Whether it is reserved for this claim and for no earlier one of the same name.
    func isReserved(for claim: ClaimRecord) -> Bool {
        self.claim == claim.key && (claimUID.isEmpty || claimUID == claim.uid)
    }

    /// Why the claim cannot have it, even when it names the volume (`checkVolumeSatisfyClaim`).
    func mismatch(with claim: ClaimRecord) -> String? {
        if record.isBeingDeleted { return "the volume is marked for deletion \"\(key.name)\"" }
        if capacity < claim.request { return "requested PV is too small" }
        if className != claim.className ?? "" { return "storageClassName does not match" }
        if attributesClass != claim.attributesClass {
            return "volumeAttributesClassName does not match"
        }
        if volumeMode != claim.volumeMode { return "incompatible volumeMode" }
        return claim.accessModes.allSatisfy(accessModes.contains) ? nil : "incompatible accessMode"
    }

    /// Whether the claim could be bound to it (`volume.FindMatchingVolume`).
    func satisfies(_ claim: ClaimRecord) -> Bool {
        guard mismatch(with: claim) == nil else { return false }
        guard let selector = claim.record.parseSpec()["selector"] else { return true }
        return LabelSelector(selector).matches(record.labels)
    }

    /// Whether a volume that is kept for the claim does for it. Its class does not count.
    func isEnough(for claim: ClaimRecord) -> Bool {
        !record.isBeingDeleted && capacity >= claim.request && volumeMode == claim.volumeMode
            && claim.accessModes.allSatisfy(accessModes.contains)
    }

    /// Whether its labels name the zone and the region of the Node, if both say any (`VolumeZone`).
    func isInZone(of node: NodeRecord) -> Bool {
        func places(_ labels: [String: String]) -> [String?] {
            ["zone", "region"].map {
                labels["topology.kubernetes.io/\($0)"]
                    ?? labels["failure-domain.beta.kubernetes.io/\($0)"]
            }
        }
        guard !record.labels.isEmpty else { return true }
        let homes = places(node.labels)
        guard homes.contains(where: { $0 != nil }) else { return true }
        return zip(places(record.labels), homes).allSatisfy { allowed, home in
            guard let allowed else { return true }
            return allowed.splitBytes(separator: "__").contains { $0 == home ?? "" }
        }
    }

    /// Whether the Node reaches it (`spec.nodeAffinity`).
    func isReachable(from node: NodeRecord) -> Bool {
        guard let required = record.parseSpec()["nodeAffinity"]?["required"] else { return true }
        return NodeAffinity.matches(selector: required, node)
    }
}

/// A view of `storage.k8s.io/v1.StorageClass`.
struct ClassRecord {
    static let isDefault = "storageclass.kubernetes.io/is-default-class"
    private static let wasDefault = "storageclass.beta.kubernetes.io/is-default-class"

    let record: ObjectRecord

    var name: String { record.key.name }
    var provisioner: String { record.parse()["provisioner"]?.string ?? "" }
    var reclaimPolicy: String { record.parse()["reclaimPolicy"]?.string ?? "Delete" }
    /// Volumes are chosen only when a Pod that uses them is placed.
    var waitsForConsumer: Bool {
        record.parse()["volumeBindingMode"]?.string == "WaitForFirstConsumer"
    }
    var isMarkedAsDefault: Bool {
        let annotations: [String: String] = record.parseMetadata().annotations
        return [Self.isDefault, Self.wasDefault].contains { annotations[$0] == "true" }
    }
    var makesVolumes: Bool { provisioner != "kubernetes.io/no-provisioner" }

    /// Whether volumes may be made for the Node (`allowedTopologies`).
    func allows(_ node: NodeRecord) -> Bool {
        guard let terms = record.parse()["allowedTopologies"]?.array, !terms.isEmpty else {
            return true
        }
        return terms.contains { term in
            let expressions = term["matchLabelExpressions"]?.array ?? []
            return !expressions.isEmpty
                && expressions.allSatisfy { expression in
                    node.labels[expression["key"]?.string ?? ""]
                        .map(expression["values"].strings.contains) ?? false
                }
        }
    }

    static func named(_ name: String?, in state: ClusterState) -> ClassRecord? {
        guard let name, !name.isEmpty else { return nil }
        return state.record(ObjectKey(.storageClasses, name: name)).map(ClassRecord.init)
    }

    /// The one that the claim names, or will when it names none.
    static func of(_ claim: ClaimRecord, in state: ClusterState) -> ClassRecord? {
        claim.className == nil ? chosenByDefault(in: state) : named(claim.className, in: state)
    }

    /// The newest of those that are marked as such.
    static func chosenByDefault(in state: ClusterState) -> ClassRecord? {
        state.records(state.index[.defaultClasses]).filter { !$0.isBeingDeleted }
            .max { ($0.createdAt, $1.key) < ($1.createdAt, $0.key) }.map(ClassRecord.init)
    }
}

extension ClusterState {
    func claim(_ key: ObjectKey) -> ClaimRecord? { record(key).map(ClaimRecord.init) }

    /// The volumes that are for the claim.
    func volumes(for claim: ObjectKey) -> [VolumeRecord] {
        records(keys(.persistentVolumes, referringTo: claim)).map(VolumeRecord.init)
    }

    func freeVolumes(ofClass name: String) -> [VolumeRecord] {
        records(keys(.persistentVolumes, referringTo: ObjectKey(.storageClasses, name: name)))
            .map(VolumeRecord.init)
    }

    func unboundClaims(ofClass name: String) -> [ObjectKey] {
        keys(.persistentVolumeClaims, referringTo: ObjectKey(.storageClasses, name: name))
    }

    /// Those without a class get the default one, which may be this.
    func unboundClaims(mayHaveClass name: String) -> [ObjectKey] {
        unboundClaims(ofClass: name) + unboundClaims(ofClass: "")
    }

    /// The volume that a claim names, or that is reserved for it and does.
    func volume(of claim: ClaimRecord) -> VolumeRecord? {
        if !claim.volumeName.isEmpty {
            return record(ObjectKey(.persistentVolumes, name: claim.volumeName))
                .map(VolumeRecord.init)
        }
        return volumes(for: claim.key).first {
            $0.isReserved(for: claim) && $0.isEnough(for: claim)
        }
    }

    /// The smallest free volume that the claim could be bound to, on the Node when there is one.
    /// Without a Node, volumes that can do less than others come before them.
    func freeVolume(for claim: ClaimRecord, on node: NodeRecord?) -> VolumeRecord? {
        func modes(_ volume: VolumeRecord) -> Int { node == nil ? volume.accessModes.count : 0 }
        return freeVolumes(ofClass: claim.className ?? "").filter { volume in
            volume.satisfies(claim) && (node.map { volume.isReachable(from: $0) } ?? true)
        }.min { (modes($0), $0.capacity, $0.key) < (modes($1), $1.capacity, $1.key) }
    }
}
