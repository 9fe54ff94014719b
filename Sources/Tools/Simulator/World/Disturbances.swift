/// How often nodes have taken a peer, or the cluster, for lost.
package struct Disturbances: Equatable, Sendable {
    /// Suspicions and verdicts of gossip, as each node hears of them.
    package var suspicions: Int = 0
    package var preVoteRequests: Int = 0
    package var fencedPods: Int = 0
}
