import Base
import ClusterSetup
import HostSystem
import Objects
import ReplicatedStorage

/// An image that this node may write to under a VolumeAttachment; see ``AttachmentPlanner``.
struct AttachedVolume: Sendable {
    let device: RBDDevice
    let attachment: ObjectKey
    let attachmentUID: String
    /// Where its file system is mounted; nil for a block volume.
    let directory: String?

    private var client: CephClient { device.client }
    private var isOpen: Bool { device.attachmentUID == attachmentUID }

    private func currentAttachment() async throws -> VolumeAttachment? {
        try await client.api.get(attachment).map(VolumeAttachment.init)
            .flatMap { $0.uid == attachmentUID ? $0 : nil }
    }

    /// - Parameter isFormatting: also if it has been used.
    func open(mountOptions: [String] = [], isFormatting: Bool = false) async throws {
        if isOpen, device.path != nil, try directory.map(Mounts.has) ?? true { return }
        try await close()
        let before: [String] = try await client.watchers(of: device.image)
        let user: MountUser = try client.files.requireCluster().imageUser
        let path: String = try await device.map(as: user)
        let after: [String] = try await client.watchers(of: device.image)
        guard let current = try await currentAttachment(),
            let admission = AttachmentPlanner.admission(
                under: current, before: before, after: after, user: user)
        else { throw StorageError("the volume is no longer attached to this node") }
        try await client.perform(admission)
        // Of two, one is another node's. Without a record, the address only stays blocklisted.
        if case let own = Set(after).subtracting(before), own.count == 1, let address = own.first {
            try? await onThreadOfItsOwn {
                try ClientRecords(client: client).add(address, of: device)
            }
        }
        // What the kernel read before the other clients were blocklisted may be out of date.
        try await execute(["blockdev", "--flushbufs", path])
        let isNew: Bool = try await client.isNew(device.image)
        if isNew || isFormatting, directory != nil {
            let options: [String] = ["-q", "-F", "-m0", "-b4096", "-Enodiscard,lazy_journal_init"]
            try await execute(["mkfs.ext4"] + options + [path], limit: .minutes(30))
        }
        if isNew { try await client.markUsed(device.image) }
        if let directory {
            // Exit codes below 4 mean that the file system is sound now.
            let check: String = #"e2fsck -p "$0" >&2 || [ $? -lt 4 ]"#
            try await execute(["sh", "-c", check, path], limit: .unhurried)
            let options: String = (["errors=remount-ro", "discard"] + mountOptions).joined(
                separator: ",")
            try await execute(["mount", "-t", "ext4", "-o", options, path, directory])
        }
        try device.setAttachmentUID(attachmentUID)
    }

    func close() async throws {
        let wasOpen: Bool = isOpen
        if let directory { try await Mounts.unmount(directory) }
        guard try await device.unmap(), wasOpen else { return }
        // If this fails, the client is blocklisted although it is gone.
        guard let current = try? await currentAttachment() else { return }
        try? await client.api.perform(AttachmentPlanner.record([], in: current))
    }
}
