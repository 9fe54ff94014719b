import Base
import Glibc
import HostFacts
import HostSystem
import Kubelet
import ReplicatedStorage

extension OSDDisk {
    /// Where partition tables, file systems and BlueStore have their labels.
    private static let headBytes: Int = 4 << 20

    static func size(ofDevice path: String) throws -> Int64 {
        let file: File = try File(opening: path, O_RDONLY)
        return withExtendedLifetime(file) { Int64(lseek(file.descriptor, 0, SEEK_END)) }
    }

    private static func head(of path: String) throws -> [UInt8] {
        let file: File = try File(opening: path, O_RDONLY)
        var bytes: [UInt8] = Array(repeating: 0, count: headBytes)
        let count: Int = withExtendedLifetime(file) { pread(file.descriptor, &bytes, headBytes, 0) }
        guard count == headBytes else { throw StorageError("cannot read 4 MiB from \(path)") }
        return bytes
    }

    /// By its label: after a reboot, a device's name may be another's.
    private static func holds(_ member: StorageMember?, _ path: String) -> Bool {
        guard let member, let head = try? head(of: path) else { return false }
        return head.starts(with: "bluestore block device\n\(member.uuid)\n".utf8)
    }

    /// Returns it with its size, or says why it cannot be this node's.
    func checked(_ files: CephFiles) async throws -> OSDDisk {
        let present: Int64 = files.member?.bytes ?? 0
        let (bytes, isSame): (Int64, Bool)
        var allocation: Int64 = 0
        if device.isEmpty {
            (bytes, isSame) = (self.bytes, FileTree.target(of: files.block) == nil)
            allocation = bytes - ((try? Self.size(ofDevice: files.block)) ?? 0)
        } else {
            isSame = Self.holds(files.member, device)
            if !isSame { try await Self.requireBlank(device) }
            bytes = try Self.size(ofDevice: device)
        }
        guard bytes >= StorageCluster.memberBytesMin else {
            throw StorageError("\(sizeText(bytes)) is too small; a storage node needs 2Gi")
        }
        guard present == 0 || (isSame && bytes >= present) else {
            throw StorageError(
                "this node's storage of \(sizeText(present)) can only grow; to shrink or move it, "
                    + "run \"podmesh storage disable\" first")
        }
        // Below 15% the kubelet evicts Pods, and below 5% the monitor stops.
        let directory: String = String(files.root.dropLastBytes("/ceph".utf8.count))
        let disk: MachineStatistics.FileSystem = MachineStatistics.FileSystem(of: directory)
        let spare: Int64 = disk.availableBytes - disk.capacityBytes / 100 * 16
        guard bytes == present || allocation <= spare else {
            throw StorageError(
                "\(directory) can spare only \(sizeText(max(0, spare))) before the node comes "
                    + "under disk pressure; choose a smaller size, or free space")
        }
        return OSDDisk(device: device, bytes: bytes)
    }

    private static func requireBlank(_ path: String) async throws {
        var status: stat = stat()
        guard path.hasBytePrefix("/"), stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFBLK
        else { throw StorageError("\(path) is no block device; see \"lsblk --paths\"") }
        guard (try? File(opening: path, O_RDONLY | O_EXCL)) != nil else {
            throw StorageError("\(path) is in use; choose another device")
        }
        guard try await execute(["wipefs", "--no-act", path]).isEmpty,
            try head(of: path) == Array(repeating: 0, count: headBytes)
        else {
            throw StorageError(
                "\(path) holds data; if you no longer need it, run \"wipefs --all \(path) && "
                    + "dd if=/dev/zero of=\(path) bs=4M count=1\"")
        }
    }

    /// Creates or grows the OSD's `block`. Since the command's check, a reboot may have given the
    /// device's name to another.
    func provide(_ files: CephFiles) async throws {
        if files.member?.hasOSD != true { try Self.erase(files) }
        guard try await checked(files) == self else {
            throw StorageError(
                "\(device) has another size now; run \"podmesh storage enable\" again")
        }
        try Folder.make(files.osd)
        guard !device.isEmpty else {
            try await execute(
                ["fallocate", "--length", "\(bytes)", files.block], limit: .minutes(30))
            return
        }
        let aliases: String? = try? await execute([
            "find", "-L", "/dev/disk/by-id", "-samefile", device,
        ])
        let stable: Substring = aliases?.splitBytes(separator: "\n").min() ?? device[...]
        try await execute(["ln", "-sfn", String(stable), files.block])
        try Folder.sync(files.osd, calls: DiskCalls())
    }

    /// Destroys this node's copies.
    static func erase(_ files: CephFiles) throws {
        if FileTree.target(of: files.block) != nil, holds(files.member, files.block) {
            try File(opening: files.block, O_WRONLY | O_SYNC)
                .write(Array(repeating: 0, count: headBytes))
        }
        try FileTree.remove(files.osd)
    }
}
