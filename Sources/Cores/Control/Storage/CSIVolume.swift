import JSON
import Objects

/// A PersistentVolume that a CSI driver provides. Several may name the same volume of the driver.
struct CSIVolume {
    let volume: VolumeRecord
    let source: CSIVolumeSource

    init?(_ volume: VolumeRecord) {
        guard let json = volume.record.parseSpec()["csi"] else { return nil }
        self.volume = volume
        source = CSIVolumeSource(json)
    }

    /// The same for all PersistentVolumes of one volume.
    var name: String { Node.volumeName(driver: source.driver, handle: source.handle) }

    func attachment(on node: String) -> ObjectKey {
        let name: String = VolumeAttachment.name(
            driver: source.driver, handle: source.handle, node: node)
        return ObjectKey(.volumeAttachments, name: name)
    }
}

extension ClusterState {
    func csiVolume(_ key: ObjectKey) -> CSIVolume? {
        record(key).flatMap { CSIVolume(VolumeRecord($0)) }
    }

    func csiVolume(of attachment: VolumeAttachment) -> CSIVolume? {
        attachment.persistentVolumeName.flatMap {
            csiVolume(ObjectKey(.persistentVolumes, name: $0))
        }
    }

    /// Nil unless PVC and volume name each other: anybody may name a volume in a PVC.
    func csiVolume(of claim: ClaimRecord) -> CSIVolume? {
        guard claim.isBound, let volume = volume(of: claim), volume.claimUID == claim.uid else {
            return nil
        }
        return CSIVolume(volume)
    }

    func csiVolumes(of pod: PodRecord) -> [CSIVolume] {
        pod.claims.compactMap(claim).compactMap(csiVolume(of:))
    }

    /// The bound Pods that use a volume, or may still. Being deleted does not mean stopped.
    func users(ofVolume name: String) -> [(pod: PodRecord, volume: CSIVolume)] {
        (csiVolumesByName[name] ?? []).sorted().compactMap { record($0) }
            .compactMap { VolumeRecord($0).claim.flatMap(claim) }
            .flatMap { claim -> [(pod: PodRecord, volume: CSIVolume)] in
                guard let volume = csiVolume(of: claim), volume.name == name else { return [] }
                return pods(using: claim.key).filter { $0.nodeName != nil && !$0.isFinished }
                    .map { ($0, volume) }
            }
    }

    func attachments(onNode name: String) -> [VolumeAttachment] {
        (attachmentsByNode[name] ?? []).sorted().compactMap { record($0) }
            .map { VolumeAttachment($0.parse()) }
    }

    func csiDriver(named name: String) -> CSIDriver {
        CSIDriver(record(ObjectKey(.csiDrivers, name: name))?.parse() ?? [:])
    }

    /// Whether a detach keeps a node from writing even if that node does not respond.
    func revokesAccess(driver name: String) -> Bool {
        name == CSIDriver.builtIn || csiDriver(named: name).revokesAccess
    }

    /// Whether a node that has lost its lease can be relied on to write no more to the volume. Its
    /// watchdog guards only volumes for one node.
    func losesAccess(to volume: CSIVolume, node name: String?) -> Bool {
        revokesAccess(driver: volume.source.driver)
            || (name.flatMap(node(named:))?.hasWatchdog == true
                && !AccessModes.areShared(volume.volume.accessModes))
    }

    /// Nil unless the driver has registered with the node's kubelet.
    func csiDriver(named name: String, on node: String) -> CSINode.Driver? {
        record(ObjectKey(.csiNodes, name: node))
            .flatMap { CSINode($0.parse()).drivers.first { $0.name == name } }
    }

    /// Whether the node lacks the driver for good, since a worker gets no key of Ceph (decision
    /// 61). The label alone does not tell, as an administrator can put it on a server.
    func isWithheld(driver: String, from name: String) -> Bool {
        driver == CSIDriver.builtIn && node(named: name)?.isWorker == true
            && csiDriver(named: driver, on: name) == nil
    }
}
