import Base
import ClusterSetup
import Foundation
import HostSystem
import ReplicatedStorage

/// An image as a block device of this node: through the kernel's client or, where the kernel has
/// none, a loop device over qemu-storage-daemon's FUSE export.
struct RBDDevice: Sendable {
    let image: String
    let client: CephClient

    static let hasKernelClient: Bool =
        CephFiles.exists("/sys/bus/rbd") || (try? SystemCommand.run("modprobe", ["rbd"])) != nil

    /// The Debian packages that this node lacks to mount volumes.
    static var missingPackages: [String] {
        var needed: [(String, String)] = [("rbd", "ceph-common"), ("mkfs.ext4", "e2fsprogs")]
        if !hasKernelClient {
            needed.append(("qemu-storage-daemon", "qemu-system-common qemu-utils qemu-block-extra"))
        }
        return needed.filter { Programs.path(of: $0.0) == nil }.map(\.1)
    }

    /// Loop devices belong to no namespace, so their files' names must tell machines apart.
    private static let exports: String =
        "\(CephFiles.run)/\(line(of: "/proc/sys/kernel/random/boot_id") ?? "exports")"

    private static func line(of path: String) -> String? {
        (try? SystemFile.text(of: path)).map { String($0.prefix { $0 != "\n" }) }
    }

    /// The images that may be mapped.
    static var images: [String] { (try? Folder.list(exports)) ?? [] }

    private var file: String { "\(Self.exports)/\(image)" }

    private var attachmentFile: String { "\(CephFiles.run)/\(image).attachment" }
    private var mappingFile: String { "\(CephFiles.run)/\(image).mapping" }

    /// That of the VolumeAttachment under which the volume is open.
    var attachmentUID: String? { try? SystemFile.text(of: attachmentFile) }

    func setAttachmentUID(_ uid: String?) throws {
        guard let uid else { return try Folder.remove(attachmentFile) }
        try File(opening: attachmentFile, O_WRONLY | O_CREAT | O_TRUNC).write(Array(uid.utf8))
    }

    /// Tells this mapping of the image from earlier ones. Nil once its client is known to be gone.
    var mapping: String? { Self.line(of: mappingFile) }

    var hasDied: Bool { daemon.pid == nil && path?.hasBytePrefix("/dev/loop") == true }

    private var daemon: CephProcess { daemon(as: "") }

    private func daemon(as user: String) -> CephProcess {
        let settings: String = client.files.settings.replacing(",", with: ",,")
        return CephProcess(
            "client.\(image)",
            [
                "qemu-storage-daemon", "--blockdev",
                "driver=rbd,node-name=disk,pool=rbd,image=\(image),conf=\(settings),"
                    + "user=\(user),cache.direct=on,discard=unmap", "--export",
                "type=fuse,id=disk,node-name=disk,writable=on,allow-other=off,mountpoint=\(file)",
            ])
    }

    /// Nil while it is not mapped.
    var path: String? {
        let fsid: String? = client.files.cluster?.fsid
        return ((try? Folder.list("/sys/block")) ?? []).first { name in
            Self.line(of: "/sys/block/\(name)/loop/backing_file") == file
                || (Self.line(of: "/sys/block/\(name)/device/name") == image
                    && Self.line(of: "/sys/block/\(name)/device/cluster_fsid") == fsid)
        }.map { "/dev/\($0)" }
    }

    func requirePath() throws -> String {
        guard let path else { throw StorageError("image \(image) is not mapped") }
        return path
    }

    /// Each mapping is a client of its own, which can be blocklisted without the node's others.
    func map(as user: MountUser? = nil) async throws -> String {
        let user: MountUser = try user ?? client.files.requireCluster().imageUser
        return try await CephKeys(files: client.files).withKeyring(of: user) {
            try await map(withKeyOf: user)
        }
    }

    private func map(withKeyOf user: MountUser) async throws -> String {
        try Folder.make(Self.exports)
        _ = try File(opening: file, O_WRONLY | O_CREAT)
        try File(opening: mappingFile, O_WRONLY | O_CREAT | O_TRUNC)
            .write(Array(UUID().uuidString.utf8))
        if Self.hasKernelClient {
            // The kernel's client stalls for 24 s when the monitor that it talks to dies.
            let monitor: [String] =
                client.files.process(.monitor).pid == nil
                ? [] : ["-m", CephFiles.monitorAddress(client.files.address)]
            let options: String = "noshare,noudev,\(client.files.connectionMode)"
            try await client.rbd(
                ["map", "--id", user.id, "--options", options, image] + monitor,
                limit: .seconds(70))
        } else {
            try await daemon(as: user.id).start()
            let failure: String = "qemu-storage-daemon cannot open \(image); see \(daemon.log)"
            try await poll(for: .seconds(30), each: .milliseconds(20), or: failure) {
                try Mounts.has(file)
            }
            try await execute(["losetup", "--find", "--direct-io=on", file])
        }
        return try requirePath()
    }

    /// Returns whether a client was there and has finished all its writes.
    @discardableResult
    func unmap() async throws -> Bool {
        try setAttachmentUID(nil)
        let mapped: String? = path
        var isClean: Bool = mapped != nil
        if let mapped, !mapped.hasBytePrefix("/dev/loop") {
            try await unmapFromKernel()
        } else {
            if let mapped { try await execute(["losetup", "--detach", mapped]) }
            try await poll(for: .seconds(5), each: .milliseconds(20), or: "\(image) is in use") {
                path == nil
            }
            isClean = try await daemon.stop()
            try await Mounts.unmount(file)
        }
        for path in [file, mappingFile] { unlink(path) }
        return isClean
    }

    /// Programs that scan disks, such as udev, keep a device busy for a moment.
    private func unmapFromKernel() async throws {
        let deadline: Instant = .now + .seconds(20)
        let original: String? = mapping
        while let path {
            do {
                try await client.rbd(["unmap", "--options", "noudev", path])
                return
            } catch  where "\(error)".containsBytes("failed: (\(EBUSY))") && .now < deadline {
                try await Task.sleep(for: .milliseconds(500))
                // The kubelet may have taken the image over from an abandoned import.
                guard mapping == original else { throw error }
            }
        }
    }

    /// Makes the device as large as its image has become.
    func refreshSize() async throws {
        let path: String = try requirePath()
        guard path.hasBytePrefix("/dev/loop"), let bytes = try await client.size(of: image) else {
            return
        }
        try await execute(["truncate", "--size", ">\(bytes)", file])
        try await execute(["losetup", "--set-capacity", path])
    }
}
