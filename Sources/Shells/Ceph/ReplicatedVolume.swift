import Base
import ClusterSetup
import HostSystem
import JSON
package import NodeConfiguration
package import Objects
import ReplicatedStorage

/// A replicated volume that this node reads or fills without a Pod. Bodies get the path of its
/// mounted file system, or of its device if it is a block volume.
package struct ReplicatedVolume: Sendable {
    /// On the VolumeAttachment of an import that has begun to write, and may be repeated.
    private static let begunAnnotation: String = "podmesh.io/import-begun"
    private static let stampKey: String = "podmesh.stamp"

    private let client: CephClient
    private let name: String
    package let image: String
    package let isBlock: Bool

    /// - Parameter name: of its PersistentVolume.
    package init(_ configuration: MachineConfiguration, name: String, image: String, isBlock: Bool)
    {
        client = CephClient(configuration)
        (self.name, self.image, self.isBlock) = (name, image, isBlock)
    }

    /// That of the VolumeAttachment that keeps Pods away until the volume is filled.
    package var importKey: ObjectKey {
        ObjectKey(.volumeAttachments, name: VolumeAttachment.importName(ofVolume: name))
    }

    private func importAttachment() async throws -> VolumeAttachment? {
        try await client.api.get(importKey).map(VolumeAttachment.init)
    }

    /// Whether an import has written to it, and not ended.
    package func isHalfFilled() async throws -> Bool {
        try await importAttachment()?.metadata.annotations[Self.begunAnnotation] != nil
    }

    package func hasData() async throws -> Bool {
        guard try await client.exists(image), try await !isHalfFilled() else { return false }
        return try await !client.isNew(image)
    }

    /// The last backup or restore that the image took part in.
    package func stamp() async throws -> String? {
        try await client.metadata(of: image)[Self.stampKey]?.string
    }

    package func setStamp(_ stamp: String) async throws {
        try await client.rbd(["image-meta", "set", image, Self.stampKey, stamp])
    }

    /// Fails this process' backups and restores of shared volumes: it cannot exit while one of them
    /// waits for `ceph-fuse`. Pods' mounts are elsewhere, and stay.
    package static func abortMounts(_ configuration: MachineConfiguration) {
        for name in SharedMount.names {
            let mount: SharedMount = SharedMount(name: name, files: CephClient(configuration).files)
            if mount.directory?.hasBytePrefix(CephFiles.run + "/") == true { mount.abortIfOwn() }
        }
    }

    private func lease(_ image: String) async throws -> ImageLease {
        // The daemon may be releasing what an interrupted command has left.
        for _ in 0..<20 {
            if let lease = try ImageLease(image, client: client) { return lease }
            try await Task.sleep(for: .milliseconds(500))
        }
        throw StorageError("a backup, export or import of the PVC is running; wait for it")
    }

    /// Removes what an interrupted run left. It fails if the snapshot is dropped meanwhile.
    ///
    /// - Parameter prepare: gets the function that takes the snapshot, and returns its result.
    package func withSnapshot<Value>(
        prepare: (() async throws -> String) async throws -> String,
        _ body: (String) async throws -> Value
    ) async throws -> Value {
        let lease: ImageLease = try await lease(PoolContents.clone(of: image))
        var snapshot: ExportSnapshot = ExportSnapshot(of: image, lease: lease)
        try await lease.unmap()
        try await snapshot.remove()
        let result: Value
        do {
            result = try await body(prepare { try await snapshot.open(isBlock: isBlock) })
            guard try await snapshot.isIntact() else { throw ExportSnapshot.dropped }
        } catch {
            let isIntact: Bool? = snapshot.wasMapped ? try? await snapshot.isIntact() : nil
            try? await lease.release()
            try? await snapshot.remove()
            throw isIntact == false ? ExportSnapshot.dropped : error
        }
        try await lease.release()
        // What was read is whole, and the coordinator sweeps what stays.
        try? await snapshot.remove()
        return result
    }

    /// Empties the volume, and has `body` write it. The VolumeAttachment stays for the caller to
    /// delete, also after a failure, so that no Pod starts on half of the data.
    ///
    /// - Parameter confirm: throws if the volume must not be written. It is called before the
    ///   volume is taken from another node's import, and again once this node holds it.
    package func fill(
        isRestore: Bool = false, confirm: (_ isAttached: Bool) async throws -> Void,
        _ body: (String) async throws -> Void
    ) async throws {
        let attachment: VolumeAttachment = try await attach(confirm)
        let lease: ImageLease = try await lease(image)
        try lease.note(attachmentUID: attachment.uid)
        if SharedVolumes.isShared(image) {
            return try await fillDirectory(lease, under: attachment, isRestore: isRestore, body)
        }
        let target: AttachedVolume = AttachedVolume(
            device: lease.device, attachment: importKey, attachmentUID: attachment.uid,
            directory: isBlock ? nil : lease.directory)
        do {
            try Folder.make(lease.directory)
            try await target.close()
            try await target.open(isFormatting: true)
            try await body(isBlock ? target.device.requirePath() : lease.directory)
        } catch {
            try? await target.close()
            try? await lease.release()
            throw error
        }
        try await target.close()
        try await lease.release()
    }

    private func fillDirectory(
        _ lease: ImageLease, under attachment: VolumeAttachment, isRestore: Bool,
        _ body: (String) async throws -> Void
    ) async throws {
        let target: AttachedDirectory = AttachedDirectory(
            image: image, client: client, attachment: importKey, attachmentUID: attachment.uid,
            directory: lease.directory)
        do {
            try Folder.make(lease.directory)
            try await target.close()
            // CephFS counts late. So the backup of a full volume holds more than its quota, and
            // the files that were just removed may still count.
            if isRestore { try await client.setQuota(of: image) { 2 * $0 + (1 << 30) } }
            try await target.open()
            try await target.removeContents()
            try await body(lease.directory)
            try await target.finish()
        } catch {
            _ = try? await target.close()
            try? await lease.release()
            try? await client.setQuota(of: image) { $0 }
            throw error
        }
        try await lease.release()
        try await client.setQuota(of: image) { $0 }
    }

    private func attach(_ confirm: (Bool) async throws -> Void) async throws -> VolumeAttachment {
        var attachment: VolumeAttachment = VolumeAttachment(
            driver: StorageCluster.driver, handle: image, persistentVolume: name,
            node: client.files.node)
        attachment.metadata.json["name"] = .string(importKey.name)
        let begun: JSON = [Self.begunAnnotation: "true"]
        let earlier: VolumeAttachment? = try await importAttachment()
        let isResumed: Bool = earlier?.metadata.annotations[Self.begunAnnotation] != nil
        try await confirm(false)
        if isResumed { attachment.metadata.json["annotations"] = begun }
        if let earlier, earlier.nodeName != client.files.node {
            // This blocklists that node's client.
            try await client.api.perform(.delete(importKey, uid: earlier.uid))
            try await poll(for: .minutes(4), or: "\(earlier.nodeName) still has the volume") {
                try await importAttachment()?.uid != earlier.uid
            }
        }
        try await client.api.perform(.create(.volumeAttachments, attachment.json))
        do {
            try await poll(for: .seconds(30), or: "the volume is still attached elsewhere") {
                attachment = try await importAttachment() ?? VolumeAttachment([:])
                return attachment.isAttached && attachment.nodeName == client.files.node
            }
            // The coordinator creates one that was lost.
            try await poll(
                for: .minutes(2), or: "the PVC has no image; see \"kubectl describe pvc\""
            ) {
                try await client.exists(image)
            }
            try await confirm(true)
        } catch  where !isResumed && attachment.nodeName == client.files.node {
            try await client.api.perform(.delete(importKey, uid: attachment.uid))
            throw error
        }
        try await client.api.perform(.patch(importKey, ["metadata": ["annotations": begun]]))
        return attachment
    }
}
