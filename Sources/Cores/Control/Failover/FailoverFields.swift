import JSON
import Objects

/// What failover reads of a Pod's document, worked out once per change.
struct FailoverFields: Sendable {
    let override: FailoverPolicy?
    let origin: PodOrigin?
    let statefulHostPath: String?
    /// The PVCs that are not mounted read-only.
    let writtenClaims: [ObjectKey]
    /// Of the volumes that the Pod names itself and may write to.
    let writtenInlineDrivers: [String]
    let writesInlineNFS: Bool
    let isMarkedLost: Bool
    let hasEndedByShutdown: Bool

    init(_ pod: Pod) {
        override = pod.failoverOverride
        origin = pod.origin
        statefulHostPath = pod.statefulHostPath
        writtenClaims = pod.volumes.compactMap { volume in
            ClaimRecord.key(of: volume, in: pod)
                .flatMap { pod.onlyReads(volume) == true ? nil : $0 }
        }
        func written(_ type: String) -> [JSON] {
            pod.volumes.filter { $0[type] != nil && pod.onlyReads($0) == false }
                .compactMap { $0[type] }.filter { $0["readOnly"]?.bool != true }
        }
        writtenInlineDrivers = written("csi").map { CSIVolumeSource($0).driver }
        writesInlineNFS = !written("nfs").isEmpty
        isMarkedLost = !pod.isReady && pod.condition("Ready")?.reason == Pod.nodeLostReason
        hasEndedByShutdown = pod.hasEndedByShutdown
    }
}
