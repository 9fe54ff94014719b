import Base
import Objects

/// The Ceph clients of one node that need attention.
package struct LocalClients: Sendable {
    /// Open volumes whose client process does not run: VolumeAttachments' UIDs by image.
    package var dead: [String: String] = [:]
    /// Images that an export or import has mapped, which no longer runs.
    package var abandoned: [String] = []
    /// The addresses of this node's own clients that have been unmapped, or ended with a reboot.
    package var gone: [String] = []
    /// Of this node's OSD. It comes with this look because no long task delays that.
    package var osdUsage: OSDUsage?

    package init() {}
}

/// Remounts a volume whose client has died, and lifts the blocklist entries of former clients.
///
/// Only the node that has run a client lifts its entry. An address proves nothing: another machine
/// may have taken it over while the client's own is frozen.
struct ClientPlanner: Sendable {
    private static let period: Span = .seconds(3)
    /// Longer than the kernel retransmits what a dead process has sent.
    private static let liftDelay: Span = .minutes(5)

    private let node: String
    private(set) var due: Instant = .zero
    private var wasDead: [String: String] = [:]
    private var goneSince: [String: Instant] = [:]

    init(node: String) { self.node = node }

    mutating func begin(at now: Instant) -> StorageTask? {
        guard due <= now else { return nil }
        due = now + Self.period
        return StorageTask(.clients, [.inspectClients])
    }

    mutating func tasks(_ found: LocalClients, _ view: StorageView, at now: Instant)
        -> [StorageTask]
    {
        var tasks: [StorageTask] = found.abandoned.map {
            StorageTask(.client($0), [.releaseImage($0)])
        }
        // One look may have fallen between the steps of a mount.
        for (image, uid) in found.dead.sorted(by: <) where wasDead[image] == uid {
            // The kubelet stops the Pods of a volume that has lost its attachment. Deleting that
            // of an import would let Pods start on half of the data.
            guard let attachment = view.objects.attachments.first(where: { $0.uid == uid }),
                attachment.hasDerivedName, !attachment.isBeingDeleted
            else { continue }
            let isShared: Bool = SharedVolumes.isShared(image)
            let program: String = isShared ? "ceph-fuse" : "qemu-storage-daemon"
            let warning: StorageWarning = attachment.warning(
                "VolumeClientDied",
                "the \(program) of \(image) on \(node) has died; the volume's Pods are "
                    + "stopped, and it is mounted anew")
            let detach: ObjectWrite = .delete(attachment.key, uid: uid)
            let abort: [StorageAction] = isShared ? [.abortMount(image)] : []
            tasks.append(StorageTask(.client(image), abort + [.warn(warning), .write(detach)]))
        }
        wasDead = found.dead
        goneSince = Dictionary(found.gone.map { ($0, goneSince[$0] ?? now) }) { $1 }
        for client in found.gone where now - (goneSince[client] ?? now) >= Self.liftDelay {
            // As long as an attachment names it, it may be blocklisted later.
            let named: [String] = view.objects.attachments.flatMap(AttachmentPlanner.clients)
            guard view.isCurrent, !named.contains(client) else { continue }
            tasks.append(
                StorageTask(.client(client), [.unblocklist(client: client), .forgetClient(client)]))
        }
        return tasks
    }
}
