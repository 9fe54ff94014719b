import JSON
import Objects

/// How an administrator's `local` PersistentVolume gets into a Pod's directory.
package struct LocalMount: Sendable, Equatable {
    /// A directory or a block device.
    package let source: String
    package let path: String
    /// Of a device; empty for whichever it has, and ext4 on a blank one.
    package var fileSystem: String = ""
    package var options: [String] = []
    package var mayFormat: Bool = true

    package init(source: String, path: String) { (self.source, self.path) = (source, path) }

    init(_ volume: ClaimedVolume, at location: VolumeLocation) {
        self.init(source: volume.path ?? "", path: location.path)
        fileSystem = volume.spec["local"]?["fsType"]?.string ?? ""
        (options, mayFormat) = (volume.spec["mountOptions"].strings, !location.isReadOnly)
    }
}
