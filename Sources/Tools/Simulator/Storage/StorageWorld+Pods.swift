import Base
import JSON
import Objects
import ReplicatedStorage

/// A volume that a kubelet has asked the driver to stage.
struct ModelClient {
    let image: String
    let attachment: VolumeAttachment
    /// Nil until the image is mapped.
    var address: String?
    var user: CephUser?
    var watchersBefore: [String] = []
    /// What is left of ``AttachmentPlanner/admission(under:before:after:)``; nil before it.
    var admission: [StorageAction]?
    var isOpen: Bool = false
    var isDead: Bool = false
}

/// The controllers and kubelets around storage. They are less careful than the real ones: a volume
/// may be asked for on two nodes at once, and a node may go on writing after it is detached.
extension StorageWorld {
    mutating func createClaim(_ name: String, mebibytes: Int, isShared: Bool = false) {
        let annotations: JSON = [
            "volume.kubernetes.io/storage-provisioner": .string(StorageCluster.driver)
        ]
        let spec: JSON = [
            "storageClassName": .string(StorageCluster.className),
            "accessModes": [isShared ? "ReadWriteMany" : "ReadWriteOnce"],
            "resources": ["requests": ["storage": .string("\(mebibytes)Mi")]],
        ]
        let metadata: JSON = [
            "name": .string(name), "namespace": "default", "annotations": annotations,
        ]
        api.apply(.create(.persistentVolumeClaims, ["metadata": metadata, "spec": spec]))
    }

    /// The nodes of the PVC's Pods. A shared one has a second Pod, on the next node.
    func hosts(of claim: VolumeClaim) -> [Int] {
        placements[claim.name].map { claim.isShared ? [$0, ($0 + 1) % nodes.count] : [$0] } ?? []
    }

    mutating func runControllers() {
        let objects: StorageObjects = api.view.objects
        for volume in objects.volumes {
            guard let claim = objects.claims.first(where: { $0.uid == volume.claimUID }) else {
                api.apply(.patch(volume.key, ["status": ["phase": "Released"]]))
                continue
            }
            if claim.volumeName.isEmpty {
                api.apply(.patch(claim.key, ["spec": ["volumeName": .string(volume.name)]]))
            }
            guard let image = volume.image else { continue }
            for index in hosts(of: claim) {
                let attachment: VolumeAttachment = VolumeAttachment(
                    driver: StorageCluster.driver, handle: image, persistentVolume: volume.name,
                    node: nodes[index].name)
                api.apply(.create(.volumeAttachments, attachment.json))
            }
        }
        for attachment in objects.attachments where attachment.hasDerivedName {
            let claim: VolumeClaim? = objects.claims.first {
                $0.volumeName == attachment.persistentVolumeName
            }
            let names: [String] = (claim.map { hosts(of: $0) } ?? []).map { nodes[$0].name }
            if !names.contains(attachment.nodeName), random.chance(0.3) {
                api.apply(.delete(attachment.key))
            }
        }
    }

    /// Takes each of the node's volumes one step further.
    mutating func runKubelet(_ index: Int) {
        guard nodes[index].core != nil else { return }
        let own: [VolumeAttachment] = nodes[index].view.objects.attachments.filter {
            $0.nodeName == nodes[index].name && $0.hasDerivedName && $0.isAttached
                && !$0.isBeingDeleted
        }
        for attachment in own {
            let volume: PersistentVolume? = nodes[index].view.objects.volumes.first {
                $0.name == attachment.persistentVolumeName
            }
            guard let image = volume?.image ?? attachment.persistentVolumeName,
                !nodes[index].clients.contains(where: { $0.image == image })
            else { continue }
            nodes[index].clients.append(ModelClient(image: image, attachment: attachment))
        }
        for place in nodes[index].clients.indices.reversed() {
            var client: ModelClient = nodes[index].clients[place]
            let isWanted: Bool = own.contains { $0.uid == client.attachment.uid }
            if !isWanted, random.chance(0.2) {
                close(nodes[index].clients.remove(at: place), on: index)
            } else if !client.isOpen {
                let isGoingOn: Bool = (try? open(&client, on: index)) != nil
                nodes[index].clients[place] = client
                if !isGoingOn { close(nodes[index].clients.remove(at: place), on: index) }
            }
        }
    }

    private func current(_ attachment: VolumeAttachment, from index: Int) -> VolumeAttachment? {
        api[attachment.key].map(VolumeAttachment.init)
            .flatMap { $0.uid == attachment.uid && !isIsolated(index) ? $0 : nil }
    }

    private mutating func open(_ client: inout ModelClient, on index: Int) throws(StorageError) {
        guard reachesCeph(index), ceph.serves, let image = ceph.images[client.image] else {
            throw StorageError("cannot open the image")
        }
        let isShared: Bool = SharedVolumes.isShared(client.image)
        guard !isShared || (servesMetadata && ceph.shared.quotas[client.image] != nil) else {
            throw StorageError("cannot mount the directory")
        }
        guard let address = client.address else {
            client.user = try provideUser(of: client.image, on: index)
            let address: String = "\(nodes[index].address):0/\(random.below(1 << 40) + 1)"
            (client.address, client.watchersBefore) = (address, image.watchers)
            if !isShared { ceph.images[client.image]?.watchers.append(address) }
            return
        }
        guard let admission = client.admission else {
            client.admission = current(client.attachment, from: index).flatMap {
                AttachmentPlanner.admission(
                    under: $0, before: client.watchersBefore,
                    after: isShared ? [address] : image.watchers,
                    user: MountUser(name: client.user?.name ?? ""))
            }
            guard client.admission != nil else { throw StorageError("no longer attached") }
            return
        }
        guard let action = admission.first else {
            client.isOpen = true
            nodes[index].clientRecords.insert(address)
            guard !ceph.blocklist.contains(address) else { return }
            ceph.images[client.image]?.isNew = false
            if isShared {
                ceph.shared.sessions[address] = client.image
                ceph.shared.filled.insert(client.image)
            }
            let volume: PersistentVolume? = api.view.objects.volumes.first {
                $0.image == client.image
            }
            if let uid = volume?.claimUID { written[uid] = client.image }
            return
        }
        _ = try perform(action, on: index)
        client.admission?.removeFirst()
    }

    private mutating func close(_ client: ModelClient, on index: Int) {
        guard let address = client.address else { return }
        unwatch(address)
        if !client.isDead { ceph.shared.sessions[address] = nil }
        guard client.isOpen, !client.isDead,
            let attachment = current(client.attachment, from: index)
        else { return }
        api.apply(AttachmentPlanner.record([], in: attachment))
    }
}
