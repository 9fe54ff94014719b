import BackupPlan
import Base
import ContainerRuntime
import CoreFoundation
import Foundation
import HostSystem
package import NodeConfiguration
import Objects

/// What a node's one run at a time uses of the machine: a cgroup, a mount point, restic's cache and
/// a directory to restore or copy into.
package enum BackupWorkspace {
    static let directory: String = "/run/podmesh/backup"
    private static let mountPoint: String = "\(directory)/\(ResticProcess.volumeName)"
    /// `MS_NOSYMFOLLOW` and `ST_NOSYMFOLLOW`, since Linux 5.10.
    private static let noSymlinks: (mount: Int, status: UInt) = (0x100, 0x2000)

    static func cache(of configuration: MachineConfiguration) -> String {
        "\(configuration.dataDirectory)/restic-cache"
    }

    /// Beside the volumes, so that one can be renamed into place.
    static func staging(in volumeDirectory: String) -> String {
        "\(volumeDirectory)/\(LocalProvisioner.volumePrefix)restoring"
    }

    /// Returns how many bytes are then free there.
    @discardableResult
    static func clearStaging(in volumeDirectory: String) throws -> Int {
        try SystemCommand.run("mkdir", ["--parents", volumeDirectory])
        try FileTree.remove(staging(in: volumeDirectory))
        return FileSystemHealth.freeBytes(at: volumeDirectory) ?? .max / 2
    }

    /// A supervisor that also stops the work before it fills that disk.
    static func watchingSpace(
        in path: String, reserve: Int = BackupDirectory.reserveBytes,
        _ other: @escaping ResticProcess.Supervisor = { _, _ in }
    ) -> ResticProcess.Supervisor {
        { read, written in
            try other(read, written)
            guard FileSystemHealth.freeBytes(at: path) ?? .max < reserve else { return }
            throw BackupError.failed("the disk of \(path) is nearly full; free space on it")
        }
    }

    /// What optional copies leave free in a directory. The kubelet evicts Pods when less than 15%
    /// of its disk, or of 64 GiB, is free.
    package static func reserveBytes(in path: String, _ configuration: MachineConfiguration) -> Int
    {
        var status: statvfs = statvfs()
        guard isOnOneDisk(path, configuration.dataDirectory), statvfs(path, &status) == 0 else {
            return BackupDirectory.reserveBytes
        }
        return min(Int(clamping: status.f_blocks &* status.f_frsize), 64 << 30) / 100 * 15
            + (64 << 20)
    }

    static func isOnOneDisk(_ first: String, _ second: String) -> Bool {
        var (one, other): (stat, stat) = (stat(), stat())
        return stat(first, &one) == 0 && stat(second, &other) == 0 && one.st_dev == other.st_dev
    }

    /// Pruning and checks hold the whole index in memory, so by default they get half of what is
    /// available.
    static func memoryMegabytes(_ settings: ResticSettings, holdsIndex: Bool) -> Int {
        guard holdsIndex, !settings.isSet(.memoryMegabytes),
            let text = try? SystemFile.text(of: "/proc/meminfo"),
            let kilobytes = text.firstMatch(of: /MemAvailable: *(\d+)/).flatMap({ Int($0.1) })
        else { return settings[.memoryMegabytes] }
        return max(settings[.memoryMegabytes], kilobytes >> 11)
    }

    private static func makeDirectory() throws {
        for path in ["/run/podmesh", directory] { try Folder.make(path) }
    }

    /// Runs `body` with the parent of a mount of the volume, on which the kernel follows no
    /// symbolic link. restic follows none that it sees, but a Pod can swap one in just after.
    static func withVolume<Value>(
        _ path: String, isReadOnly: Bool, _ body: (String) throws -> Value
    ) throws -> Value {
        try makeDirectory()
        try Folder.make(mountPoint)
        unmount()
        guard mount(path, mountPoint, nil, UInt(MS_BIND), nil) == 0 else {
            throw ShellError.system("open the volume's directory \(path)")
        }
        defer { unmount() }
        let flags: Int =
            MS_REMOUNT | MS_BIND | MS_NODEV | MS_NOEXEC | (isReadOnly ? MS_RDONLY : 0)
            | noSymlinks.mount
        var status: statvfs = statvfs()
        guard mount(nil, mountPoint, nil, UInt(flags), nil) == 0, statvfs(mountPoint, &status) == 0,
            status.f_flag & noSymlinks.status != 0
        else {
            throw BackupError.failed(
                "cannot mount a volume with nosymfollow, which needs Linux 5.10")
        }
        return try body(directory)
    }

    private static func unmount() {
        while umount2(mountPoint, Int32(MNT_DETACH)) == 0 { continue }
    }

    // MARK: The cgroup

    private static var isUnified: Bool { access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0 }

    /// That with the memory controller first.
    private static var cgroups: [String] {
        (isUnified ? [""] : ["/memory", "/cpu"]).map { "/sys/fs/cgroup\($0)/podmesh-backup" }
    }

    /// Creates the cgroup, and returns the shell commands that start a program in it. The daemon's
    /// children would inherit its priority, and its protection from the OOM killer.
    static func confinement(memoryMegabytes: Int) throws -> String {
        func set(_ path: String, _ value: Int) throws {
            try File(opening: path, O_WRONLY).write(Array("\(value)".utf8))
        }
        for path in cgroups { mkdir(path, 0o755) }
        try set(
            cgroups[0] + (isUnified ? "/memory.max" : "/memory.limit_in_bytes"),
            memoryMegabytes << 20)
        // Where these are missing, the process' own priority has to do.
        try? isUnified ? set(cgroups[0] + "/cpu.weight", 1) : set(cgroups[1] + "/cpu.shares", 2)
        return cgroups.map { "echo $$ >\($0)/cgroup.procs; " }.joined()
            + "echo 1000 >/proc/$$/oom_score_adj; exec nice -n 39 ionice -t -c 2 -n 7"
    }

    static func removeCgroups() {
        for path in cgroups { rmdir(path) }
    }

    // MARK: What an interrupted run leaves

    static func owe(_ hooks: [BackupHook], in name: String = "hooks") throws {
        guard !hooks.isEmpty else { return try Folder.remove("\(directory)/\(name)") }
        try makeDirectory()
        try Folder.replace(
            name, in: directory, with: [Array(try JSONEncoder().encode(hooks))], calls: DiskCalls())
    }

    static func owedHooks(in name: String = "hooks") -> [BackupHook] {
        let bytes: [UInt8] = (try? SystemFile.bytes(of: "\(directory)/\(name)")) ?? []
        return (try? JSONDecoder().decode([BackupHook].self, from: Data(bytes))) ?? []
    }

    /// Ends a restic that has outlived its daemon. Returns the post hooks that have not run.
    @discardableResult
    static func cleanUp(_ configuration: MachineConfiguration) -> [BackupHook] {
        // A daemon that has never run restic, such as a benchmark's, must leave the node's alone.
        guard access(cache(of: configuration), F_OK) == 0 else { return [] }
        PodPause.thaw()
        for _ in 0..<50 {
            let list: String = (try? SystemFile.text(of: "\(cgroups[0])/cgroup.procs")) ?? ""
            let processes: [Int32] = list.splitBytes(separator: "\n").compactMap { Int32($0) }
            guard !processes.isEmpty else { break }
            for process in processes where process > 1 { kill(process, SIGKILL) }
            usleep(100_000)
        }
        removeCgroups()
        unmount()
        let volumes: LocalVolumeDirectories = .init(dataDirectory: configuration.dataDirectory)
        for path in (try? volumes.read()) ?? [] { try? FileTree.remove(staging(in: path)) }
        return owedHooks()
    }

    /// For a node that is reset, once its daemon has stopped.
    package static func remove(_ configuration: MachineConfiguration) throws {
        cleanUp(configuration)
        unmount()
        for path in [directory, cache(of: configuration)] { try FileTree.remove(path) }
    }
}
