import Base
import JSON
package import Objects

/// Decides who may write to an image.
///
///     attached ──node maps it──► client recorded ──node unmaps it──► client removed ──► deleted
///                                      └──deleted meanwhile──► client blocklisted ──► gone
///
/// Invariants:
/// 1. An image has at most one VolumeAttachment that is attached. A shared volume may have
///    several, unless one of them is an import's.
/// 2. A client writes only after its address is in that VolumeAttachment, with a finalizer.
/// 3. An address leaves it only when the client has unmapped the image, or is blocklisted.
package enum AttachmentPlanner {
    private static let clientsAnnotation: String = "podmesh.io/ceph-clients"
    private static let userAnnotation: String = "podmesh.io/ceph-user"

    /// For the coordinator.
    package static func tasks(_ objects: StorageObjects) -> [StorageTask] {
        let own: [VolumeAttachment] = objects.attachments.filter {
            $0.driver == StorageCluster.driver
        }
        var images: [String?: String] = [:]
        for volume in objects.volumes { images[volume.name] = volume.image }
        let rivals: [String?: [VolumeAttachment]] = Dictionary(grouping: own) {
            images[$0.persistentVolumeName]
        }
        return own.compactMap { attachment in
            if attachment.isBeingDeleted, attachment.hasStorageFinalizer {
                return task(
                    attachment, or: "FailedDetachVolume",
                    blocklist(clients(of: attachment)) + [.write(record([], in: attachment))])
            }
            guard !attachment.isAttached, !attachment.isBeingDeleted else { return nil }
            guard let image = images[attachment.persistentVolumeName] else {
                return reject(attachment, "its volumeHandle is no valid RBD image name")
            }
            let all: [VolumeAttachment] = (rivals[image] ?? []).filter {
                !SharedVolumes.isShared(image) || $0.uid == attachment.uid || $0.isImport
                    || attachment.isImport
            }
            if let holder = all.first(where: \.isAttached) {
                return reject(attachment, held(by: holder))
            }
            let waiting: [VolumeAttachment] = all.filter { !$0.isBeingDeleted }
            guard waiting.first?.uid == attachment.uid else { return nil }
            // A task from an older view may be about to attach a rival. Either its write fails
            // after this one has changed the rival, or this one fails after it.
            let rejections: [StorageAction] = waiting.dropFirst().map {
                status(of: $0, error: held(by: attachment))
            }
            return task(
                attachment, or: "FailedAttachVolume",
                rejections + [status(of: attachment, error: nil)])
        }
    }

    private static func task(
        _ attachment: VolumeAttachment, or reason: String, _ actions: [StorageAction]
    ) -> StorageTask {
        StorageTask(.attachment(attachment.name), or: attachment.warning(reason), actions)
    }

    private static func held(by holder: VolumeAttachment) -> String {
        "VolumeAttachment \(holder.name) (UID \(holder.uid)) holds it"
    }

    private static func reject(_ attachment: VolumeAttachment, _ error: String) -> StorageTask? {
        guard error != attachment.attachError else { return nil }
        return task(attachment, or: "FailedAttachVolume", [status(of: attachment, error: error)])
    }

    private static func status(of attachment: VolumeAttachment, error: String?) -> StorageAction {
        let failure: JSON = error.map { ["message": .string($0)] } ?? .null
        let status: JSON = ["attached": .bool(error == nil), "attachError": failure]
        return .write(attachment.patch(["status": status], subresource: "status"))
    }

    /// What a node does between mapping an image and writing to it; nil if it may not.
    ///
    /// - Parameters:
    ///   - before: the image's watchers before it was mapped. A snapshot restore may forget
    ///     them. They are blocklisted last, when the write has shown that none is a successor.
    ///   - after: those since.
    package static func admission(
        under attachment: VolumeAttachment, before: [String], after: [String],
        user: MountUser? = nil
    ) -> [StorageAction]? {
        let own: [String] = after.filter { !before.contains($0) }
        guard attachment.isAttached, !attachment.isBeingDeleted, !own.isEmpty else { return nil }
        let earlier: [String] = clients(of: attachment)
        return blocklist(earlier) + [.write(record(own, as: user, in: attachment))]
            + blocklist(before.filter { !earlier.contains($0) })
    }

    /// Cuts the recorded clients off, and leaves the attachment.
    package static func revocation(of attachment: VolumeAttachment) -> [StorageAction] {
        let earlier: [String] = clients(of: attachment)
        return earlier.isEmpty ? [] : blocklist(earlier) + [.write(record([], in: attachment))]
    }

    /// None says that the node has unmapped the image.
    package static func record(
        _ clients: [String], as user: MountUser? = nil, in attachment: VolumeAttachment
    ) -> ObjectWrite {
        let list: JSON = clients.isEmpty ? .null : .string(clients.joined(separator: ","))
        let finalizers: JSON = attachment.finalizers(withOurs: !clients.isEmpty)
        var annotations: JSON = [clientsAnnotation: list]
        if user != nil || Self.user(of: attachment) != nil {
            annotations[userAnnotation] = .some(user.map { .string($0.name) } ?? .null)
        }
        return attachment.patch([
            "metadata": ["annotations": annotations, "finalizers": finalizers]
        ])
    }

    static func user(of attachment: VolumeAttachment) -> MountUser? {
        attachment.metadata.annotations[userAnnotation].flatMap { MountUser(name: $0) }
    }

    package static func clients(of attachment: VolumeAttachment) -> [String] {
        (attachment.metadata.annotations[clientsAnnotation] ?? "").splitBytes(separator: ",")
            .map(String.init)
    }

    private static func blocklist(_ clients: [String]) -> [StorageAction] {
        clients.map { .blocklist(client: $0) }
    }
}
