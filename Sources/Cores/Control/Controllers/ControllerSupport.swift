import Base
import JSON
import Objects

extension ObjectRecord {
    /// A condition of the status, if it holds.
    func trueCondition(_ type: String) -> Condition? {
        (parseStatus()["conditions"]?.array ?? []).map(Condition.init)
            .first { $0.type == type && $0.isTrue }
    }

    /// `spec.selector` of an object that keeps Pods; a ReplicationController's is plain labels.
    var podSelector: LabelSelector { selectors.first ?? LabelSelector([:]) }

    /// The key by which clients know the object: that of a custom resource has no version.
    var clientKey: ObjectKey {
        let resource = key.resource
        guard resource.isCustom,
            let version = parse()["apiVersion"]?.string?.splitBytes(separator: "/").last
        else { return key }
        return ObjectKey(
            Resource(
                group: resource.group, version: String(version), plural: resource.plural,
                kind: resource.kind, isNamespaced: resource.isNamespaced),
            namespace: key.namespace, name: key.name)
    }

    /// A reference to this object as the managing controller of another.
    var controllerReference: JSON {
        [
            "apiVersion": .string(key.resource.apiVersion), "kind": .string(key.resource.kind),
            "name": .string(key.name), "uid": .string(uid), "controller": true,
            "blockOwnerDeletion": true,
        ]
    }
}

extension Condition {
    /// Since when it has its status.
    var transitionTime: WallTime? { json["lastTransitionTime"].time }
}

extension Reconciliation {
    /// Writes the status of an object, if it says anything new.
    mutating func proposeStatus(_ status: JSON, of record: ObjectRecord, why: String) {
        guard status != record.parseStatus() else { return }
        var document = record.parse()
        document["status"] = status
        propose(.update(record.key.resource, document, subresource: "status"), why: why)
    }

    /// Deletes objects that nobody deletes yet, as many as may be at once.
    mutating func delete(
        _ keys: some Sequence<ObjectKey>, why: String, in state: ClusterState,
        _ context: ControlContext
    ) {
        for case let record? in keys.lazy.map(state.record)
        where !record.isBeingDeleted && !state.isDeletionUnderWay(uid: record.uid) {
            guard proposals.count < context.configuration.burstMax else {
                return requeue(after: .zero)
            }
            propose(.delete(record.key, uid: record.uid, propagation: .background), why: why)
        }
    }

    /// Has the key looked at again when a ready Pod has been so for long enough.
    mutating func requeue(
        untilAvailable pod: PodRecord, _ minReadySeconds: Int64, _ context: ControlContext
    ) {
        guard pod.isReady, minReadySeconds > 0, let since = pod.readySince else { return }
        let due = since + .seconds(minReadySeconds)
        if due > context.wall { requeue(after: due - context.wall) }
    }
}

extension ClusterState {
    /// Whether the Pod stays for somebody to see how it ended when it is deleted without grace.
    /// Any other is gone before anybody could.
    func isHeld(_ pod: PodRecord) -> Bool { !pod.finalizers.isEmpty }

    func budgets(selecting pod: PodRecord) -> [ObjectRecord] {
        records(keys(.podDisruptionBudgets, selecting: pod.labels, inNamespace: pod.key.namespace))
    }

    func services(selecting pod: PodRecord) -> [ObjectKey] {
        keys(.services, selecting: pod.labels, inNamespace: pod.key.namespace)
    }

    /// The objects of a type that control the changed object, or would adopt it.
    func keepers(of change: ObjectChange, _ resource: Resource) -> [ObjectKey] {
        controllers(of: change, resource) + adopters(of: change, resource)
    }

    /// The keys of the objects of a type that control the object, before and after a change.
    func controllers(of change: ObjectChange, _ resource: Resource) -> [ObjectKey] {
        [change.old, change.new].compactMap { record in
            guard let owner = record?.controller, owner.kind == resource.kind else { return nil }
            return ObjectKey(resource, namespace: change.key.namespace, name: owner.name)
        }
    }

    /// The objects of a type in the namespace whose selector would adopt the object: it has no
    /// controller yet and its labels match.
    private func adopters(of change: ObjectChange, _ resource: Resource) -> [ObjectKey] {
        guard let new = change.new, new.controller == nil, !new.labels.isEmpty else { return [] }
        return keys(resource, selecting: new.labels, inNamespace: change.key.namespace)
    }
}

extension LabelSelector {
    /// As Go prints it, which is how it stands in messages.
    var goText: String {
        let labels = json["matchLabels"].stringMap.sorted { $0.key < $1.key }
            .map { "\($0.key): \($0.value)," }.joined()
        let expressions = (json["matchExpressions"]?.array ?? []).map { expression in
            "LabelSelectorRequirement{Key:\(expression["key"]?.string ?? ""),"
                + "Operator:\(expression["operator"]?.string ?? ""),"
                + "Values:[\(expression["values"].strings.joined(separator: " "))],},"
        }.joined()
        return "&LabelSelector{MatchLabels:map[string]string{\(labels)},"
            + "MatchExpressions:[]LabelSelectorRequirement{\(expressions)},}"
    }
}

/// A list of status conditions under change, with the times that Kubernetes keeps in them.
struct ConditionList {
    private(set) var conditions: [Condition]
    private let now: String
    /// Where Deployments and Jobs record when a condition was last written; most others do not.
    private let writeTime: String?

    init(_ json: JSON?, now: WallTime, writeTime: String? = nil) {
        conditions = (json?.array ?? []).map(Condition.init)
        self.now = now.rfc3339
        self.writeTime = writeTime
    }

    subscript(type: String) -> Condition? { conditions.first { $0.type == type } }

    func holds(_ type: String) -> Bool { self[type]?.isTrue ?? false }

    var json: JSON { .array(conditions.map(\.json)) }

    /// Sets a condition. Without a change of status or reason nothing is written unless `renewing`.
    mutating func set(
        _ type: String, _ status: String, reason: String, message: String, renewing: Bool = false
    ) {
        let old = self[type]
        guard renewing || old?.status != status || old?.reason != reason else { return }
        var condition = Condition(type: type, status: status, reason: reason, message: message)
        if let writeTime { condition.json[writeTime] = .string(now) }
        let transition = old?.status == status ? old?.json["lastTransitionTime"] : nil
        condition.json["lastTransitionTime"] = transition ?? .string(now)
        if let index = conditions.firstIndex(where: { $0.type == type }) {
            conditions[index] = condition
        } else {
            conditions.append(condition)
        }
    }

    mutating func remove(_ type: String) { conditions.removeAll { $0.type == type } }
}

/// A number, or a percentage of a whole (`intstr.IntOrString`).
enum IntOrPercent {
    /// What is neither counts as zero.
    static func resolve(_ value: JSON, of whole: Int, roundingUp: Bool = true) -> Int {
        if let number = value.integer { return Int(clamping: max(0, number)) }
        guard let text = value.string, text.hasByteSuffix("%"),
            let percent = Int(text.dropLastBytes()),
            (0...1_000_000).contains(percent), (0...1_000_000_000).contains(whole)
        else { return 0 }
        return (whole * percent + (roundingUp ? 99 : 0)) / 100
    }
}
