import Base
import ClusterSetup
import HostSystem
import Objects
import ReplicatedStorage

/// A shared volume that this server may write to under a VolumeAttachment; see
/// ``AttachmentPlanner``.
struct AttachedDirectory: Sendable {
    let image: String
    let client: CephClient
    let attachment: ObjectKey
    let attachmentUID: String
    let directory: String

    private static let detached: StorageError = StorageError(
        "the volume is no longer attached to this node")

    private var mount: SharedMount { SharedMount(name: image, files: client.files) }
    private var isOpen: Bool { mount.attachmentUID == attachmentUID }

    private func currentAttachment() async throws -> VolumeAttachment? {
        try await client.api.get(attachment).map(VolumeAttachment.init)
            .flatMap { $0.uid == attachmentUID ? $0 : nil }
    }

    /// For Pods. An import needs no such check, since it is the volume's only writer.
    func requireSafeClient() async throws {
        guard !SharedMount.hasKernelClient, !(isOpen && mount.isMounted) else { return }
        guard let volume = try await currentAttachment()?.persistentVolumeName,
            let claim = try await client.api.claim(ofVolume: volume)
        else { throw Self.detached }
        if let refusal = claim.fuseRefusal(on: client.files.node) { throw StorageError(refusal) }
    }

    func open(mountOptions: [String] = []) async throws {
        if isOpen, mount.isMounted { return }
        try await close()
        // After a reboot, the metadata server may be waiting for this node's earlier client.
        guard let earlier = try await currentAttachment() else { throw Self.detached }
        try await client.perform(AttachmentPlanner.revocation(of: earlier))
        // This fails for a volume that was lost.
        let isNew: Bool = try await client.isNew(image)
        let id: Int64 = try await client.mount(
            shared: image, with: mount, at: directory, options: mountOptions)
        let own: [String] = try await client.sessions().filter { $0.id == id }.map(\.address)
        guard let address = own.first, let current = try await currentAttachment(),
            let admission = AttachmentPlanner.admission(
                under: current, before: [], after: own, user: mount.user)
        else { throw Self.detached }
        try await client.perform(admission)
        // Without a record, the address only stays blocklisted.
        try? await onThreadOfItsOwn { try ClientRecords(client: client).add(address, of: mount) }
        // Another node may remove the mark at the same time.
        if isNew, (try? await client.markUsed(image)) == nil, try await client.isNew(image) {
            throw StorageError("cannot mark the image \(image) as used")
        }
        try mount.setAttachmentUID(attachmentUID)
    }

    /// Goes through the open mount, so that it ends when another node takes the volume over.
    func removeContents() async throws {
        try await execute(["find", directory, "-mindepth", "1", "-delete"], limit: .unhurried)
    }

    /// Returns whether the client has ended in order.
    @discardableResult
    func close() async throws -> Bool {
        let wasOpen: Bool = isOpen
        var isCutOff: Bool = false
        if wasOpen { isCutOff = (try? await admittedClients())?.isEmpty == true }
        guard try await mount.unmount(isForced: isCutOff), wasOpen else { return false }
        // If this fails, the client is blocklisted although it is gone.
        if let current = try? await currentAttachment() {
            try? await client.api.perform(AttachmentPlanner.record([], in: current))
        }
        return true
    }

    /// Closes it, and fails unless all writes have reached Ceph. A client that is blocklisted
    /// drops its buffers without an error.
    func finish() async throws {
        let own: [String] = try await admittedClients()
        guard try await close(), try await client.state(.maps).blocklist.isDisjoint(with: own)
        else { throw StorageError("this node was cut off from the volume; repeat the command") }
    }

    private func admittedClients() async throws -> [String] {
        try await currentAttachment().map(AttachmentPlanner.clients) ?? []
    }
}
