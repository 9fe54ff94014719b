import JSON
package import Objects

/// Creates the VolumeAttachments that Pods need, and tells them in Events how these fare
/// (`attachdetach-controller`, together with ``DetachController``).
///
/// A key is one volume, by ``CSIVolume/name``. As a key has one batch of writes under way at a
/// time, an exclusive volume never has two VolumeAttachments.
package enum AttachController: Controller {
    private typealias User = (pod: PodRecord, volume: CSIVolume)

    package static func keys(
        affectedBy change: ObjectChange, in state: ClusterState
    ) -> [ObjectKey] {
        guard !state.csiVolumesByName.isEmpty, let record = change.record else { return [] }
        let volumes: [CSIVolume]
        switch change.key.resource {
        case .pods: volumes = (state.pod(change.key) ?? change.oldPod).map(state.csiVolumes) ?? []
        case .nodes where change.old == nil:
            volumes = state.pods(onNode: change.key.name).flatMap(state.csiVolumes)
        case .persistentVolumeClaims:
            volumes = state.csiVolume(of: ClaimRecord(record)).map { [$0] } ?? []
        case .persistentVolumes: volumes = state.csiVolume(change.key).map { [$0] } ?? []
        case .volumeAttachments:
            guard let volume = state.csiVolume(of: VolumeAttachment(record.parse())) else {
                // Another PersistentVolume may name the same volume, and have waited for this.
                return change.new == nil ? state.csiVolumesByName.keys.map(key) : []
            }
            volumes = [volume]
        case .csiDrivers: return state.csiVolumesByName.keys.map(key)
        default: return []
        }
        return volumes.map { key($0.name) }
    }

    private static func key(_ volume: String) -> ObjectKey {
        ObjectKey(.persistentVolumes, name: volume)
    }

    package static func reconcile(
        _ key: ObjectKey, in state: ClusterState, _ context: ControlContext
    ) -> Reconciliation {
        // A Pod that runs comes first, in case somebody has deleted its VolumeAttachment.
        let users: [User] = state.users(ofVolume: key.name)
            .filter { $0.pod.isRunning || state.isActive($0.pod) }
            .sorted {
                ($0.pod.isRunning ? 0 : 1, $0.pod.createdAt, $0.pod.key)
                    < ($1.pod.isRunning ? 0 : 1, $1.pod.createdAt, $1.pod.key)
            }
        guard let first = users.first?.volume,
            state.csiDriver(named: first.source.driver).isAttachRequired
        else { return .nothing }
        var attachments: [String: VolumeAttachment] = [:]
        for node in state.attachmentsByNode.keys {
            attachments[node] = state.record(first.attachment(on: node))
                .map { VolumeAttachment($0.parse()) }
        }
        var result: Reconciliation = Reconciliation()
        var holders: Set<String> = Set(attachments.keys)
        for user in users {
            guard let node = user.pod.nodeName else { continue }
            if state.isWithheld(driver: first.source.driver, from: node) {
                // An attachment would keep the volume from the Pods that can mount it.
                let error: String =
                    "\(node) is a worker, and only servers mount replicated volumes; change the "
                    + "Pod's nodeName"
                result.events.append(attachFailure(error, for: user))
            } else if let attachment = attachments[node] {
                result.events += progress(of: attachment, for: user)
            } else if holders.contains(node) {
                continue
            } else if holders.isEmpty || users.allSatisfy({ shares($0, in: state) }) {
                holders.insert(node)
                attach(user, to: node, in: state, &result)
            } else {
                let others: [PodRecord] = users.map(\.pod).filter {
                    $0.nodeName.map(holders.contains) ?? false
                }
                result.events.append(conflict(of: user, with: others))
                result.events += holders.sorted().compactMap { attachments[$0] }
                    .compactMap { detachFailure(of: $0, for: user) }
            }
        }
        return result
    }

    /// Whether the volume may be attached to other nodes while this Pod uses it.
    private static func shares(_ user: User, in state: ClusterState) -> Bool {
        let volume: VolumeRecord = user.volume.volume
        return AccessModes.areShared(volume.accessModes)
            || volume.claim.flatMap(state.claim)?.isExclusive(to: user.pod) == false
    }

    private static func attach(
        _ user: User, to node: String, in state: ClusterState, _ result: inout Reconciliation
    ) {
        // A restore attaches the volume itself.
        guard state.node(named: node) != nil, !state.isMachineAway(node),
            user.volume.volume.claim.flatMap(state.claim)?.restoreHold == nil
        else { return }
        let attachment: VolumeAttachment = VolumeAttachment(
            driver: user.volume.source.driver, handle: user.volume.source.handle,
            persistentVolume: user.volume.volume.key.name, node: node)
        var failure: EventDraft = attachFailure("", for: user)
        failure.ending = .refusal
        result.propose(
            .create(.volumeAttachments, attachment.json), why: "a Pod on the node uses the volume",
            failureEvent: failure)
    }

    // MARK: Events, in the words that Kubernetes' tests and users search for

    private static func progress(of attachment: VolumeAttachment, for user: User) -> [EventDraft] {
        guard !user.pod.isRunning else { return [] }
        if attachment.isBeingDeleted {
            return detachFailure(of: attachment, for: user).map { [$0] } ?? []
        }
        guard attachment.isAttached else {
            return attachment.attachError.map { [attachFailure($0, for: user)] } ?? []
        }
        var success: EventDraft = warning(
            "SuccessfulAttachVolume", "AttachVolume.Attach succeeded", "", for: user)
        success.isWarning = false
        return [success]
    }

    private static func attachFailure(_ error: String, for user: User) -> EventDraft {
        warning("FailedAttachVolume", "AttachVolume.Attach failed", ": \(error)", for: user)
    }

    private static func detachFailure(
        of attachment: VolumeAttachment, for user: User
    ) -> EventDraft? {
        attachment.detachError.map {
            warning(
                "FailedDetachVolume", "DetachVolume.Detach failed",
                "on node \"\(attachment.nodeName)\" : \($0)", for: user)
        }
    }

    /// Names no Pod of another namespace, which the reader of the Event may not see.
    private static func conflict(of user: User, with others: [PodRecord]) -> EventDraft {
        let names: [String] = others.map(\.key).filter { $0.namespace == user.pod.key.namespace }
            .map(\.name)
        var parts: [String] = names.isEmpty ? [] : ["pod(s) \(names.joined(separator: ", "))"]
        if others.count > names.count {
            parts.append("\(others.count - names.count) pod(s) in different namespaces")
        }
        let detail: String =
            parts.isEmpty
            ? "Volume is already exclusively attached to one node and can't be attached to another"
            : "Volume is already used by \(parts.joined(separator: " and "))"
        return warning("FailedAttachVolume", "Multi-Attach error", detail, for: user)
    }

    private static func warning(
        _ reason: String, _ headline: String, _ detail: String, for user: User
    ) -> EventDraft {
        let message: String = "\(headline) for volume \"\(user.volume.volume.key.name)\" \(detail)"
        return EventDraft(
            about: user.pod.key, uid: user.pod.uid, isWarning: true, reason: reason,
            message: EventDraft.brief(message), component: "attachdetach-controller")
    }
}
