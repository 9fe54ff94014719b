import Base
import JSON
import Objects

/// Provisions, expands and reclaims replicated volumes.
///
/// Invariants:
/// 1. The images together never grow beyond ``StorageCluster/capacityBytes``.
/// 2. An image is removed only for a released PersistentVolume that the API is deleting. One that
///    no object names stays: a restored snapshot may have forgotten it.
package struct VolumePlanner {
    private let objects: StorageObjects
    private let cluster: StorageCluster
    private var images: [String: Int64]

    /// - Parameter images: the sizes of those that exist.
    package static func tasks(
        _ objects: StorageObjects, _ cluster: StorageCluster, images: [String: Int64]
    ) -> [StorageTask] {
        var planner: VolumePlanner = VolumePlanner(
            objects: objects, cluster: cluster, images: images)
        let volumes: [String?: [PersistentVolume]] = Dictionary(
            grouping: objects.volumes, by: \.claimUID)
        var tasks: [StorageTask?] = objects.volumes.map(planner.reclaim)
        for claim in objects.claims {
            if let volume = volumes[claim.uid]?.first {
                tasks.append(planner.expand(volume, for: claim))
            } else if claim.awaitsProvisioning {
                tasks.append(planner.provision(claim))
            }
        }
        return tasks.compactMap { $0 }
    }

    /// Returns why the image cannot have this size, or counts it.
    private mutating func allocate(_ image: String, bytes: Int64) -> String? {
        let more: Int64 = bytes - (images[image] ?? 0)
        let free: Int64 = max(0, cluster.capacityBytes - images.values.reduce(0, +))
        guard more <= free else {
            return "it needs \(sizeText(more)) of replicated storage, and \(sizeText(free)) are "
                + "free; run \"podmesh storage enable\" with a larger size on each storage node"
        }
        images[image] = max(bytes, images[image] ?? 0)
        return nil
    }

    private static func unsupported(_ claim: VolumeClaim, _ storage: StorageClass) -> String? {
        if let mode = claim.accessModes.first(where: { !$0.hasBytePrefix("ReadWriteOnce") }) {
            return "replicated volumes do not support \(mode); use ReadWriteOnce, or NFS"
        }
        let fields: [String] = ["dataSource", "dataSourceRef", "selector"]
        if let field = fields.first(where: { claim.spec[$0] != nil }) {
            return "replicated volumes do not support spec.\(field); create the PVC without it, "
                + "and use \"podmesh storage import\""
        }
        let isPlain: Bool = storage.parameters.allSatisfy {
            $0.key == "csi.storage.k8s.io/fstype" && $0.value == "ext4"
        }
        return isPlain ? nil : "StorageClass \(storage.name) has parameters; remove them"
    }

    private mutating func provision(_ claim: VolumeClaim) -> StorageTask? {
        guard let storage = objects.classes.first(where: { $0.name == claim.className }) else {
            return nil
        }
        let (name, bytes): (String, Int64) = ("pvc-\(claim.uid)", claim.requestedBytes)
        let failure: String = "ProvisioningFailed"
        if let message = Self.unsupported(claim, storage) ?? allocate(name, bytes: bytes) {
            return StorageTask(claim, or: failure, [.warn(reason: failure, message: message)])
        }
        var volume: JSON = ObjectKey(.persistentVolumes, name: name).emptyObject
        let driver: JSON = .string(StorageCluster.driver)
        volume["metadata"]?["annotations"] = [LocalProvisioner.provisionedBy: driver]
        volume["metadata"]?["finalizers"] = [.string(StorageTask.finalizer)]
        volume["spec"] = [
            "accessModes": .array(claim.accessModes.map(JSON.string)),
            "capacity": Self.capacity(bytes), "storageClassName": .string(storage.name),
            "persistentVolumeReclaimPolicy": storage.reclaimPolicy,
            "mountOptions": storage.mountOptions,
            "volumeMode": claim.isBlock ? "Block" : "Filesystem",
            "csi": ["driver": driver, "volumeHandle": .string(name)],
        ]
        volume["spec"]?["claimRef"] = [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "uid": .string(claim.uid),
            "namespace": .string(claim.namespace), "name": .string(claim.name),
        ]
        var steps: [StorageTask.Step] = [
            .createImage(name, bytes: bytes), .write(.create(.persistentVolumes, volume)),
        ]
        if let message = cluster.missingProtection {
            steps.append(.warn(reason: "VolumeNotProtected", message: message))
        }
        return StorageTask(claim, or: failure, steps)
    }

    private static func capacity(_ bytes: Int64) -> JSON {
        ["storage": .string("\(bytes >> 20)Mi")]
    }

    /// The kubelet grows the file system when it sees the larger PersistentVolume.
    private mutating func expand(_ volume: PersistentVolume, for claim: VolumeClaim) -> StorageTask?
    {
        let (bytes, failure): (Int64, String) = (claim.requestedBytes, "VolumeResizeFailed")
        guard let image = volume.image, bytes > volume.bytes else { return nil }
        let growth: [StorageTask.Step] =
            bytes > images[image] ?? 0 ? [.growImage(image, bytes: bytes)] : []
        if let message = allocate(image, bytes: bytes) {
            return StorageTask(claim, or: failure, [.warn(reason: failure, message: message)])
        }
        let write: ObjectWrite = volume.patch(["spec": ["capacity": Self.capacity(bytes)]])
        return StorageTask(claim, or: failure, growth + [.write(write)])
    }

    private func reclaim(_ volume: PersistentVolume) -> StorageTask? {
        guard let image = volume.image, volume.isReleased || volume.isBeingDeleted,
            !objects.claims.contains(where: { $0.uid == volume.claimUID }),
            !objects.attachments.contains(where: { $0.persistentVolumeName == volume.name })
        else { return nil }
        func hold(_ isHeld: Bool) -> StorageTask.Step {
            .write(volume.patch(["metadata": ["finalizers": volume.finalizers(withOurs: isHeld)]]))
        }
        // The first patch fails if the policy has been changed to Retain since.
        let steps: [StorageTask.Step]
        if !volume.isBeingDeleted {
            guard volume.isReclaimed else { return nil }
            steps = [hold(true), .write(.delete(volume.key, uid: volume.uid))]
        } else {
            guard volume.hasStorageFinalizer else { return nil }
            let isShared: Bool = objects.volumes.count { $0.image == image } > 1
            let isRemoved: Bool = volume.isReclaimed && volume.claimUID != nil && !isShared
            steps =
                (isRemoved ? [.write(volume.patch([:])), .removeImage(image)] : []) + [hold(false)]
        }
        return StorageTask(volume, or: "VolumeFailedDelete", steps)
    }
}
