import Objects

/// The indexes of ``ClusterState`` that only failover needs.
struct FailoverIndex: Sendable {
    /// The Pods with a ``Mobility``.
    private(set) var classified: Set<ObjectKey> = []
    /// The Pods that the Eviction API is deleting and that are still Ready.
    private(set) var evicted: Set<ObjectKey> = []
    /// The ``WarmImageList``s by node, and then by the UID of the workload.
    private(set) var warmImages: [String: [String: [WarmImage]]] = [:]
    /// By their controller's UID, the Pods that this leader has deleted to move them and that have
    /// no successor yet. After a change of leader, successors are created like any other Pod.
    private(set) var origins: [String: [PodOrigin]] = [:]
    var soleVoter: SoleVoter?
    var massFailure: MassFailure = MassFailure()

    private static let originsMax: Int = 1_024

    mutating func expectSuccessor(_ origin: PodOrigin, from owner: String) {
        let others: [PodOrigin] = (origins[owner] ?? []).filter { $0.pod != origin.pod }
        origins[owner] = others.suffix(Self.originsMax - 1) + [origin]
    }

    /// - Parameter pod: the object after the change, if it is a Pod.
    mutating func follow(_ change: ObjectChange, _ pod: PodRecord?) {
        if pod?.mobility != nil {
            classified.insert(change.key)
        } else if change.oldPod?.mobility != nil {
            classified.remove(change.key)
        }
        if let pod, pod.isReady, pod.disruptedSince != nil, pod.parse().isEvictedByAPI {
            evicted.insert(change.key)
        } else if change.oldPod?.disruptedSince != nil {
            evicted.remove(change.key)
        }
        if let node = WarmImageList.node(of: change.key) {
            warmImages[node] = change.new.map { WarmImageList($0.parse()).images }
        }
        guard !origins.isEmpty, change.old?.uid != change.new?.uid else { return }
        if let old = change.old { origins[old.uid] = nil }
        guard let owner = pod?.controllerUID, let origin = pod?.failover.origin else { return }
        origins[owner]?.removeAll { $0.pod == origin.pod }
        if origins[owner]?.isEmpty == true { origins[owner] = nil }
    }
}

extension Reconciliation {
    /// Deletes a Pod so that its controller creates a successor with this origin.
    mutating func move(
        _ pod: PodRecord, as origin: PodOrigin?, gracePeriodSeconds: Int64? = nil, why: String,
        event: EventDraft? = nil
    ) {
        propose(
            .delete(pod.key, uid: pod.uid, gracePeriodSeconds: gracePeriodSeconds), why: why,
            event: event)
        proposals[proposals.count - 1].successor = origin
    }
}
