import Base
import Objects

/// Nodes that have failed together, and are more than those that the leader still reaches. The
/// fault is then more likely the leader's own, so it evicts their Pods no sooner than Kubernetes.
struct MassFailure: Sendable {
    private(set) var nodes: Set<String> = []
    /// For each of them that is still away, when another returned or the doubt ended. Nodes
    /// reconnect one by one, so its outage counts from then.
    private(set) var confirmations: [String: Instant] = [:]

    /// Failures within this time count as one event.
    private static let window: Span = .seconds(30)

    /// Returns the nodes whose verdict is no longer in doubt, sorted.
    ///
    /// - Parameters:
    ///   - failed: since when each failed node is so.
    ///   - reached: how many live nodes show that the leader is not alone.
    mutating func review(failed: [String: Instant], reached: Int, at now: Instant) -> [String] {
        let latest: Instant = failed.values.max() ?? now
        let doubted: Set<String> = nodes.intersection(failed.keys)
        if doubted != nodes { for name in doubted { confirmations[name] = now } }
        nodes = doubted.union(failed.filter { latest - $1 <= Self.window }.keys)
        confirmations = confirmations.filter { failed[$0.key] != nil }
        guard nodes.count <= reached else { return [] }
        nodes = []
        for name in doubted { confirmations[name] = now }
        return doubted.sorted()
    }

    /// Kubernetes stops evictions in a small cluster at this share (`unhealthy-zone-threshold`).
    /// No quorum shows the only voter that its network works, so there two silent nodes are enough.
    func stopsEvictions(from node: String, nodeCount: Int, isOnlyVoter: Bool) -> Bool {
        guard nodes.contains(node) else { return false }
        return isOnlyVoter
            ? nodes.count > 1 : nodes.count > 2 && nodes.count * 100 >= nodeCount * 55
    }
}

extension ClusterState {
    /// See ``MassFailure/review(failed:reached:at:)``.
    mutating func reviewMassFailure() -> [String] {
        let failed: [String: Instant] =
            machines.filter { $1.status == .failed && nodes[$0] != nil }.mapValues(\.since)
        let reached: Int = machines.count { $1.status == .alive && $0 != failover.soleVoter?.name }
        return failover.massFailure.review(failed: failed, reached: reached, at: now)
    }

    /// For how long the verdict on a node causes only what can be undone.
    func evictionDelay(onNode name: String?, _ context: ControlContext) -> Span {
        name.map(failover.massFailure.nodes.contains) == true
            ? .seconds(Toleration.defaultSeconds) : context.configuration.replacedEvictionDelay
    }
}
