import Base
import Objects

/// The Pods that hold Leases, by ``Lease/currentRenewal``.
///
/// Invariant: a Pod is remembered after its removal only for as long as it holds a Lease.
struct LeaseHolders: Sendable {
    private(set) var renewals: [ObjectKey: LeaseRenewal] = [:]
    /// By the Pod's UID.
    private var leases: [String: Set<ObjectKey>] = [:]
    /// By UID. A Pod often leaves the API in the same step in which it is known to have stopped.
    private(set) var removed: [String: (pod: PodRecord, at: Instant)] = [:]

    func leases(heldBy uid: String) -> [ObjectKey] { leases[uid]?.sorted() ?? [] }

    mutating func follow(_ change: ObjectChange, at now: Instant) {
        if let pod = change.oldPod, pod.uid != change.new?.uid, leases[pod.uid] != nil {
            removed[pod.uid] = (pod, now)
        }
        guard change.key.resource == .leases else { return }
        let old: LeaseRenewal? = renewals[change.key]
        let new: LeaseRenewal? = change.new.flatMap { Lease($0.parse()).currentRenewal }
        renewals[change.key] = new
        guard old?.podUID != new?.podUID else { return }
        if let new { leases[new.podUID, default: []].insert(change.key) }
        guard let uid = old?.podUID else { return }
        leases[uid]?.remove(change.key)
        if leases[uid]?.isEmpty == true { (leases[uid], removed[uid]) = (nil, nil) }
    }
}

extension ClusterState {
    /// The Pod that holds a Lease, also if it has left the API.
    func holder(ofLease key: ObjectKey) -> PodRecord? {
        guard let renewal = leaseHolders.renewals[key] else { return nil }
        if let pod = pod(renewal.pod), pod.uid == renewal.podUID { return pod }
        return leaseHolders.removed[renewal.podUID]?.pod
    }

    func leases(heldOnNode name: String) -> [ObjectKey] {
        leaseHolders.renewals.keys.filter { holder(ofLease: $0)?.nodeName == name }.sorted()
    }
}
