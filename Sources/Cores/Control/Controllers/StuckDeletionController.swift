import Base
import JSON
package import Objects

/// Gives an object that stays Terminating an Event that names what holds it.
package enum StuckDeletionController: Controller {
    /// Counted from the deletion, or from the end of a grace period.
    private static let patience: Span = .seconds(10)
    /// Events expire after an hour.
    private static let pauseMax: Span = .minutes(30)
    private static let namesMax: Int = 3

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        change.new?.isBeingDeleted == true || change.old?.isBeingDeleted == true ? [change.key] : []
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        // A namespace that is being deleted takes no Events, so its own names its content.
        guard let record = state.record(key), record.isBeingDeleted, key.resource != .events,
            state.record(ObjectKey(.namespaces, name: key.namespace))?.isBeingDeleted != true,
            let deletion = record.parseMetadata().deletionTimestamp
        else { return .nothing }
        let age: Span = context.wall - deletion
        var result: Reconciliation = Reconciliation()
        result.requeue(after: age < patience ? patience - age : min(age, pauseMax))
        guard age >= patience else { return result }
        let holders: [String] =
            key.resource == .namespaces
            ? content(of: record, in: state) + Self.holders(of: record, in: state)
            : Self.holders(of: record, in: state)
        guard !holders.isEmpty else { return result }
        result.isReport = true
        result.events.append(
            EventDraft(
                about: record.clientKey, uid: record.uid, isWarning: true,
                reason: "DeletionWaiting",
                message: EventDraft.brief(
                    "The deletion waits for \(holders.joined(separator: "; and for "))."),
                component: "podmesh"))
        return result
    }

    /// Each continues the words "waits for".
    private static func holders(of record: ObjectRecord, in state: ClusterState) -> [String] {
        let finalizers: [String] = record.finalizers.map { holder($0, of: record, in: state) }
        guard let pod = state.pod(record.key), let node = pod.nodeName,
            pod.parse().metadata.deletionGracePeriodSeconds != 0
        else { return finalizers }
        let kubelet: String =
            state.isMachineAlive(node)
            ? "node \(node) to stop its containers and unmount its volumes"
            : "node \(node), which is unreachable; start it, or remove it from the cluster"
        return [kubelet] + finalizers
    }

    private static func holder(
        _ finalizer: String, of record: ObjectRecord, in state: ClusterState
    ) -> String {
        let key: ObjectKey = record.key
        var others: [ObjectKey] = []
        switch finalizer {
        case "kubernetes.io/pvc-protection":
            others = state.pods(using: key).filter { $0.nodeName != nil }.map(\.key)
        case "kubernetes.io/pv-protection": others = VolumeRecord(record).claim.map { [$0] } ?? []
        case "kubernetes.io/vac-protection":
            others = [Resource.persistentVolumeClaims, .persistentVolumes]
                .flatMap { state.keys($0, referringTo: key) }
        case "foregroundDeletion", "orphan":
            others = Array(state.dependents(ofUID: record.uid).prefix(namesMax + 1))
        case "customresourcecleanup.apiextensions.k8s.io":
            others = state.definition(key)?.resource.map { state.keys($0.stored) } ?? []
        default: break
        }
        guard !others.isEmpty else {
            return "the finalizer \(finalizer); check the controller that is to remove it"
        }
        let names: [String] = others.prefix(namesMax).map(title)
        let rest: String = others.count > namesMax ? " and others" : ""
        return "the end of \(names.joined(separator: ", "))\(rest) (finalizer \(finalizer))"
    }

    /// Pods are deleted first, so nothing else holds a namespace that has some.
    private static func content(of namespace: ObjectRecord, in state: ClusterState) -> [String] {
        let name: String = namespace.key.name
        let types: [Resource] =
            state.keys(.pods, inNamespace: name).isEmpty ? state.resources : [.pods]
        let keys: [ObjectKey] = types.flatMap {
            state.index[.beingDeleted(.init($0, name))].prefix(namesMax)
        }
        let objects: [String] = state.records(keys.prefix(namesMax)).map { record in
            let holders: [String] = holders(of: record, in: state)
            return "\(title(record.key)), which waits for \(holders.joined(separator: ", and "))"
        }
        let failures: [String] = (namespace.parseStatus()["conditions"]?.array ?? [])
            .map(Condition.init)
            .filter { $0.type == "NamespaceDeletionContentFailure" && $0.isTrue }
            .map { "content that cannot be deleted (\($0.message))" }
        let foreign: [String] = namespace.parseSpec()["finalizers"].strings
            .filter { $0 != "kubernetes" }.map { holder($0, of: namespace, in: state) }
        return objects + failures + foreign
    }

    private static func title(_ key: ObjectKey) -> String {
        "\(key.resource.kind) \(key.namespace.isEmpty ? "" : "\(key.namespace)/")\(key.name)"
    }
}
