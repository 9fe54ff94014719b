import Base

/// Where a CSI volume is staged on the node, or published for one Pod. The shell records it on disk
/// before it calls the driver, so that a later daemon can undo the call without the API.
///
/// The paths are Kubernetes' own, whatever `kubelet.podDirectory` is: drivers' manifests mount
/// exactly these directories.
package struct CSIMountPoint: Sendable, Hashable {
    package static let root: String = "/var/lib/kubelet"
    /// Below the root; it holds the staging directories of each driver.
    package static let pluginDirectory: String = "plugins/kubernetes.io/csi"

    package var driver: String
    package var handle: String
    /// Of the PersistentVolume, or of an inline volume in its Pod.
    package var name: String
    /// Nil where the volume is staged.
    package var podUID: String?
    package var isBlock: Bool = false
    package var isInline: Bool = false
    /// The VolumeAttachment under which it was mounted; nil if the volume needs none.
    package var attachmentUID: String?

    package init(driver: String, handle: String, name: String, podUID: String?) {
        self.driver = driver
        self.handle = handle
        self.name = name
        self.podUID = podUID
    }

    /// The directory that holds the record.
    package func directory(in root: String = root) -> String {
        guard let podUID else {
            return "\(root)/\(Self.pluginDirectory)/\(driver)/\(Self.digest(handle))"
        }
        return "\(root)/pods/\(podUID)/volumes/kubernetes.io~csi/\(name)"
    }

    /// The staging path or the target path.
    package func path(in root: String = root) -> String {
        guard isBlock else {
            return directory(in: root) + (podUID == nil ? "/globalmount" : "/mount")
        }
        let devices: String = "\(root)/\(Self.pluginDirectory)/volumeDevices"
        return podUID.map { "\(devices)/publish/\(name)/\($0)" } ?? "\(devices)/staging/\(name)"
    }

    static func digest(_ text: String) -> String {
        SHA2.digest256(Array(text.utf8)).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
            .joined()
    }
}
