import Base
import JSON
import Objects

/// Spreads the replicas of a set again that an outage has crowded together.
///
///     outage is settled ─► new Pod on the sparse node ──► available ──► crowded Pod deleted
///                                 └──► cannot start: it is deleted, and the other stays for good
///
/// Invariants:
/// 1. Only a Pod that a failover has created is moved, and it is tried once. So moves end.
/// 2. A set moves one replica at a time, and only while all are Ready.
enum Respread {
    /// How long the node to move to must have been Ready, and the one that failed Ready or away.
    private static let stableTime: Span = .minutes(2)
    /// Shorter than that, so that a node's return need not wake every set.
    private static let recheckPeriod: Span = .seconds(30)
    private static let startTimeout: Span = .minutes(10)

    /// The origin of the Pod to create next, if any.
    ///
    /// - Parameter pods: all that the set has, and no more than it wants.
    static func next(
        of set: ObjectRecord, _ pods: [PodRecord], in state: ClusterState,
        _ context: ControlContext, _ result: inout Reconciliation
    ) -> PodOrigin? {
        let counts: [String: Int] = state.replicaCounts[set.uid] ?? [:]
        func crowd(_ pod: PodRecord) -> Int { counts[pod.nodeName ?? ""] ?? 0 }
        func isStable(_ name: String) -> Bool {
            guard let uptime = state.uptime(ofNode: name, context) else { return false }
            if uptime < stableTime { result.requeue(after: stableTime - uptime) }
            return uptime >= stableTime
        }
        func isSettled(_ pod: PodRecord) -> Bool {
            let lost: String = pod.failover.origin?.node ?? ""
            return state.uptime(ofNode: lost, context) == nil
                ? context.wall - pod.createdAt >= stableTime : isStable(lost)
        }
        let moved: [PodRecord] = pods.filter {
            $0.failover.origin.map { $0.target == nil } == true && crowd($0) > 1
        }
        guard !moved.isEmpty, pods.allSatisfy(\.isReady) else { return nil }
        var tried: Set<String> = []
        for pod in moved.sorted(by: { crowd($0) > crowd($1) }) {
            let sparse: [NodeRecord] = state.sortedNodes.filter {
                counts[$0.name] ?? 0 < crowd(pod) - 1
            }
            guard !sparse.isEmpty else { break }
            result.requeue(after: recheckPeriod)
            guard let home = pod.nodeName.flatMap(state.node(named:)),
                isSettled(pod), tried.insert(home.name).inserted,
                FailoverClass(of: pod, in: state).policy == .replace, mayDisrupt(pod, in: state),
                ClusterSettings(state.record(ClusterSettings.key)?.parse() ?? [:]).isRespreadEnabled
            else { continue }
            let pinning: Pinning = Pinning(of: pod, in: state)
            let open: [NodeRecord] = sparse.filter { isStable($0.name) && pinning.fits(on: $0) }
            // The Pod's own preferences may keep it where it is.
            guard let best = pinning.best(of: open + [home]), best.name != home.name else {
                continue
            }
            var origin: PodOrigin = state.origin(after: pod)
            (origin.node, origin.target) = (best.name, best.name)
            return origin
        }
        return nil
    }

    /// Ends a move; returns the Pod to delete now, if any.
    static func settle(
        _ old: PodRecord, _ new: PodRecord, in state: ClusterState, _ context: ControlContext,
        _ result: inout Reconciliation
    ) -> [PodRecord] {
        let target: String = new.failover.origin?.target ?? ""
        guard old.failover.origin != nil, state.uptime(ofNode: target, context) != nil
        else { return [new] }
        let isAstray: Bool = state.node(of: new).map { $0 != target } ?? false
        let minReady: Int64 = state.owner(of: new)?.parseSpec()["minReadySeconds"]?.integer ?? 0
        if !isAstray, new.isAvailable(minReadySeconds: minReady, at: context.wall),
            mayDisrupt(old, in: state)
        {
            result.events.append(
                event(old, "Respread", "Replaced by \(new.key.name) on \(target)", false))
            return [old]
        }
        result.requeue(after: .seconds(1))
        guard isAstray || context.wall - new.createdAt > startTimeout + .seconds(minReady)
        else { return [] }
        result.propose(
            .patchMetadata(old.key, uid: old.uid, ["annotations": [PodOrigin.annotation: .null]]),
            why: "it cannot be moved",
            event: event(
                old, "RespreadFailed",
                "The Pod stays: \(new.key.name) could not take its place on \(target)", true))
        return []
    }

    private static func mayDisrupt(_ pod: PodRecord, in state: ClusterState) -> Bool {
        state.budgets(selecting: pod).allSatisfy {
            $0.parseStatus()["disruptionsAllowed"]?.integer ?? 0 > 0
        }
    }

    private static func event(
        _ pod: PodRecord, _ reason: String, _ message: String, _ isWarning: Bool
    ) -> EventDraft {
        EventDraft(
            about: pod.key, uid: pod.uid, isWarning: isWarning, reason: reason, message: message,
            component: "replicaset-controller")
    }
}
