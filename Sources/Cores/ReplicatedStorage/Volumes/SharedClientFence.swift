import Base
import JSON
import Objects

/// Ends the VolumeAttachments of shared volumes whose clients hold others up, or work no more.
///
/// A silent client keeps its locks and its cached files from all others, and a metadata server that
/// takes over waits for it. Its Pods may stay in the API for minutes, so their removal comes too
/// late. If the node returns, its kubelet finds the attachment gone and mounts the volume anew.
struct SharedClientFence: Sendable {
    /// How much of its lease a node has used up when gossip calls it lost.
    private static let verdictTime: Span = .seconds(1)

    private var leaseEnds: [String: Instant] = [:]
    /// As last seen. Ceph itself adds a client that has not responded to a metadata server.
    var blocklist: Set<String> = []

    func deadline(after now: Instant) -> Instant {
        leaseEnds.values.filter { $0 > now }.min() ?? .distantFuture
    }

    mutating func tasks(_ view: StorageView, at now: Instant) -> [StorageTask] {
        leaseEnds = leaseEnds.filter { view.lostClients.contains($0.key) }
        for name in view.lostClients where leaseEnds[name] == nil {
            leaseEnds[name] = now + (view.lease - Self.verdictTime)
        }
        var images: [String?: String] = [:]
        for volume in view.objects.volumes where volume.image.map(SharedVolumes.isShared) == true {
            images[volume.name] = volume.image
        }
        let awaited: Set<String> = Set(
            view.objects.attachments.filter { leaseEnds[$0.nodeName] == nil }
                .compactMap { images[$0.persistentVolumeName] })
        let isFailingOver: Bool = leaseEnds.keys.contains { view.cluster?[$0] != nil }
        return view.objects.attachments.compactMap { attachment in
            let clients: [String] = AttachmentPlanner.clients(of: attachment)
            guard let image = images[attachment.persistentVolumeName], !clients.isEmpty,
                !attachment.isBeingDeleted
            else { return nil }
            // While nobody waits for the client, cutting it off would only restart its Pods.
            let isInTheWay: Bool =
                leaseEnds[attachment.nodeName] ?? .distantFuture <= now
                && (isFailingOver || awaited.contains(image))
            guard isInTheWay || blocklist.isSuperset(of: clients) else { return nil }
            // Deleting that of an import would let Pods start on half of the data. Its first write
            // fails if this node is the one that is cut off.
            let actions: [StorageAction] =
                attachment.hasDerivedName
                ? [.write(.delete(attachment.key, uid: attachment.uid))]
                : [.write(attachment.patch([:]))] + AttachmentPlanner.revocation(of: attachment)
            return StorageTask(
                .attachment(attachment.name), or: attachment.warning("FailedDetachVolume"), actions)
        }
    }
}
