import APIResources
import Base
import JSON
import Objects
import Store

/// Records which Pod holds a Lease, so that the leader can release it once that Pod has stopped.
extension Evaluation {
    /// A longer identity is not copied into the annotation.
    private static let holderBytesMax: Int = 1_024

    /// The last step of a write, so that no client, webhook or policy chooses the annotation.
    func recordLeaseRenewal(_ document: inout JSON, replacing old: JSON?, _ target: ResourceTarget)
    {
        guard target.resource == .leases else { return }
        var lease: Lease = Lease(document)
        lease.recordedRenewal = renewal(of: lease, replacing: Lease(old ?? [:]))
        document = lease.json
    }

    private func renewal(of lease: Lease, replacing old: Lease) -> LeaseRenewal? {
        // A Lease without a duration is meant to outlast its holder, and a Node's is no Pod's.
        guard (1...Self.holderBytesMax).contains(lease.holder.utf8.count),
            let time = lease.renewTime, lease.durationSeconds != nil,
            lease.namespace != MachineContacts.namespace
        else { return nil }
        let isSameHolder: Bool = lease.holder.isExactly(old.holder)
        if isSameHolder, time == old.renewTime { return old.recordedRenewal }
        guard let bound = tokenPod, let pod = unfinishedPod(bound.key, uid: bound.uid) else {
            return nil
        }
        // A Pod may hand a Lease to somebody else, so an identity that is not its name counts only
        // from the first renewal on.
        let isOwnName: Bool =
            lease.holder.isExactly(pod.name) || lease.holder.hasBytePrefix(pod.name + "_")
        guard isSameHolder || isOwnName else { return nil }
        // It renews for a holder that may still run. The outdated record releases nothing.
        if isSameHolder, !isOwnName, let last = old.recordedRenewal, last.podUID != pod.uid,
            last.holder.isExactly(lease.holder), unfinishedPod(last.pod, uid: last.podUID) != nil
        {
            return last
        }
        return LeaseRenewal(by: pod, holder: lease.holder, at: time)
    }

    /// Whoever uses the token of a Pod that has finished is not that Pod.
    private func unfinishedPod(_ key: ObjectKey, uid: String) -> Pod? {
        guard let document = snapshot[key.storeKey] else { return nil }
        let pod: Pod = Pod(document.parse())
        return pod.uid == uid && !pod.isFinished ? pod : nil
    }
}
