import Base
import Glibc
import HostSystem
import ReplicatedStorage

/// An export's or import's use of an image on this node: a locked file. If the command is killed,
/// the file stays without its lock, and the daemon releases the image.
struct ImageLease {
    private static let suffix: String = ".command"

    let device: RBDDevice
    private let lock: File

    var mount: SharedMount { SharedMount(name: device.image, files: device.client.files) }

    /// Where the command mounts it.
    var directory: String {
        "\(CephFiles.run)/\(device.image)" + (device.image.containsBytes(".") ? "" : ".import")
    }

    /// Nil while another has it.
    init?(_ image: String, client: CephClient) throws {
        guard let lock = try CephFiles.lock(image + Self.suffix) else { return nil }
        (self.lock, device) = (lock, RBDDevice(image: image, client: client))
    }

    /// Exports of 0.15.0 have left clones mapped without a file.
    static var abandoned: [String] {
        let leased: [String] = ((try? Folder.list(CephFiles.run)) ?? [])
            .filter { $0.hasByteSuffix(suffix) }.map { String($0.dropLastBytes(suffix.utf8.count)) }
        return Set(leased + RBDDevice.images.filter { $0.containsBytes(".") }).sorted().filter {
            guard let file = try? File(opening: "\(CephFiles.run)/\($0)\(suffix)", O_RDONLY) else {
                return $0.containsBytes(".")
            }
            return withExtendedLifetime(file) { flock(file.descriptor, LOCK_SH | LOCK_NB) == 0 }
        }
    }

    /// Notes under which VolumeAttachment an import maps the image.
    func note(attachmentUID: String) throws {
        try lock.truncate(to: 0)
        try lock.write(Array(attachmentUID.utf8))
    }

    /// The kubelet may have mapped the image since an import was given up.
    func unmap() async throws {
        // The kernel's client would wait for a Ceph that has cut it off.
        if mount.directory == directory { try await mount.unmount(isForced: !mount.usesFUSE) }
        try await Mounts.unmount(directory)
        let own: String = String(decoding: try lock.read(), as: UTF8.self)
        if device.attachmentUID ?? own == own { try await device.unmap() }
    }

    func release() async throws {
        try await unmap()
        rmdir(directory)
        unlink("\(CephFiles.run)/\(device.image)\(Self.suffix)")
    }
}
