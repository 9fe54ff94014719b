import Base
import JSON
import Objects

/// What the claims of a Pod ask of its Node (`VolumeBinding`).
struct VolumeRules {
    /// Why no Node can take the Pod, whichever it is.
    private(set) var refusal: String?
    /// Volumes of claims that are bound.
    private var bound: [VolumeRecord] = []
    /// Claims whose volumes are chosen with the Node, the smallest first.
    private(set) var open: [ClaimRecord] = []
    /// Volumes that those claims could get, the smallest first.
    private var free: [VolumeRecord] = []
    private let state: ClusterState
    private let pod: ObjectKey
    /// Other Pods with claims that are for one Pod at a time (`VolumeRestrictions`).
    private var holders: Set<ObjectKey> = []
    private let drivers: DriverRules
    /// For the open claims whose drivers report their capacity.
    private var capacities: [ObjectKey: CapacityRule] = [:]
    /// A Pod on a silent node that may still write to one of the exclusive volumes.
    private(set) var writer: PodRecord?
    /// The Pod has no volume that could keep it from a Node.
    let isEmpty: Bool

    init(of pod: PodRecord, in state: ClusterState) {
        self.state = state
        self.pod = pod.key
        drivers = DriverRules(of: pod, in: state)
        isEmpty = pod.claims.isEmpty && drivers.isEmpty
        for key in pod.claims where refusal == nil { refusal = fault(of: key, pod) }
        guard refusal == nil else { return }
        for key in pod.claims {
            if let claim = state.claim(key) { take(claim, pod) }
        }
        // No VolumeAttachment stands in the way where the driver needs none.
        writer = (isEmpty ? [] : FailoverClass(of: pod, in: state).exclusiveVolumes)
            .flatMap { state.users(ofVolume: $0.name) }
            .map(\.pod).first { $0.nodeName.map(state.isMachineAway) ?? false }
        for claim in open { capacities[claim.key] = CapacityRule(for: claim, in: state) }
        open.sort { ($0.request, $0.key) < ($1.request, $1.key) }
        guard !open.isEmpty else { return }
        free = Set(open.map { $0.className ?? "" }).flatMap(state.freeVolumes)
            .sorted { ($0.capacity, $0.key) < ($1.capacity, $1.key) }
    }

    /// Why the Pod cannot have the claim, whether it has a volume or not (`podHasPVCs`).
    private func fault(of key: ObjectKey, _ pod: PodRecord) -> String? {
        let isEphemeral = pod.hasEphemeralClaims && ClaimRecord.isEphemeral(key, in: pod.parse())
        guard let claim = state.claim(key) else {
            return isEphemeral
                ? "waiting for ephemeral volume controller to create the persistentvolumeclaim "
                    + "\"\(key.name)\""
                : "persistentvolumeclaim \"\(key.name)\" not found"
        }
        if claim.phase == "Lost" {
            return "persistentvolumeclaim \"\(key.name)\" bound to non-existent "
                + "persistentvolume \"\(claim.volumeName)\""
        }
        if claim.record.isBeingDeleted {
            return "persistentvolumeclaim \"\(key.name)\" is being deleted"
        }
        if let hold = claim.restoreHold, hold == .held || claim.isBound || claim.selectedNode != nil
        {
            return RestoreHold.message(forClaim: key.name)
        }
        return isEphemeral ? claim.refusal(of: pod.parse()) : nil
    }

    private mutating func take(_ claim: ClaimRecord, _ pod: PodRecord) {
        if claim.accessModes.contains("ReadWriteOncePod") { addHolders(of: claim, beside: pod) }
        if claim.isBound {
            if let volume = state.volume(of: claim) {
                bound.append(volume)
            } else if refusal == nil {
                refusal = "persistentvolume \"\(claim.volumeName)\" not found"
            }
        } else if ClassRecord.of(claim, in: state)?.waitsForConsumer == true,
            claim.volumeName.isEmpty
        {
            open.append(claim)
        } else {
            refusal = "pod has unbound immediate PersistentVolumeClaims"
        }
    }

    private mutating func addHolders(of claim: ClaimRecord, beside pod: PodRecord) {
        for other in state.pods(using: claim.key)
        where other.key != pod.key && !other.isFinished && state.node(of: other) != nil {
            holders.insert(other.key)
        }
    }

    /// - Parameter gone: Pods that are taken for ended.
    func refusals(
        of node: NodeRecord, without gone: Set<ObjectKey> = []
    ) -> [Explain.Refusal] {
        guard holders.isSubset(of: gone) else {
            let reason = "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod "
                + "access mode already in-use by another pod"
            return [Explain.Refusal(reason, isResolvable: true)]
        }
        if let reason = drivers.refusal(of: node) {
            return [Explain.Refusal(reason, isResolvable: false)]
        }
        var reasons: [String] = []
        if !bound.allSatisfy({ $0.isReachable(from: node) }) {
            reasons.append("node(s) didn't match PersistentVolume's node affinity")
        }
        if let reason = bindingRefusal(of: node) { reasons.append(reason) }
        if reasons.isEmpty, !bound.allSatisfy({ $0.isInZone(of: node) }) {
            reasons.append("node(s) had no available volume zone")
        }
        if reasons.isEmpty, let home = writer?.nodeName, home != node.name {
            reasons.append(
                "node(s) must wait for a Pod on unreachable node \(home) that may still write to "
                    + "the ReadWriteOnce volume")
        }
        return reasons.map { Explain.Refusal($0, isResolvable: false) }
    }

    /// Nil when every claim finds a volume of its own, or one can be made.
    private func bindingRefusal(of node: NodeRecord) -> String? {
        let noVolume: String = "node(s) didn't find available persistent volumes to bind"
        var near = free.filter { $0.isReachable(from: node) }
        leaveOthersTheirs(on: node, &near)
        for claim in open {
            // One that is being bound is for one Node only.
            if let volume = state.volume(of: claim) {
                guard volume.isReachable(from: node) else { return noVolume }
            } else if let index = near.firstIndex(where: { $0.satisfies(claim) }) {
                near.remove(at: index)
            } else {
                guard let storage = ClassRecord.of(claim, in: state), storage.makesVolumes,
                    storage.allows(node)
                else { return noVolume }
                // The capacity of the selected node may have shrunk by this very volume.
                if claim.selectedNode != node.name, capacities[claim.key]?.allows(node) == false {
                    return "node(s) did not have enough free storage"
                }
            }
        }
        return nil
    }

    /// Takes away the volumes that other Pods are about to get on the Node. Two that share out too
    /// few would wait for each other.
    private func leaveOthersTheirs(on node: NodeRecord, _ near: inout [VolumeRecord]) {
        guard !near.isEmpty else { return }
        for other in state.nominees(of: node.name) where other.key != pod {
            for key in other.claims where !open.contains(where: { $0.key == key }) {
                guard let claim = state.claim(key), state.volume(of: claim) == nil,
                    let index = near.firstIndex(where: { $0.satisfies(claim) })
                else { continue }
                near.remove(at: index)
            }
        }
    }

    /// The Node that an earlier decision named to the makers of the volumes.
    var chosenNode: String? { open.lazy.compactMap(\.selectedNode).first }

    /// Names the Node to the claims that wait for it; the Pod is bound once they are. Until then
    /// the Node keeps room for it.
    func choose(_ node: String, for pod: PodRecord, at wall: WallTime) -> Reconciliation {
        var result = Reconciliation.refused("waits for its volumes")
        if let wait = Reselection.wait(of: open, at: wall) {
            result.requeue(after: wait)
            return result
        }
        if pod.nominatedNode != node {
            result.propose(
                .patchStatus(pod.key, uid: pod.uid, ["nominatedNodeName": .string(node)]),
                why: "its volumes are to be there")
        }
        for claim in open where claim.selectedNode != node {
            var annotations: JSON = [ClaimRecord.selectedNode: .string(node)]
            if Reselection.isRequested(by: claim) {
                annotations[Reselection.annotation] = .string(wall.rfc3339)
            }
            result.propose(
                .patchMetadata(claim.key, uid: claim.uid, ["annotations": annotations]),
                why: "a Pod that uses it is to run there")
        }
        return result
    }
}
