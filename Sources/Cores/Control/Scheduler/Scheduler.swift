import Base
import JSON
package import Objects

/// Chooses a Node for each Pod that has none, as `kube-scheduler` does: filters say where the Pod
/// could run, scores say where it fits best.
///
/// 1. A Pod is bound once: while its binding is under way it counts on its Node and does not wait.
/// 2. A Pod that fits nowhere is told why, per Node, in its condition `PodScheduled` and by an
///    Event; it is looked at again when the cluster changes, not by time.
package enum Scheduler: Controller {
    package static let name = "default-scheduler"

    /// Higher priority first, then the older Pod.
    struct Rank: Comparable, Sendable {
        let priority: Int64
        private let createdAt: WallTime
        let key: ObjectKey

        init(_ key: ObjectKey, _ pod: PodRecord?) {
            priority = pod?.priority ?? 0
            createdAt = pod?.createdAt ?? WallTime(seconds: 0)
            self.key = key
        }

        static func < (left: Rank, right: Rank) -> Bool {
            (right.priority, left.createdAt, left.key) < (left.priority, right.createdAt, right.key)
        }
    }

    static func arrange(_ keys: [ObjectKey], in state: ClusterState) -> [ObjectKey] {
        keys.map { Rank($0, state.pod($0)) }.sorted().map(\.key)
    }

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .pods:
            if change.new != nil, state.isWaiting(change.key), !renounces(change, in: state) {
                return isOnlyStatus(change, in: state) ? [] : [change.key]
            }
            return pendingPods(concernedByPod: change, in: state)
        case .nodes:
            let old = change.old.map { NodeRecord($0) }
            let new = change.new.map { NodeRecord($0) }
            return old != new ? state.parkedPods : []
        case .namespaces:
            // Terms of affinity may select them by their labels.
            guard let old = change.old, let new = change.new else { return [] }
            return old.labels != new.labels ? state.parkedPods : []
        case .persistentVolumeClaims, .persistentVolumes, .storageClasses, .csiDrivers,
            .csiStorageCapacities:
            return pendingPods(concernedByStorage: change, in: state)
        case .volumeAttachments:
            return change.new == nil ? pendingPods(concernedByStorage: change, in: state) : []
        case .csiNodes: return state.parkedPods
        case .events:
            return change.new == nil ? waitingPod(of: change.key, in: state) : []
        default:
            return []
        }
    }

    /// The Pod that an Event was about which is gone: if it waits still, it is told again why.
    private static func waitingPod(of event: ObjectKey, in state: ClusterState) -> [ObjectKey] {
        guard let end = event.name.lastByteIndex(of: ".") else { return [] }
        let pod = ObjectKey(
            .pods, namespace: event.namespace, name: String(event.name[..<end]))
        return state.isWaiting(pod) ? [pod] : []
    }

    /// A Pod for which no room is made any more where it was.
    private static func renounces(_ change: ObjectChange, in state: ClusterState) -> Bool {
        guard let node = change.oldPod?.nominatedNode else { return false }
        return state.pod(change.key)?.nominatedNode != node
    }

    /// A Pod that waits on as before. Its status is what this scheduler writes itself.
    private static func isOnlyStatus(_ change: ObjectChange, in state: ClusterState) -> Bool {
        guard let old = change.old, let new = change.new, old !== new, old.uid == new.uid
        else { return false }
        return old.labels == new.labels
            && change.oldPod?.generation == state.pod(change.key)?.generation
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard state.isWaiting(key), let pod = state.podWithDocument(key) else { return .nothing }
        guard pod.parse().schedulerName == name else {
            return .refused("another scheduler places it: \(pod.parse().schedulerName)")
        }
        guard pod.parse().spec["schedulingGates"]?.array?.isEmpty ?? true else {
            return .refused("its scheduling gates are not all open")
        }
        let volumes = VolumeRules(of: pod, in: state)
        switch decide(pod, volumes, in: state) {
        case .node(let node):
            guard volumes.open.isEmpty else {
                return volumes.choose(node, for: pod, at: context.wall)
            }
            var result = Reconciliation()
            // Marked before it is bound, it is fenced from its start, and can leave a node that
            // dies before it could confirm anything.
            if pod.mobility == nil, !pod.claims.isEmpty, !pod.parse().isOfStatefulSet,
                case let failover = FailoverClass(of: pod, in: state),
                failover.policy == .fence, !failover.exclusiveVolumes.isEmpty
            {
                result.propose(
                    Mobility.movable.write(on: pod.parse(), at: context.wall.rfc3339),
                    why: "it has an exclusive volume")
                result.requeue(after: .zero)
                return result
            }
            result.propose(
                .bind(key, uid: pod.uid, node: node), why: "best score of the feasible Nodes",
                event: event(
                    about: pod, "Scheduled", action: "Binding",
                    "Successfully assigned \(key.namespace)/\(key.name) to \(node)"))
            return result
        case .unschedulable(let explain):
            // Preemption cannot be undone, and the node of the original may yet return.
            if let wait = reprieve(before: pod, in: state, context), wait > .zero {
                let room = Room.refused("not eligible while the replaced pod's node may return.")
                var result = refuse(pod, explain, room, in: state, context)
                result.requeue(after: wait)
                return result
            }
            return refuse(
                pod, explain, room(for: pod, volumes, explain, in: state), in: state, context)
        }
    }

    private static func reprieve(
        before pod: PodRecord, in state: ClusterState, _ context: ControlContext
    ) -> Span? {
        guard let name = pod.replaces,
            let original = state.pod(ObjectKey(.pods, namespace: pod.key.namespace, name: name)),
            state.isActive(original)
        else { return nil }
        // Nil while the node is back and has not posted its status.
        return state.reprieve(of: original, context) ?? .seconds(1)
    }

    enum Decision {
        case node(String)
        case unschedulable(Explain)
    }

    static func decide(
        _ pod: PodRecord, _ volumes: VolumeRules, in state: ClusterState
    ) -> Decision {
        let table: NodeTable = state.nodeTable
        var explain = Explain(nodeCount: table.nodes.count)
        let names = NodeAffinity.names(in: pod.parse())
        let conflict = names?.isEmpty ?? false ? "pod affinity terms conflict" : nil
        let length =
            AffinityTerms.areTooLong(in: pod.parse()) ? "pod affinity terms are too long" : nil
        if let refusal = conflict ?? length ?? volumes.refusal {
            explain.whole = refusal
            return .unschedulable(explain)
        }
        let topology = TopologyRules(of: pod, in: state)
        let named: [Int] =
            names?.compactMap { table.positions[$0] }.sorted() ?? Array(table.nodes.indices)
        let feasible: [Int] = feasible(named, for: pod, volumes, topology, in: state)
        var nominated: String? = pod.nominatedNode
        if let rejected = nominated, volumes.open.contains(where: Reselection.isRequested) {
            nominated = Reselection.node(after: rejected, among: feasible.map { table.nodes[$0] })
        }
        for chosen in [volumes.chosenNode, nominated].compactMap({ $0 })
        where table.positions[chosen].map(feasible.contains) ?? false {
            return .node(chosen)
        }
        let preferred: [Int] = preferred(among: feasible, for: pod, topology, in: state)
        if let best = best(of: preferred, for: pod, topology, in: state) {
            return .node(table.nodes[best].name)
        }
        for node in named.map({ table.nodes[$0] }) {
            explain.add(refusals(of: node, for: pod, volumes, topology, in: state), of: node.name)
        }
        explain.add(
            "node(s) didn't satisfy plugin(s) [NodeAffinity]",
            nodes: table.nodes.count - named.count)
        return .unschedulable(explain)
    }

    private static func refuse(
        _ pod: PodRecord, _ explain: Explain, _ room: Room, in state: ClusterState,
        _ context: ControlContext
    ) -> Reconciliation {
        let message: String
        var nominated: String?
        switch room {
        case .made(let preemption):
            message = explain.headline
            nominated = preemption.node
        case .awaited:
            message = explain.message(
                "not eligible due to a terminating pod on the nominated node.")
            nominated = pod.nominatedNode
        case .refused(let reason):
            message = explain.message(reason)
        }
        var result = Reconciliation.refused(message)
        result.lacksRoom = !explain.candidates.isEmpty
        var news: JSON = [:]
        if let condition = condition(of: pod, message, context) { news["conditions"] = [condition] }
        // Others need not leave free what nobody will make room for.
        if nominated != pod.nominatedNode {
            news["nominatedNodeName"] = nominated.map { .string($0) } ?? .null
        }
        if news != [:] {
            result.propose(.patchStatus(pod.key, uid: pod.uid, news), why: "the Pod fits nowhere")
        }
        result.events = [
            event(
                about: pod, isWarning: true, "FailedScheduling", action: "Scheduling", message)
        ]
        if let stranded = state.strandedVolumeEvent(for: pod, component: name) {
            result.events.append(stranded)
        }
        // Making room for the Pod is more than a report.
        result.isReport = nominated == pod.nominatedNode
        if case .made(let preemption) = room {
            if !preemption.victims.isEmpty { result.isReport = false }
            preempt(preemption, for: pod, in: state, context, &result)
        }
        return result
    }

    /// The condition that tells why the Pod waits; nil when it does already.
    private static func condition(
        of pod: PodRecord, _ message: String, _ context: ControlContext
    ) -> JSON? {
        let old = pod.parse().condition("PodScheduled")
        guard old?.status != "False" || old?.message != message
            || old?.json["observedGeneration"]?.integer ?? 0 != pod.generation
        else { return nil }
        var condition = Condition(
            type: "PodScheduled", status: "False", reason: "Unschedulable", message: message
        ).json
        condition["observedGeneration"] = .integer(pod.generation)
        condition["lastTransitionTime"] =
            old?.status == "False"
            ? old?.json["lastTransitionTime"] : .string(context.wall.rfc3339)
        return condition
    }

    static func event(
        about pod: PodRecord, isWarning: Bool = false, _ reason: String, action: String,
        _ message: String
    ) -> EventDraft {
        var event = EventDraft(
            about: pod.key, uid: pod.uid, isWarning: isWarning, reason: reason, message: message,
            component: name)
        event.action = action
        return event
    }
}

/// Why a Pod fits nowhere, in the words of `framework.FitError`.
struct Explain {
    /// One reason of one Node.
    struct Refusal {
        let reason: String
        /// Whether other Pods' end could change it (`UnschedulableAndUnresolvable` when not).
        let isResolvable: Bool

        init(_ reason: String, isResolvable: Bool) {
            self.reason = reason
            self.isResolvable = isResolvable
        }
    }

    let nodeCount: Int
    /// A reason that holds for every Node.
    var whole: String?
    private var counts: [String: Int] = [:]
    /// Nodes that the end of other Pods could open.
    private(set) var candidates: [String] = []

    init(nodeCount: Int) { self.nodeCount = nodeCount }

    /// The refusals of one Node.
    mutating func add(_ refusals: [Refusal], of node: String) {
        for refusal in refusals { counts[refusal.reason, default: 0] += 1 }
        if refusals.allSatisfy(\.isResolvable) { candidates.append(node) }
    }

    /// What so many Nodes say that nothing could open.
    mutating func add(_ reason: String, nodes: Int) { counts[reason, default: 0] += nodes }

    /// What every Node said, without a word about preemption.
    var headline: String {
        guard nodeCount > 0 else { return "no nodes available to schedule pods" }
        let reasons = whole ?? Self.list(counts.map { ($0.value, $0.key) })
        return "0/\(nodeCount) nodes are available: \(reasons)."
    }

    /// The same, and what came of preemption. `DynamicResources` has its say before: what it looks
    /// for is not there when a reason for every Node has ended the search early.
    func message(_ preemption: String) -> String {
        guard nodeCount > 0 else { return headline }
        guard whole == nil else { return "\(headline) not found" }
        return "\(headline) no new claims to deallocate, preemption: \(preemption)"
    }

    private static func list(_ entries: [(Int, String)]) -> String {
        entries.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }.sorted().joined(separator: ", ")
    }
}
