import JSON
package import Objects

/// Keeps claims that Pods use, volumes that claims are bound to, and the VolumeAttributesClasses of
/// both from being removed under them: each has a finalizer that goes when it is deleted and nobody
/// uses it any more.
package enum StorageProtectionController: Controller {
    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        switch change.key.resource {
        case .volumeAttributesClasses: return [change.key]
        case .persistentVolumes, .persistentVolumeClaims:
            let classes = change.old?.references ?? []
            return [change.key]
                + classes.filter { state.record($0)?.isBeingDeleted ?? false }
        case .pods:
            return (state.pod(change.key) ?? change.oldPod)?.claims ?? []
        default: return []
        }
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        guard let record = state.record(key) else { return .nothing }
        let finalizer = finalizer(of: key.resource)
        let isProtected = record.finalizers.contains(finalizer)
        var result = Reconciliation()
        if !record.isBeingDeleted, !isProtected {
            result.propose(.addFinalizer(finalizer, to: record), why: "it may be in use")
        } else if record.isBeingDeleted, isProtected, !isUsed(record, in: state) {
            result.propose(
                .removeFinalizer(finalizer, from: key, uid: record.uid),
                why: "nobody uses it any more")
        }
        return result
    }

    private static func finalizer(of resource: Resource) -> String {
        switch resource {
        case .persistentVolumeClaims: "kubernetes.io/pvc-protection"
        case .persistentVolumes: "kubernetes.io/pv-protection"
        default: "kubernetes.io/vac-protection"
        }
    }

    private static func isUsed(_ record: ObjectRecord, in state: ClusterState) -> Bool {
        switch record.key.resource {
        // A Pod that has ended has its claim until it is deleted.
        case .persistentVolumeClaims:
            state.pods(using: record.key).contains {
                $0.nodeName != nil && !($0.uid == record.controller?.uid && isShutDown($0))
            }
        case .persistentVolumes: VolumeRecord(record).phase == "Bound"
        default:
            [Resource.persistentVolumes, .persistentVolumeClaims].contains {
                !state.index[.referring($0, to: record.key)].isEmpty
            }
        }
    }

    /// Whether only finalizers keep a Pod. One may be waiting for the claims that it owns.
    private static func isShutDown(_ pod: PodRecord) -> Bool {
        pod.isBeingDeleted && pod.parse().metadata.deletionGracePeriodSeconds == 0
    }
}
