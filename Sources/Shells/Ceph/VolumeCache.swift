package import Base
import HostSystem
import Kubelet
package import NodeConfiguration
import Objects
import ReplicatedStorage

/// What this node's Pods have written to a replicated volume, and Ceph does not have yet.
package struct VolumeCache: Sendable {
    package static let flushMax: Span = .minutes(5)

    private let device: RBDDevice
    private let isBlock: Bool

    package init(_ configuration: MachineConfiguration, image: String, isBlock: Bool) {
        device = RBDDevice(image: image, client: CephClient(configuration))
        self.isBlock = isBlock
    }

    /// Hangs while Ceph does.
    ///
    /// `ceph-fuse` keeps its own buffers. It adds them to a snapshot that is taken meanwhile, whose
    /// readers wait for that.
    package func flush() async throws {
        guard PersistentVolume.isImageName(device.image) else {
            throw StorageError("the volume has no valid image name")
        }
        if isBlock {
            if let path = device.path { try await execute(["sync", path], limit: Self.flushMax) }
            return
        }
        let staging: String = CSIMountPoint(
            driver: StorageCluster.driver, handle: device.image, name: "", podUID: nil
        ).path()
        for _ in 0..<120 {
            if try Mounts.has(staging) {
                try await execute(["sync", "--file-system", staging], limit: Self.flushMax)
                if try Mounts.has(staging) { return }
            }
            // An unmount leaves the list of mounts before it has written the cache.
            guard device.attachmentUID != nil else { return }
            try await Task.sleep(for: .milliseconds(500))
        }
        throw StorageError("the volume is still being unmounted")
    }
}
