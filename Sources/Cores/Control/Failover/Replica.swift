import Base
import JSON
import Objects

/// One replica of a ReplicaSet or ReplicationController. It is a single Pod, except during a
/// failover: then it is the original and the Pods that were created in its place, which name their
/// predecessor in the annotation `podmesh.io/replaces`.
///
///     node fails ──► replacement created ──► Ready, and 30 s have passed ──► original evicted
///                            └──► node returns, original Ready ──► replacement deleted
struct Replica {
    /// The original first; never empty.
    private(set) var pods: [PodRecord]

    /// How often it is checked whether a Pod that is pinned to a failed Node can move after all.
    private static let recheckPeriod: Span = .seconds(5)

    static func group(_ active: [PodRecord]) -> [Replica] {
        guard active.contains(where: { $0.replaces != nil }) else {
            return active.map { Replica(pods: [$0]) }
        }
        let names = Set(active.map(\.key.name))
        func isOriginal(_ pod: PodRecord) -> Bool { !(pod.replaces.map(names.contains) ?? false) }
        var successors = Dictionary(grouping: active.filter { !isOriginal($0) }, by: \.replaces)
        let replicas = active.filter(isOriginal).map { original in
            var replica = Replica(pods: [original])
            var next = 0
            while next < replica.pods.count {
                replica.pods += successors.removeValue(forKey: replica.pods[next].key.name) ?? []
                next += 1
            }
            return replica
        }
        // Annotations that were edited into a cycle mean nothing.
        let rest = successors.values.joined().sorted { $0.key < $1.key }
        return replicas + rest.map { Replica(pods: [$0]) }
    }

    /// The Pod that stands for the replica in the set's status and when the set is scaled down.
    func representative(in state: ClusterState) -> PodRecord {
        guard pods.count > 1 else { return pods[0] }
        return pods.first { $0.isReady && !state.isDisplaced($0) } ?? pods[pods.count - 1]
    }

    /// The Pod that needs a replacement now, if any.
    func unreplaced(in state: ClusterState, _ result: inout Reconciliation) -> PodRecord? {
        guard let last = pods.last, pods.allSatisfy(state.isDisplaced) else { return nil }
        guard Pinning(of: last, in: state).obstacle != nil else { return last }
        result.requeue(after: Self.recheckPeriod)
        return nil
    }

    /// Ends a failover: evicts originals whose time has come, and returns the surplus Pods.
    func settle(
        in state: ClusterState, _ context: ControlContext, _ result: inout Reconciliation
    ) -> [PodRecord] {
        guard pods.count > 1, let first = pods.firstIndex(where: { !state.isDisplaced($0) }) else {
            return []
        }
        let ready = pods.first { $0.isReady && !state.isDisplaced($0) }
        if ready == nil, state.node(of: pods[first]) != nil {
            for pod in pods[..<first] { announceHandover(of: pod, in: state, context, &result) }
        }
        for pod in pods[..<first] where ready != nil {
            // A shutdown is no false alarm.
            let isCertain: Bool = state.isOnNodeShuttingDown(pod)
            guard let wait = isCertain ? Span.zero : state.reprieve(of: pod, context) else {
                continue
            }
            guard wait <= .zero else {
                result.requeue(after: wait)
                continue
            }
            let isLost = pod.nodeName.map(state.isMachineLost) ?? false
            Eviction(pod: pod, kind: isLost ? .forced : .graceful, wait: wait)
                .propose(in: state, context, &result)
        }
        let (oldest, later) = (pods[first], Array(pods[(first + 1)...]))
        if let new = later.first, new.failover.origin?.target != nil {
            return Respread.settle(oldest, new, in: state, context, &result) + later.dropFirst()
        }
        guard !later.isEmpty, !oldest.isReady else { return later }
        let wait = state.recoveryTime(of: oldest, context)
        guard wait > .zero else { return pods[first...].filter { $0 !== ready ?? oldest } }
        result.requeue(after: wait)
        return later.filter { state.node(of: $0) == nil }
    }

    /// Tells a node that shuts down that it is worth keeping the Pod running.
    private func announceHandover(
        of pod: PodRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) {
        guard pod.isReady, state.isOnNodeShuttingDown(pod), !pod.parse().isHandingOver
        else { return }
        var condition: Condition = Condition(
            type: "DisruptionTarget", status: "True", reason: Pod.handoverReason,
            message: "The node is shutting down; the Pod runs until its replacement is Ready")
        condition.json["lastTransitionTime"] = .string(context.wall.rfc3339)
        result.propose(
            .patchStatus(pod.key, uid: pod.uid, ["conditions": [condition.json]]),
            why: "its replacement is starting")
    }
}
