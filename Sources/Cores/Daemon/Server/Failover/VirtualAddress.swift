import Base

/// Whether this node holds `api.virtualAddress`.
///
/// A holder gossips the Raft term in which it took the address, and keeps it whoever leads, for as
/// long as it can serve. The leader takes it when no live node holds it. Of two holders, as after a
/// partition, the one with the later term stays.
struct VirtualAddress: Sendable {
    /// What the decision depends on.
    struct View {
        /// This node's term if it leads.
        var leadingTerm: UInt64?
        /// The terms of the other holders that are alive.
        var rivals: [UInt64]
        /// The node is stopping, or the leader is of a version that always takes the address.
        var mustYield: Bool
        /// Until when the node's lease with the cluster lasts.
        var leaseEnd: Instant
    }

    /// The term in which this node took the address; nil when it does not hold it.
    private(set) var term: UInt64?
    /// When to review, although nothing happens.
    private(set) var deadline: Instant?
    /// The terms that other nodes gossip, whether they are alive or not.
    var otherHolders: [MachineName: UInt64] = [:]
    private var wasContested: Bool = false

    /// Whether to hold the address from now on; nil when the network need not be told anything.
    mutating func review(_ view: View, at now: Instant) -> Bool? {
        let before = term
        let canServe = !view.mustYield && (view.leadingTerm != nil || now < view.leaseEnd)
        if !canServe || view.rivals.contains(where: { $0 > term ?? .max }) { term = nil }
        if term == nil, canServe, view.rivals.isEmpty { term = view.leadingTerm }
        deadline = term != nil && view.leadingTerm == nil ? view.leaseEnd : nil
        // Neighbours may have learned the other holder's hardware address in the meantime.
        let isContestOver = wasContested && view.rivals.isEmpty && term != nil
        wasContested = !view.rivals.isEmpty
        return term != before || isContestOver ? term != nil : nil
    }
}
