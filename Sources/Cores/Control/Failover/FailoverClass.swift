import JSON
package import Objects

/// What the loss of its node means for a Pod. Every controller that moves, evicts or waits for Pods
/// goes by it.
///
/// Invariants:
/// 1. Only a Pod that may run twice has the policy `replace`, whatever its annotation says.
/// 2. A Pod with a ``Mobility`` may never run twice: its node does not forget to fence it.
/// 3. A Pod that may not run twice waits, unfenced, if its node could write to a volume afterwards.
package struct FailoverClass {
    /// What the Pod's owner, volumes and annotation allow; see also ``obstacle(in:)``.
    package let policy: FailoverPolicy
    /// A successor may start while the Pod perhaps still runs.
    package let mayRunTwice: Bool
    /// The Pod must stay in the API for as long as it may run: its presence is what keeps others
    /// from its name or its volumes.
    package let mustStopBeforeRemoval: Bool
    /// The CSI volumes that the Pod must have left before a successor may use them.
    let exclusiveVolumes: [CSIVolume]
    private let pod: PodRecord
    /// Its controller would create a successor, and podmesh may hasten that.
    private let isReplaceable: Bool
    private let tie: FailoverObstacle?
    /// Killing a Pod unmounts nothing, so its node's kernel can still write back dirty pages. This
    /// names a volume on which nothing prevents that.
    let lateWrites: FailoverObstacle?

    package init(of pod: PodRecord, in state: ClusterState) {
        self.pod = pod
        let controller: OwnerReference? = pod.controller
        let isReplica: Bool = controller?.keepsReplicas ?? false
        let isOfSet: Bool = controller?.kind == Resource.statefulSets.kind
        let isOfJob: Bool = controller?.kind == Resource.jobs.kind
        let override: FailoverPolicy? = pod.failover.override
        let claims: [ClaimRecord] = state.lastingClaims(of: pod)
        let exclusive: [ClaimRecord] = claims.filter { $0.isExclusive(to: pod) }
        exclusiveVolumes = exclusive.compactMap(state.csiVolume(of:))
        isReplaceable = isReplica || isOfSet || (isOfJob && override != nil)

        // A Pod that its StatefulSet has released keeps the name that the set will use again.
        let hasFixedName: Bool = isOfSet || (pod.mobility != nil && !isReplica && !isOfJob)
        mustStopBeforeRemoval = hasFixedName || (!pod.isFinished && !exclusiveVolumes.isEmpty)
        if hasFixedName || pod.mobility != nil || !exclusiveVolumes.isEmpty {
            mayRunTwice = false
        } else if let override, override != .wait {
            mayRunTwice = override == .replace && !isOfJob
        } else {
            mayRunTwice = exclusive.isEmpty && state.workload(of: pod)?.isRecreated != true
        }

        if !isReplaceable {
            tie = isOfJob ? .job : .owner(controller?.kind)
        } else if let override {
            tie = override == .wait ? .annotation : nil
        } else {
            tie = Self.localData(of: pod, claims, in: state)
        }
        lateWrites = mayRunTwice ? nil : Self.lateWrites(of: pod, claims, in: state)
        policy = tie != nil || lateWrites != nil ? .wait : mayRunTwice ? .replace : .fence
    }

    private static func lateWrites(
        of pod: PodRecord, _ claims: [ClaimRecord], in state: ClusterState
    ) -> FailoverObstacle? {
        let written: [ClaimRecord] = claims.filter {
            !$0.isOnlyRead(by: pod) && $0.accessModes != ["ReadOnlyMany"]
        }
        // A node mounts an exclusive volume for writing even if its Pod only reads.
        let driver: String? =
            (written + claims.filter { $0.isExclusive(to: pod) }).compactMap(state.csiVolume(of:))
            .first { !state.losesAccess(to: $0, node: pod.nodeName) }?.source.driver
            ?? pod.failover.writtenInlineDrivers.first { !state.revokesAccess(driver: $0) }
        if let driver { return .driver(driver) }
        let usesNFS: Bool =
            pod.failover.writesInlineNFS
            || written.contains { state.volume(of: $0)?.record.parseSpec()["nfs"] != nil }
        return usesNFS && pod.failover.override == nil ? .nfs : nil
    }

    private static func localData(
        of pod: PodRecord, _ claims: [ClaimRecord], in state: ClusterState
    ) -> FailoverObstacle? {
        if let path = pod.failover.statefulHostPath { return .hostPath(path) }
        let local: ClaimRecord? = claims.first { claim in
            state.volume(of: claim).flatMap { HostPathVolume(in: $0.record.parseSpec()) }?
                .holdsState(isReadOnly: claim.isOnlyRead(by: pod)) ?? false
        }
        return local.map { .localVolume(claim: $0.key.name) }
    }

    /// Why the Pod waits for its node; nil if it moves. Unlike ``policy``, this looks at the Nodes.
    package func obstacle(in state: ClusterState) -> FailoverObstacle? {
        tie ?? Pinning(of: pod, in: state).obstacle
            ?? (!mayRunTwice && state.lacksVotersToFence(pod) ? .oneVoter : lateWrites)
    }

    /// Whether the Pod gets a ``Mobility``.
    var needsMobility: Bool { pod.mobility != nil || (isReplaceable && !mayRunTwice) }

    /// Whether the Pod's node is known to stop it, and its writes, when its lease ends.
    var isFenced: Bool {
        isReplaceable && !mayRunTwice && lateWrites == nil && pod.mobility != .pending
            && pod.parse().fencedAfter != nil
    }
}

extension ClaimRecord {
    /// Whether no Pod on another node may use the PVC beside this one.
    func isExclusive(to pod: PodRecord) -> Bool {
        !AccessModes.areShared(accessModes)
            && !(accessModes.contains("ReadOnlyMany") && isOnlyRead(by: pod))
    }

    fileprivate func isOnlyRead(by pod: PodRecord) -> Bool {
        !pod.failover.writtenClaims.contains(key)
    }
}

extension ObjectRecord {
    /// Whether it is a Deployment with the strategy `Recreate`.
    var isRecreated: Bool {
        key.resource == .deployments && parseSpec()["strategy"]?["type"]?.string == "Recreate"
    }
}

extension ClusterState {
    /// The Pod's controller, or the Deployment above it.
    func workload(of pod: PodRecord) -> ObjectRecord? {
        guard let owner = owner(of: pod) else { return nil }
        guard let above = owner.controller, above.kind == Resource.deployments.kind else {
            return owner
        }
        return record(uid: above.uid) ?? owner
    }

    /// The PVCs that a successor of the Pod would use, too.
    func lastingClaims(of pod: PodRecord) -> [ClaimRecord] {
        pod.claims
            .filter { !pod.hasEphemeralClaims || !ClaimRecord.isEphemeral($0, in: pod.parse()) }
            .compactMap(claim)
    }
}
