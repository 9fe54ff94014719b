import Base
import JSON
import Objects

/// Provisions, expands and reclaims replicated volumes.
///
/// Invariants:
/// 1. The images together never grow beyond ``StorageCluster/capacityBytes``.
/// 2. An image is removed only for a released PersistentVolume that the API is deleting. One that
///    no object names stays: a restored snapshot may have forgotten it.
/// 3. A volume whose image is missing gets an empty one only while an import holds it.
package struct VolumePlanner {
    private let objects: StorageObjects
    private let cluster: StorageCluster
    private let pool: PoolContents
    private let node: String
    private var allocations: [String: Int64]
    /// A ReadWriteMany PVC that fits, and so needs the metadata servers.
    private var newShared: VolumeClaim?

    /// Whether the objects ask for anything, so that the pool is worth listing.
    static func hasWork(_ objects: StorageObjects, _ cluster: StorageCluster) -> Bool {
        !tasks(objects, cluster, PoolContents(names: [], details: []), on: "").isEmpty
    }

    /// - Parameters:
    ///   - expected: the images that had a PersistentVolume before the pool was listed.
    ///   - reserved: sizes that images may have been given since.
    package static func tasks(
        _ objects: StorageObjects, _ cluster: StorageCluster, _ pool: PoolContents,
        expected: Set<String> = [], reserved: [String: Int64] = [:], on node: String
    ) -> [StorageTask] {
        var planner: VolumePlanner = VolumePlanner(
            objects: objects, cluster: cluster, pool: pool, node: node,
            allocations: pool.allocations(objects).merging(reserved, uniquingKeysWith: max))
        let volumes: [String?: [PersistentVolume]] = Dictionary(
            grouping: objects.volumes, by: \.claimUID)
        var tasks: [StorageTask?] = objects.volumes.map(planner.reclaim)
        for claim in objects.claims {
            if let volume = volumes[claim.uid]?.first {
                tasks.append(
                    planner.replace(volume, for: claim) ?? planner.expand(volume, for: claim))
            } else if claim.awaitsProvisioning {
                tasks.append(planner.provision(claim))
            }
        }
        let hasShared: Bool = objects.images.union(pool.volumes)
            .contains(where: SharedVolumes.isShared)
        tasks.append(
            SharedVolumes.task(
                isWanted: hasShared || planner.newShared != nil, cluster,
                or: planner.newShared?.warning("ProvisioningFailed")))
        let excess: [String: Int64] = cluster.excess.filter { planner.allocations[$0.key] != nil }
        if let gone = cluster.excess.keys.filter({ excess[$0] == nil }).min() {
            let write: ObjectWrite = cluster.write(overrun: cluster.overrun, excess: excess)
            tasks.append(StorageTask(.image(gone), [.write(write)]))
        }
        let lost: [StorageTask] = objects.claims(missingFrom: pool, expected: expected).map {
            StorageTask($0.warning("VolumeDataLost", $0.lossProblem))
        }
        return tasks.compactMap { $0 } + lost
    }

    /// Returns why the image cannot have this size, or counts it.
    private mutating func allocate(_ image: String, bytes: Int64) -> String? {
        let growth: Int64 = bytes - (allocations[image] ?? 0)
        let more: Int64 = SharedVolumes.footprint(of: image, bytes: growth)
        let free: Int64 = cluster.freeBytes(beside: allocations, growing: image)
        guard more <= free else {
            let overhead: String = more > growth ? " (ReadWriteMany takes 25% extra)" : ""
            return "it needs \(sizeText(more)) of replicated storage\(overhead), and "
                + "\(sizeText(free)) are free; run \"podmesh storage enable\" with a larger size "
                + "on each storage node"
        }
        allocations[image] = max(bytes, allocations[image] ?? 0)
        return nil
    }

    /// Under another name until it is marked, so that no image in use is ever marked as new.
    private func creation(of image: String, bytes: Int64) -> [StorageAction] {
        // An earlier attempt may have been for a smaller request.
        guard !pool.volumes.contains(image) else { return growth(of: image, bytes: bytes) }
        let draft: String = PoolContents.draft(of: image, on: node)
        return (pool.leftovers[draft] == nil ? [] : [.removeImage(draft)])
            + SharedVolumes.provision(image, bytes: bytes)
            + [.createImage(draft, bytes: bytes), .renameImage(draft, to: image)]
    }

    private func growth(of image: String, bytes: Int64) -> [StorageAction] {
        (bytes > pool.sizes[image] ?? 0 ? [.growImage(image, bytes: bytes)] : [])
            + SharedVolumes.provision(image, bytes: bytes)
    }

    private mutating func replace(_ volume: PersistentVolume, for claim: VolumeClaim)
        -> StorageTask?
    {
        let name: String = VolumeAttachment.importName(ofVolume: volume.name)
        guard let image = volume.image, !pool.volumes.contains(image),
            objects.attachments.contains(where: { $0.name == name && $0.isAttached })
        else { return nil }
        let failure: String = "ProvisioningFailed"
        if let message = allocate(image, bytes: volume.bytes) {
            return StorageTask(claim.warning(failure, message))
        }
        return StorageTask(
            .image(image), or: claim.warning(failure), creation(of: image, bytes: volume.bytes))
    }

    private func unsupported(_ claim: VolumeClaim, _ storage: StorageClass) -> String? {
        if !claim.isShared, claim.accessModes.contains("ReadOnlyMany") {
            return "replicated volumes support ReadOnlyMany only together with ReadWriteMany"
        }
        if claim.isShared, claim.isBlock {
            return "a replicated ReadWriteMany volume needs the volumeMode Filesystem"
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
        let (name, bytes): (String, Int64) = (claim.imageName, claim.requestedBytes)
        let failure: String = "ProvisioningFailed"
        if let message = unsupported(claim, storage) ?? allocate(name, bytes: bytes) {
            return StorageTask(claim.warning(failure, message))
        }
        if claim.isShared {
            newShared = claim
            guard cluster.isSharing else { return nil }
            if cluster.metadataServerCount == 0, let message = cluster.missingMetadataServers {
                return StorageTask(claim.warning(failure, message))
            }
        }
        var volume: JSON = ObjectKey(.persistentVolumes, name: "pvc-\(claim.uid)").emptyObject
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
        if claim.isShared { volume["spec"]?["csi"]?["fsType"] = .string(SharedVolumes.fsType) }
        volume["spec"]?["claimRef"] = [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "uid": .string(claim.uid),
            "namespace": .string(claim.namespace), "name": .string(claim.name),
        ]
        var actions: [StorageAction] =
            creation(of: name, bytes: bytes) + [.write(.create(.persistentVolumes, volume))]
        if let message = cluster.missingProtection {
            actions.append(.warn(claim.warning("VolumeNotProtected", message)))
        }
        return StorageTask(.image(name), or: claim.warning(failure), actions)
    }

    private static func capacity(_ bytes: Int64) -> JSON {
        ["storage": .string("\(bytes >> 20)Mi")]
    }

    /// The part of Kubernetes' external-resizer. The kubelet then grows the file system.
    private mutating func expand(_ volume: PersistentVolume, for claim: VolumeClaim) -> StorageTask?
    {
        guard let image = volume.image else { return nil }
        let (failure, growing): (String, String) = (
            "VolumeResizeFailed", "ControllerResizeInProgress"
        )
        func report(_ status: String, bytes: Int64) -> StorageAction {
            let fields: JSON = [
                "allocatedResources": Self.capacity(bytes),
                "allocatedResourceStatuses": ["storage": .string(status)],
            ]
            return .write(claim.patch(["status": fields], subresource: "status"))
        }
        let bytes: Int64 = max(claim.requestedBytes, claim.allocatedBytes ?? 0)
        guard bytes > volume.bytes else {
            guard claim.resizeStatus == growing else { return nil }
            return StorageTask(
                .image(image), or: claim.warning(failure),
                [report("NodeResizePending", bytes: volume.bytes)])
        }
        if let message = allocate(image, bytes: bytes) {
            return StorageTask(claim.warning(failure, message))
        }
        let write: ObjectWrite = volume.patch(["spec": ["capacity": Self.capacity(bytes)]])
        return StorageTask(
            .image(image), or: claim.warning(failure),
            [report(growing, bytes: bytes)] + growth(of: image, bytes: bytes) + [.write(write)])
    }

    private func reclaim(_ volume: PersistentVolume) -> StorageTask? {
        guard let image = volume.image, volume.isReleased || volume.isBeingDeleted,
            !objects.claims.contains(where: { $0.uid == volume.claimUID }),
            !objects.attachments.contains(where: { $0.persistentVolumeName == volume.name })
        else { return nil }
        func hold(_ isHeld: Bool) -> StorageAction {
            .write(volume.patch(["metadata": ["finalizers": volume.finalizers(withOurs: isHeld)]]))
        }
        // The first patch fails if the policy has been changed to Retain since.
        let steps: [StorageAction]
        if !volume.isBeingDeleted {
            guard volume.isReclaimed else { return nil }
            steps = [hold(true), .write(.delete(volume.key, uid: volume.uid))]
        } else {
            guard volume.hasStorageFinalizer else { return nil }
            let isShared: Bool = objects.volumes.count { $0.image == image } > 1
            let isRemoved: Bool = volume.isReclaimed && volume.claimUID != nil && !isShared
            var removal: [StorageAction] = [
                .write(volume.patch([:])), .removeImage(PoolContents.clone(of: image)),
                .removeImage(image),
            ]
            if SharedVolumes.isShared(image) { removal.insert(.removeDirectory(image), at: 1) }
            steps = (isRemoved ? removal : []) + [hold(false)]
        }
        return StorageTask(.image(image), or: volume.warning("VolumeFailedDelete"), steps)
    }
}
