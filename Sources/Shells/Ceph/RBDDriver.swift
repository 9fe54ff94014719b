import Base
import ContainerRuntime
import Glibc
import HostFacts
import HostSystem
package import Kubelet
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// The CSI node service of replicated volumes.
package struct RBDDriver: BuiltInDriver {
    private let client: CephClient

    package init(_ configuration: MachineConfiguration) { client = CephClient(configuration) }

    package var plugin: CSIPlugin {
        var plugin: CSIPlugin = CSIPlugin(
            name: StorageCluster.driver, endpoint: "built-in:rbd", nodeID: client.files.node)
        plugin.capabilities = [.staging, .statistics, .expansion, .singleNodeMultiWriter]
        return plugin
    }

    package var isAvailable: Bool {
        CephFiles.exists(client.files.settings) && RBDDevice.missingPackages.isEmpty
    }

    private func volume(at point: CSIMountPoint) throws -> AttachedVolume {
        guard PersistentVolume.isImageName(point.handle), let uid = point.attachmentUID else {
            throw StorageError("replicated volumes need a PVC and a VolumeAttachment")
        }
        let name: String = VolumeAttachment.name(
            driver: point.driver, handle: point.handle, node: client.files.node)
        return AttachedVolume(
            device: RBDDevice(image: point.handle, client: client),
            attachment: ObjectKey(.volumeAttachments, name: name), attachmentUID: uid,
            directory: point.isBlock ? nil : point.path())
    }

    /// Nil unless the volume is a directory of CephFS.
    private func directory(at point: CSIMountPoint) throws -> AttachedDirectory? {
        guard SharedVolumes.isShared(point.handle) else { return nil }
        let volume: AttachedVolume = try volume(at: point)
        return AttachedDirectory(
            image: point.handle, client: client, attachment: volume.attachment,
            attachmentUID: volume.attachmentUID, directory: point.path())
    }

    package func mount(_ call: CSICall) async throws {
        let volume: AttachedVolume = try volume(at: call.point)
        let shared: AttachedDirectory? = try directory(at: call.point)
        let fsType: String = shared == nil ? "ext4" : SharedVolumes.fsType
        guard ["", fsType].contains(call.fsType) else {
            throw StorageError("this volume has the fsType \(fsType), not \(call.fsType)")
        }
        guard shared == nil || !call.point.isBlock else {
            throw StorageError("a ReadWriteMany volume needs the volumeMode Filesystem")
        }
        guard let staging = call.staging else {
            let options: [String] = call.mountFlags.filter { !$0.isEmpty }
            do {
                try await shared?.requireSafeClient()
                if let shared { return try await shared.open(mountOptions: options) }
                return try await volume.open(mountOptions: options)
            } catch {
                // Not final, so that the kubelet unstages what may be mapped.
                throw RuntimeError(.unavailable, "\(error)")
            }
        }
        let target: String = call.point.path()
        guard try !Mounts.has(target) else { return }
        var source: String = staging.path()
        if call.point.isBlock {
            source = try volume.device.requirePath()
            _ = try File(opening: target, O_WRONLY | O_CREAT)
        } else {
            guard try Mounts.has(source) else { throw StorageError("\(source) is not mounted") }
            try Folder.make(target)
        }
        try await execute(["mount", "-o", call.isReadOnly ? "bind,ro" : "bind", source, target])
    }

    package func unmount(_ point: CSIMountPoint) async throws {
        guard point.podUID == nil else { return try await Mounts.unmount(point.path()) }
        if let shared = try directory(at: point) {
            try await shared.close()
        } else {
            try await volume(at: point).close()
        }
    }

    package func expand(_ call: CSICall) async throws {
        // The metadata server tells its clients of a new quota.
        guard !SharedVolumes.isShared(call.point.handle) else { return }
        let device: RBDDevice = try volume(at: call.point).device
        try await device.refreshSize()
        guard !call.point.isBlock else { return }
        try await execute(["resize2fs", device.requirePath()], limit: .minutes(30))
    }

    package func statistics(_ call: CSICall) async throws -> MachineStatistics.FileSystem {
        let path: String = call.point.path()
        if SharedVolumes.isShared(call.point.handle) { return try await Self.usage(ofShared: path) }
        return try await onThreadOfItsOwn {
            guard call.point.isBlock else { return MachineStatistics.FileSystem(of: path) }
            var figures: MachineStatistics.FileSystem = MachineStatistics.FileSystem()
            figures.capacityBytes = try OSDDisk.size(ofDevice: path)
            return figures
        }
    }

    /// Read in another process, for the reason that ``VolumeHelper`` gives. With `ceph-fuse`, it
    /// returns only once Ceph responds.
    private static func usage(ofShared path: String) async throws -> MachineStatistics.FileSystem {
        let text: String = try await execute(
            ["stat", "--file-system", "--printf", "%S %b %a %c", path])
        let numbers: [UInt64] = text.splitBytes(separator: " ").compactMap { UInt64($0) }
        guard numbers.count == 4 else { throw StorageError("cannot read the usage of \(path)") }
        var figures: MachineStatistics.FileSystem = MachineStatistics.FileSystem()
        figures.capacityBytes = DiskUsage.bytes(of: numbers[1], each: numbers[0])
        figures.availableBytes = DiskUsage.bytes(of: numbers[2], each: numbers[0])
        // ceph-fuse gives the volume's files as the total. The kernel's client does not count them.
        let files: Int64 = Int64(clamping: numbers[3])
        guard files > 0 else { return figures }
        figures.inodes = SharedVolumes.filesMax(bytes: figures.capacityBytes)
        figures.inodesFree = max(0, figures.inodes - files)
        return figures
    }
}
