import Base
import Glibc
import HostSystem
import Kubelet

/// Makes a ``LocalMount``. Everything here blocks.
struct LocalVolume {
    private static let sampleBytes: Int = 1 << 20
    private static let samplesMax: Int = 1_024

    private let mount: LocalMount

    init(_ mount: LocalMount) { self.mount = mount }

    func prepare() throws {
        guard try PodFiles.mountPoints(below: mount.path).isEmpty else { return }
        try PodFiles.makeDirectories(PodFiles.parent(of: mount.path), mode: 0o750)
        guard (try? PodFiles.status(mount.source).kind) != S_IFBLK else { return try mountDevice() }
        try HostPath.check(mount.source, type: "Directory")
        // Unlike through a bind mount, no recursive removal reaches the data through a link.
        guard symlink(mount.source, mount.path) == 0 || errno == EEXIST else {
            throw SystemError("link \(mount.path)")
        }
    }

    /// Always writable, since Pods share the file system; their containers' mounts say read-only.
    private func mountDevice() throws {
        let type: String = mount.fileSystem.isEmpty ? "ext4" : mount.fileSystem
        guard DNSName.isSubdomain(type) else {
            throw Kubelet.RuntimeError(.invalidArgument, "\(mount.source) has an invalid fsType")
        }
        let device: File = try File(opening: mount.source, O_RDONLY)
        defer { withExtendedLifetime(device) {} }
        // Against another Pod that formats it.
        guard flock(device.descriptor, LOCK_EX) == 0 else {
            throw SystemError("lock \(mount.source)")
        }
        if mount.mayFormat, try isBlank(device) {
            try SystemCommand.run("mkfs", ["-t", type, mount.source], limit: .minutes(30))
        }
        unlink(mount.path)
        try PodFiles.makeDirectories(mount.path, mode: 0o750)
        let options: [String] = [
            "-t", mount.fileSystem.isEmpty ? "auto" : type,
            "-o", (["defaults"] + mount.options).joined(separator: ","),
        ]
        do {
            try SystemCommand.run("mount", options + ["--", mount.source, mount.path])
        } catch {
            throw Kubelet.RuntimeError(
                .other,
                "cannot mount \(mount.source), and only a device that reads as zeros is formatted; "
                    + "if its data may go, run \"mkfs -t \(type) \(mount.source)\": "
                    + (error.underlying ?? ""))
        }
    }

    /// Data need not have a signature. Reads all of a small device, and samples of a large one.
    private func isBlank(_ device: File) throws -> Bool {
        let size: Int = lseek(device.descriptor, 0, SEEK_END)
        let zeros: [UInt8] = Array(repeating: 0, count: Self.sampleBytes)
        var sample: [UInt8] = zeros
        let step: Int = max(Self.sampleBytes, size / Self.samplesMax)
        for offset in [max(0, size - Self.sampleBytes)] + stride(from: 0, to: size, by: step) {
            let count: Int = pread(device.descriptor, &sample, Self.sampleBytes, offset)
            guard count == min(Self.sampleBytes, size - offset) else {
                throw SystemError("read \(mount.source)")
            }
            if memcmp(sample, zeros, count) != 0 { return false }
        }
        return size > 0
    }
}
