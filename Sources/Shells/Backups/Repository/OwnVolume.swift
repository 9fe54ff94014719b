import BackupPlan
import Base
import ContainerRuntime
import Glibc
import HostSystem
import NodeConfiguration
import Objects
import ReplicatedStorage

/// A local volume on this node, server or worker, as backups read and replace it. It blocks.
struct OwnVolume: Sendable {
    let path: String
    private let configuration: MachineConfiguration

    /// Only a directory that this node's provisioner has made: the API could name any other.
    init(_ volume: PersistentVolume?, _ configuration: MachineConfiguration) throws {
        let known: [String] = try LocalVolumeDirectories(dataDirectory: configuration.dataDirectory)
            .read()
        guard let volume, let path = volume.localPath,
            LocalProvisioner.isOwn(volume.json, in: known)
        else { throw BackupError.failed("its volume is not in this node's storage.localDirectory") }
        (self.path, self.configuration) = (path, configuration)
    }

    var identity: LocalVolumeIdentity { LocalVolumeIdentity(path: path) }
    var staging: String { BackupWorkspace.staging(in: identity.parent) }
    var staged: String { "\(staging)/\(ResticProcess.volumeName)" }

    /// A volume that cannot be stamped, as on a read-only disk, needs its backup all the more.
    func save(
        _ options: SaveOptions, run: String, _ host: BackupHost,
        _ supervisor: @escaping ResticProcess.Supervisor, read: @escaping VolumeInstant.Reader
    ) throws -> SavedBackup {
        try identity.verify()
        var saved: SavedBackup = try VolumeInstant(
            path: path, options: options, gate: host.runtime.probeGate,
            reserveBytes: BackupWorkspace.reserveBytes(in: identity.parent, configuration),
            supervisor: supervisor, read: read
        ).save()
        if saved.flaw == nil, !options.isOlderCopy(identity.stamp) { try? identity.setStamp(run) }
        saved.stamp = identity.stamp
        return saved
    }

    func inspect() throws -> VolumeState {
        let free: Int = try BackupWorkspace.clearStaging(in: identity.parent)
        var state: VolumeState = VolumeState(
            hasData: try identity.hasData, stamp: identity.stamp,
            spareBytes: Int64(free - BackupDirectory.reserveBytes))
        state.usedBytes = DiskUsage(below: path).bytes
        return state
    }

    /// Creates the staging directory. For a restore in place, it erases the volume.
    func prepare(for options: RestoreOptions) throws {
        // Nothing may delay an erasure that has been confirmed: the user could cancel meanwhile.
        try waitUntilReplaceable(for: options.method == .inPlace ? .zero : .seconds(15))
        if options.method == .inPlace { try move(path, to: staging) }
        try FileTree.remove(staging)
        try Folder.make(staging)
    }

    /// A Pod that was deleted without a grace period leaves the API before its containers end.
    private func waitUntilReplaceable(for patience: Span) throws {
        guard access(path, F_OK) != 0 || BackupWorkspace.isOnOneDisk(path, identity.parent) else {
            throw BackupError.failed(
                "\(path) is a mount point; unmount it, or restore with --as and copy the files")
        }
        let deadline: Instant = .now + patience
        while let process = try user() {
            guard Instant.now < deadline else {
                throw BackupError.failed(
                    "process \(process) on \(configuration.name.text) has \(path) mounted; "
                        + "stop its container, or unmount it")
            }
            usleep(200_000)
        }
    }

    /// The kubelet's mounts of a `subPath` do not count, since a finished Pod keeps them.
    private func user() throws -> String? {
        guard let volume = Mounts.source(of: path) else { return nil }
        var namespaces: Set<String> = []
        return try FileTree.entries(of: "/proc").first { process in
            guard Int32(process) != nil,
                let namespace = FileTree.target(of: "/proc/\(process)/ns/mnt"),
                namespaces.insert(namespace).inserted
            else { return false }
            return ProcessMount.all(of: process).contains {
                $0.device == volume.device
                    && $0.root.splitBytes(separator: "/").starts(with: volume.root)
                    && !$0.point.containsBytes("/volume-subpaths/")
            }
        }
    }

    /// Puts ``staged`` in the volume's place.
    func commit(_ options: RestoreOptions) throws {
        // The next daemon removes the staging directory, so the old data goes there last.
        let aside: String = "\(path).before-\(options.stamp)"
        if options.method == .keepingOld || (try? Folder.exchange(staged, path)) == nil {
            try move(path, to: aside)
            try Folder.rename(staged, to: path, calls: DiskCalls())
        }
        try identity.verify(isNew: true)
        try identity.setStamp(options.stamp)
        if options.method != .keepingOld { try move(aside, to: staged) }
    }

    private func move(_ source: String, to name: String) throws {
        guard rename(source, name) == 0 || errno == ENOENT else {
            throw ShellError.system("move \(source) aside")
        }
        try Folder.sync(identity.parent, calls: DiskCalls())
    }
}
