import Base
import JSON
package import Objects

/// Keeps a Node's `status.volumesAttached`, and deletes the VolumeAttachments that it has no more
/// use for. A key is one Node.
///
///     attached ──► listed ──no Pod, not in use──► unlisted ──still not in use──► deleted
///
/// The kubelet adds a volume to `status.volumesInUse` before it looks for it in the list. So once a
/// Node has it in neither, it is not mounted and will not be.
package enum DetachController: Controller {
    /// How long a node must have been silent before it loses a volume to which it could still write
    /// (`ReconcilerMaxWaitForUnmountDuration`). A Pod that is in the API keeps its volume for good.
    private static let unmountWait: Span = .minutes(6)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        let nodes: [String]
        switch change.key.resource {
        case .nodes: return [change.key]
        case .volumeAttachments:
            return change.record.map { [.node(VolumeAttachment($0.parse()).nodeName)] } ?? []
        case .pods:
            nodes = [state.pod(change.key), change.oldPod].compactMap {
                $0?.claims.isEmpty == false ? $0?.nodeName : nil
            }
        case .persistentVolumeClaims: nodes = state.pods(using: change.key).compactMap(\.nodeName)
        case .csiDrivers: nodes = Array(state.attachmentsByNode.keys)
        default: return []
        }
        return nodes.filter { state.attachmentsByNode[$0] != nil }.map(ObjectKey.node)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        let node: Node = Node(state.record(key)?.parse() ?? [:])
        let attachments: [VolumeAttachment] = state.attachments(onNode: key.name).filter {
            $0.hasDerivedName && !$0.isBeingDeleted && !state.isDeletionUnderWay(uid: $0.uid)
        }
        let listed: [String: String] = byAttachment(node.volumesAttached, on: key.name)
        guard !attachments.isEmpty || !listed.isEmpty else { return .nothing }
        let volumes: [String] = state.pods(onNode: key.name)
            .filter { $0.nodeName != nil && !$0.isFinished }.flatMap(state.csiVolumes)
            .filter { state.csiDriver(named: $0.source.driver).isAttachRequired }.map(\.name)
        let needed: [String: String] = byAttachment(volumes, on: key.name)
        let used: [String: String] = byAttachment(node.volumesInUse, on: key.name)

        var result: Reconciliation = Reconciliation()
        var list: [String: String] = [:]
        for attachment in attachments {
            let name: String = attachment.name
            let wait: Span? = forcedDetachTime(of: attachment, in: state, context)
            // What a Node without an object has in use is unknown.
            let isUsed: Bool = used[name] != nil || node.uid.isEmpty
            if needed[name] != nil || (isUsed && wait.map { $0 > .zero } ?? true) {
                if attachment.isAttached { list[name] = needed[name] ?? listed[name] }
                if needed[name] == nil, let wait { result.requeue(after: wait) }
            } else if listed[name] == nil, result.proposals.count < context.configuration.burstMax {
                result.propose(
                    .delete(attachment.key, uid: attachment.uid),
                    why: isUsed ? "its node is gone" : "its node no longer uses the volume")
            }
        }
        if list != listed, !node.uid.isEmpty {
            result.propose(write(list, on: node), why: "its VolumeAttachments changed")
        }
        return result
    }

    /// How long until a volume without a Pod is detached whatever the Node has in use; nil while
    /// its kubelet can be waited for.
    private static func forcedDetachTime(
        of attachment: VolumeAttachment, in state: ClusterState, _ context: ControlContext
    ) -> Span? {
        let name: String = attachment.nodeName
        if let node = state.node(named: name) {
            let isDown: Bool = state.isMachineLost(name) || node.ready != "True"
            if isDown, node.taints.contains(where: { $0.key == WellKnownTaint.outOfService }) {
                return .zero
            }
            guard state.isMachineAway(name) else { return nil }
        }
        let isSafe: Bool =
            state.csiVolume(of: attachment).map { state.losesAccess(to: $0, node: name) }
            ?? state.revokesAccess(driver: attachment.driver)
        let delay: Span = isSafe ? .zero : unmountWait
        return state.fenceTime(ofNode: name, toleration: delay, hasVolumes: true, context)
    }

    /// The names of CSI volumes, by those of their VolumeAttachments. This needs no
    /// PersistentVolume, which may be gone before its volume is detached.
    private static func byAttachment(_ volumes: [String], on node: String) -> [String: String] {
        var names: [String: String] = [:]
        for volume in volumes {
            if let name = VolumeAttachment.name(ofVolume: volume, node: node) {
                names[name] = volume
            }
        }
        return names
    }

    private static func write(_ list: [String: String], on node: Node) -> ObjectWrite {
        // The API requires a device path, and CSI has none.
        let entries: [JSON] = list.sorted { $0.value < $1.value }.map {
            ["name": .string($0.value), "devicePath": .string($0.key)]
        }
        return .patchStatus(
            node.key, uid: node.uid, ["volumesAttached": entries.isEmpty ? .null : .array(entries)])
    }
}
