import Base
import JSON
import Objects

extension ObjectRecord {
    /// The types whose objects are looked up by label.
    private static let selectable: [Resource] = [
        .pods, .replicaSets, .controllerRevisions, .clusterRoles, .endpointSlices,
    ]

    /// Where the ``ObjectIndex`` lists the object, apart from its selectors.
    var topics: [ObjectIndex.Topic] {
        let scope: ObjectIndex.Scope = ObjectIndex.Scope(key)
        var topics: [ObjectIndex.Topic] = owners.map { .owned(by: $0.uid) }
        topics += references.map { .referring(key.resource, to: $0) }
        if isBeingDeleted { topics.append(.beingDeleted(scope)) }
        if !finalizers.isEmpty { topics.append(.finalized(in: key.namespace)) }
        if Self.selectable.contains(key.resource) {
            topics += labels.map { .labelled(scope, .init(name: $0.key, value: $0.value)) }
            if controller == nil { topics.append(.unmanaged(scope)) }
        }
        topics += storageReferences.map { .referring(key.resource, to: $0) }
        if key.resource == .storageClasses, ClassRecord(record: self).isMarkedAsDefault {
            topics.append(.defaultClasses)
        }
        if key.resource == .apiServices,
            let group = key.name.splitBytes(separator: ".", maxSplits: 1).dropFirst().first
        {
            topics.append(.serving(group: String(group)))
        }
        return topics
    }

    /// The selectors by which the object is found from what it selects.
    static func selectors(in json: JSON, _ resource: Resource) -> [LabelSelector] {
        let selector: JSON? = json["spec"]?["selector"]
        switch resource {
        case .services where json["spec"]?["type"]?.string != "ExternalName",
            .replicationControllers:
            return [LabelSelector(["matchLabels": selector ?? [:]])].filter { !$0.isEmpty }
        case .deployments, .replicaSets, .statefulSets, .daemonSets, .jobs:
            return [LabelSelector(selector ?? [:])].filter { !$0.isEmpty }
        // A budget without a selector has no Pods; one with an empty selector has all.
        case .podDisruptionBudgets: return selector.map { [LabelSelector($0)] } ?? []
        case .clusterRoles:
            return (json["aggregationRule"]?["clusterRoleSelectors"]?.array ?? [])
                .map(LabelSelector.init)
        default: return []
        }
    }

    /// The objects whose changes must find this one.
    static func references(in json: JSON, of key: ObjectKey) -> [ObjectKey] {
        func named(_ resource: Resource, _ name: JSON?) -> [ObjectKey] {
            let namespace: String = resource.isNamespaced ? key.namespace : ""
            return name?.string.map { [ObjectKey(resource, namespace: namespace, name: $0)] } ?? []
        }
        switch key.resource {
        case .secrets: return AccountTokenController.account(of: json, key).map { [$0] } ?? []
        case .serviceAccounts:
            return (json["secrets"]?.array ?? []).flatMap { named(.secrets, $0["name"]) }
        case .flowSchemas:
            let level: JSON? = json["spec"]?["priorityLevelConfiguration"]?["name"]
            return named(.priorityLevelConfigurations, level)
        case .apiServices: return RemoteGroupVersion(apiService: json).map { [$0.service] } ?? []
        case .csiStorageCapacities:
            return [ObjectKey(.storageClasses, name: CSIStorageCapacity(json).className)]
        case .persistentVolumes, .persistentVolumeClaims:
            return AttributesClasses.names(in: json).map {
                ObjectKey(.volumeAttributesClasses, name: $0)
            }
        default: return []
        }
    }
}

extension PodRecord {
    /// Where the ``ObjectIndex`` lists the Pod, in addition to ``ObjectRecord/topics``.
    var topics: [ObjectIndex.Topic] {
        var topics: [ObjectIndex.Topic] = claims.map { .referring(.pods, to: $0) }
        if !hostPorts.isEmpty { topics.append(.withHostPorts) }
        if nodeName == nil, hasSpreadConstraints { topics.append(.spreading(in: key.namespace)) }
        return topics + JobController.topics(of: self)
    }

    /// The selectors of its affinity terms. Those that reach other namespaces are in the scope
    /// without a namespace.
    var selectors: [(selector: LabelSelector, scope: ObjectIndex.Scope)] {
        (isFinished ? [] : affinity?.all ?? []).compactMap { term in
            let isLocal: Bool = term.namespaces.isEmpty && term.namespaceSelector == nil
            return term.selector.map { ($0, .init(.pods, isLocal ? key.namespace : "")) }
        }
    }
}

extension LabelSelector {
    struct Label: Hashable, Sendable {
        let name: String
        let value: String
    }

    /// Whatever the selector matches has one label of each of these lists.
    var requiredLabels: [[Label]] {
        var lists: [[Label]] = (json["matchLabels"]?.object ?? JSONObject()).compactMap { member in
            member.value.string.map { [Label(name: member.name, value: $0)] }
        }
        for expression in json["matchExpressions"]?.array ?? []
        where expression["operator"]?.string == "In" {
            let name: String = expression["key"]?.string ?? ""
            lists.append(expression["values"].strings.map { Label(name: name, value: $0) })
        }
        return lists
    }
}
