import Base
import Glibc
import HostSystem
import JSON
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// `podmesh storage export` and `import`: a PVC's files in a tar file, or a block volume's bytes.
package struct VolumeArchive: Sendable {
    /// On the VolumeAttachment of an import that has found its volume new, and may be repeated.
    private static let begunAnnotation: String = "podmesh.io/import-begun"

    private let client: CephClient
    private let claimKey: ObjectKey
    private let file: String

    private static let tar: [String] = [
        "tar", "--numeric-owner", "--xattrs", "--acls", "--force-local",
    ]

    package init(
        _ configuration: MachineConfiguration, claim: String, namespace: String, file: String
    ) throws {
        guard [claim, namespace].allSatisfy({ $0.wholeMatch(of: /[a-z0-9][-.a-z0-9]*/) != nil })
        else { throw StorageError("invalid PVC name or namespace; see \"kubectl get pvc -A\"") }
        client = CephClient(configuration)
        claimKey = ObjectKey(.persistentVolumeClaims, namespace: namespace, name: claim)
        self.file = file.hasBytePrefix("/") ? file : "./" + file
    }

    private func claim() async throws -> VolumeClaim {
        guard let json = try await client.api.get(claimKey) else {
            throw StorageError(
                "namespace \(claimKey.namespace) has no PVC \(claimKey.name); "
                    + "see \"kubectl get pvc -A\"")
        }
        return VolumeClaim(json)
    }

    private func volume() async throws -> PersistentVolume {
        var volume: PersistentVolume = PersistentVolume([:])
        try await poll(for: .seconds(30), or: "the PVC is not bound; see \"kubectl describe pvc\"")
        {
            let claim: VolumeClaim = try await claim()
            guard !claim.volumeName.isEmpty else { return false }
            let key: ObjectKey = ObjectKey(.persistentVolumes, name: claim.volumeName)
            volume = PersistentVolume(try await client.api.get(key) ?? [:])
            return volume.claimUID == claim.uid
        }
        return volume
    }

    private func localPath(of volume: PersistentVolume, _ claim: VolumeClaim) async throws -> String
    {
        guard let path = volume.localPath, !claim.isBlock else {
            throw StorageError("the PVC is neither replicated nor a local directory")
        }
        let node: JSON? = try await client.api.get(ObjectKey(.nodes, name: client.files.node))
        guard volume.isReachable(from: Node(node ?? [:])) else {
            throw StorageError(
                "run this on the node that \"kubectl describe pv \(volume.name)\" names")
        }
        return path
    }

    private func requireUnused() async throws {
        let pods: [Pod] = try await client.api.list(in: claimKey.namespace)
        let user: Pod? = pods.first { pod in
            !pod.isFinished && pod.nodeName != nil
                && pod.volumes.contains {
                    $0["persistentVolumeClaim"]?["claimName"]?.string == claimKey.name
                }
        }
        if let user {
            throw StorageError("Pod \(user.name) uses the PVC; scale its workload to zero")
        }
    }

    package func export() async throws {
        guard !CephFiles.exists(file) else { throw StorageError("\(file) exists; choose another") }
        let (claim, volume): (VolumeClaim, PersistentVolume) = try await (claim(), volume())
        let draft: String = file + ".part"
        unlink(draft)
        let output: File = try File(opening: draft, O_WRONLY | O_CREAT | O_EXCL)
        defer { unlink(draft) }
        func pack(_ source: String) async throws {
            let words: [String] =
                claim.isBlock
                ? ["dd", "if=\(source)", "of=\(draft)", "bs=4M", "conv=sparse"]
                : Self.tar + [
                    "--sparse", "--exclude=./lost+found", "-cf", draft, "-C", source, ".",
                ]
            try await execute(words, limit: .unhurried)
        }
        if let image = volume.image {
            try await withSnapshot(of: image, isBlock: claim.isBlock, pack)
        } else {
            try await requireUnused()
            try await pack(localPath(of: volume, claim))
        }
        try output.sync()
        try Folder.rename(draft, to: file, calls: DiskCalls())
    }

    private func lease(_ image: String) async throws -> ImageLease {
        // The daemon may be releasing what an interrupted command has left.
        for _ in 0..<20 {
            if let lease = try ImageLease(image, client: client) { return lease }
            try await Task.sleep(for: .milliseconds(500))
        }
        throw StorageError("another export or import of the PVC is running; wait for it")
    }

    /// Through a clone, because ext4 must replay its journal. Removes what an interrupted run left.
    private func withSnapshot(
        of image: String, isBlock: Bool, _ body: (String) async throws -> Void
    ) async throws {
        let lease: ImageLease = try await lease(PoolContents.clone(of: image))
        let (clone, snapshot): (String, String) = (
            lease.device.image, "\(image)@\(PoolContents.exportSnapshot)"
        )
        func removeClone() async throws {
            try await client.remove(clone)
            _ = try? await client.perform(.removeExportSnapshot(of: image))
        }
        try await lease.unmap()
        try await removeClone()
        do {
            try await client.rbd(["snap", "create", snapshot])
            try await client.rbd(["clone", snapshot, clone])
            let device: String = try await lease.device.map()
            try Folder.make(lease.directory)
            if !isBlock, try await !client.isNew(clone) {
                try await execute(["mount", "-t", "ext4", "-o", "ro", device, lease.directory])
            }
            try await body(isBlock ? device : lease.directory)
            // Fails if the clone was taken for an interrupted export's, and swept.
            _ = try await client.size(of: clone)
        } catch {
            try? await lease.release()
            try? await removeClone()
            throw error
        }
        try await lease.release()
        try await removeClone()
    }

    package func `import`() async throws {
        let claim: VolumeClaim = try await claim()
        _ = try File(opening: file, O_RDONLY)
        if !claim.isBlock {
            try await execute(
                Self.tar + ["--index-file=/dev/null", "-tf", file], limit: .unhurried)
        }
        if claim.volumeName.isEmpty {
            // A local volume is created where its first user is.
            let node: JSON = ["volume.kubernetes.io/selected-node": .string(client.files.node)]
            try await client.api.perform(.patch(claimKey, ["metadata": ["annotations": node]]))
        }
        let volume: PersistentVolume = try await volume()
        if let image = volume.image { return try await fill(image, of: volume, claim) }
        try await requireUnused()
        let path: String = try await localPath(of: volume, claim)
        try await execute(["mkdir", "--parents", path])
        guard try Folder.list(path).isEmpty else { throw Self.notEmpty }
        try await unpack(into: path)
    }

    private static let notEmpty: StorageError = StorageError(
        "the PVC has been used; import into a new one")

    private func unpack(into directory: String) async throws {
        try await execute(Self.tar + ["-xf", file, "-C", directory], limit: .unhurried)
        try await execute(["sync", "--file-system", directory], limit: .unhurried)
    }

    /// The VolumeAttachment stays after a failure, so that no Pod starts on half of the data.
    private func fill(_ image: String, of volume: PersistentVolume, _ claim: VolumeClaim)
        async throws
    {
        var attachment: VolumeAttachment = VolumeAttachment(
            driver: StorageCluster.driver, handle: image, persistentVolume: volume.name,
            node: client.files.node)
        attachment.metadata.json["name"] = .string(
            VolumeAttachment.importName(ofVolume: volume.name))
        let key: ObjectKey = attachment.key
        let earlier: VolumeAttachment = VolumeAttachment(try await client.api.get(key) ?? [:])
        let isResumed: Bool = earlier.metadata.annotations[Self.begunAnnotation] != nil
        if !isResumed { try await requireUnused() }
        try await client.api.perform(.create(.volumeAttachments, attachment.json))
        do {
            try await poll(for: .seconds(30), or: "the volume is still attached elsewhere") {
                attachment = VolumeAttachment(try await client.api.get(key) ?? [:])
                return attachment.isAttached
            }
            // The coordinator creates one that was lost.
            try await poll(
                for: .minutes(2), or: "the PVC has no image; see \"kubectl describe pvc\""
            ) {
                try await client.exists(image)
            }
            guard try await client.isNew(image) || isResumed else { throw Self.notEmpty }
        } catch  where !isResumed {
            try await client.api.perform(.delete(key))
            throw error
        }
        try await client.api.perform(
            .patch(key, ["metadata": ["annotations": [Self.begunAnnotation: "true"]]]))
        let lease: ImageLease = try await lease(image)
        try lease.note(attachmentUID: attachment.uid)
        let directory: String = lease.directory
        let target: AttachedVolume = AttachedVolume(
            device: lease.device, attachment: key,
            attachmentUID: attachment.uid, directory: claim.isBlock ? nil : directory)
        do {
            try Folder.make(directory)
            try await target.open()
            if claim.isBlock {
                let device: String = try target.device.requirePath()
                try await execute(
                    ["dd", "if=\(file)", "of=\(device)", "bs=4M", "conv=fsync"], limit: .unhurried)
            } else {
                try await unpack(into: directory)
            }
        } catch {
            try? await target.close()
            try? await lease.release()
            throw StorageError(
                "\(error)\nRepeat the import, or give it up with \"kubectl delete volumeattachment "
                    + "\(key.name)\"")
        }
        try await target.close()
        try await lease.release()
        try await client.api.perform(.delete(key))
    }
}
