import Base
import JSON
package import Objects

/// Empties a namespace that is being deleted and then lets it go, by taking `kubernetes` off its
/// `spec.finalizers`. Its Pods go first: what they mount and who they are stays as long as they
/// run (KEP-5080).
package enum NamespaceController: Controller {
    private static let finalizer = "kubernetes"
    /// As in Kubernetes. `kubectl delete -f` goes on to delete the objects of a manifest after
    /// their Namespace, and fails if they are gone.
    private static let delay: Span = .seconds(5)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        if change.key.resource == .namespaces { return [change.key] }
        if change.key.resource == .apiServices {
            // Whoever waits for a server need not wait for one that is gone.
            guard change.new == nil else { return [] }
            return Array(state.index[.beingDeleted(.init(.namespaces))])
        }
        guard !change.key.namespace.isEmpty,
            change.new == nil || change.old == nil
                || change.old?.finalizers != change.new?.finalizers
        else { return [] }
        let key = ObjectKey(.namespaces, name: change.key.namespace)
        return state.record(key)?.isBeingDeleted ?? false ? [key] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let namespace = state.record(key), namespace.isBeingDeleted else { return .nothing }
        var result = Reconciliation()
        let age: Span = context.wall - (namespace.parseMetadata().deletionTimestamp ?? context.wall)
        // A timestamp from a clock that is far ahead is not waited for.
        guard age >= delay || age < .zero - delay else {
            result.requeue(after: delay - age)
            return result
        }
        let content: NamespaceContent = NamespaceContent(of: key.name, in: state)
        let pods: SortedSet<ObjectKey> = state.keys(.pods, inNamespace: key.name)
        let finalizers = namespace.parseSpec()["finalizers"].strings
        var others = ForeignContent()
        if pods.isEmpty, finalizers.contains(finalizer) {
            others = emptyOthers(key.name, in: state, context, &result)
        }
        var status = namespace.parseStatus()
        status["phase"] = "Terminating"
        status["conditions"] = NamespaceConditions(
            namespace, content, others, context, &result
        ).json
        result.proposeStatus(status, of: namespace, why: "it is being deleted")
        guard result.proposals.isEmpty else { return result }
        for type in content.types where type.left > 0 && (pods.isEmpty || type.resource == .pods) {
            result.delete(type.keys, why: "its namespace is being deleted", in: state, context)
        }
        if content.isEmpty, others.isGone, finalizers.contains(finalizer) {
            var document = namespace.parse()
            document[path: ["spec", "finalizers"]] = .array(
                finalizers.filter { $0 != finalizer }.map { .string($0) })
            result.propose(
                .update(.namespaces, document, subresource: "finalize"), why: "it is empty")
        } else if !content.isEmpty, result.proposals.isEmpty {
            result.explanation = "\(content.count) objects in it are still being deleted"
        }
        return result
    }
}

/// What remains in a namespace, found without a visit to each object.
private struct NamespaceContent {
    /// `left` counts those that are not being deleted.
    let types: [(resource: Resource, keys: SortedSet<ObjectKey>, left: Int)]
    let finalizers: [String]

    init(of namespace: String, in state: ClusterState) {
        types = state.resources.compactMap { resource in
            let keys: SortedSet<ObjectKey> = state.keys(resource, inNamespace: namespace)
            guard !keys.isEmpty else { return nil }
            let leaving: Int = state.index[.beingDeleted(.init(resource, namespace))].count
            return (resource, keys, keys.count - leaving)
        }
        finalizers = state.records(state.index[.finalized(in: namespace)]).flatMap(\.finalizers)
    }

    var isEmpty: Bool { types.isEmpty }
    var count: Int { types.reduce(0) { $0 + $1.keys.count } }
}

/// What the status of a namespace tells of its deletion (`status_condition_utils.go`).
private struct NamespaceConditions {
    /// So long after the deletion the numbers in messages are kept up to date. In a deletion that
    /// takes no longer nobody reads them.
    private static let patience = Span.seconds(10)

    private var list: ConditionList
    private let isSlow: Bool

    var json: JSON { list.json }

    init(
        _ namespace: ObjectRecord, _ content: NamespaceContent, _ others: ForeignContent,
        _ context: ControlContext, _ result: inout Reconciliation
    ) {
        list = ConditionList(namespace.parseStatus()["conditions"], now: context.wall)
        let age = context.wall - (namespace.parseMetadata().deletionTimestamp ?? context.wall)
        isSlow = age >= Self.patience
        if !isSlow, !content.isEmpty { result.requeue(after: Self.patience - age) }
        set("NamespaceDeletionDiscoveryFailure", "ResourcesDiscovered",
            "All resources successfully discovered")
        set("NamespaceDeletionGroupVersionParsingFailure", "ParsedGroupVersions",
            "All legacy kube types successfully parsed")
        noteRefusals(content, others, context)
        note(
            "NamespaceContentRemaining", "SomeResourcesRemain", "Some resources are remaining: ",
            content.types.map { ("\($0.resource.plural).\($0.resource.group) has", $0.keys.count) },
            orElse: ("ContentRemoved", "All content successfully removed"))
        note(
            "NamespaceFinalizersRemaining", "SomeFinalizersRemain",
            "Some content in the namespace has finalizers remaining: ",
            Dictionary(grouping: content.finalizers) { $0 }.map { ("\($0) in", $1.count) },
            orElse: ("ContentHasNoFinalizers", "All content-preserving finalizers finished"))
    }

    private mutating func set(
        _ type: String, _ reason: String, _ message: String, isFailure: Bool = false
    ) {
        list.set(
            type, isFailure ? "True" : "False", reason: reason, message: message,
            renewing: isSlow && list[type]?.message != message)
    }

    /// A refusal is told until everything is being deleted: in between others may succeed.
    private mutating func noteRefusals(
        _ content: NamespaceContent, _ others: ForeignContent, _ context: ControlContext
    ) {
        let type = "NamespaceDeletionContentFailure"
        let left = content.types.reduce(0) { $0 + $1.left }
        let isRefused = left > 0 && context.refusals > 0 && list[type] != nil
        if let refusal = isRefused ? context.refusal : others.refusal {
            set(type, "ContentDeletionFailed",
                "Failed to delete all resource types, 1 remaining: \(refusal)", isFailure: true)
        } else if left == 0 || list[type] == nil {
            set(type, "ContentDeleted",
                "All content successfully deleted, may be waiting on finalization")
        }
    }

    private mutating func note(
        _ type: String, _ reason: String, _ message: String, _ counts: [(String, Int)],
        orElse success: (reason: String, message: String)
    ) {
        guard !counts.isEmpty else { return set(type, success.reason, success.message) }
        let parts: [String] = counts.map { "\($0) \($1) resource instances" }.sorted()
        set(type, reason, message + parts.joined(separator: ", "), isFailure: true)
    }
}
