import BackupPlan
import Base
import ClusterSetup
import Glibc
import HostSystem
import JSON
import NodeConfiguration
import Objects
import ReplicatedStorage

/// A local volume on a worker, as a server reaches it. Its methods block.
struct WorkerVolume: Sendable {
    private let worker: String
    private let volume: PersistentVolume
    private let bytesMax: Int64
    private let socketPath: String
    private let supervisor: ResticProcess.Supervisor

    init(
        _ target: BackupClaim, on worker: String, _ configuration: MachineConfiguration,
        supervisor: @escaping ResticProcess.Supervisor
    ) {
        (self.worker, volume) = (worker, target.volume ?? PersistentVolume([:]))
        (bytesMax, self.supervisor) = (target.streamBytesMax, supervisor)
        socketPath = AdministrationClient(configuration: configuration).socket
    }

    private func open(_ operation: VolumeRequest.Operation, extraTime: Span = .zero) throws
        -> VolumeLink
    {
        // The worker decides how busy this thread is, so it must not have the daemon's priority.
        ThreadPriority.host.apply()
        return try VolumeLink.open(
            VolumeRequest(operation, volume), on: worker, as: "worker", through: socketPath,
            TransferPatience(silence: TransferPatience.silenceMax + extraTime), supervisor)
    }

    func inspect() throws -> VolumeState {
        VolumeState(reported: try open(.inspect).receiveMessage())
    }

    func save(_ label: BackupLabel, _ options: SaveOptions, with restic: ResticProcess) throws
        -> SavedBackup
    {
        let link: VolumeLink = try open(
            .save(options, run: label.run), extraTime: options.hooksTimeout + options.pauseMax)
        try link.receiveMark()
        var report: SavedBackup = SavedBackup(id: "", size: 0)
        let stored: SavedBackup = try restic.saveArchive(label) { sink in
            // Its post hooks need not wait until restic has ended.
            defer { link.shutDown() }
            try link.receiveData(bytesMax: bytesMax, into: sink)
            report = try link.receiveMessage()
        }
        return SavedBackup(stored, reported: report)
    }

    func export(into sink: ByteSink) throws {
        try open(.export).receiveData(bytesMax: bytesMax, into: sink)
    }

    /// Has the worker unpack an archive beside the volume. Returns the function that swaps them.
    func stage(_ operation: VolumeRequest.Operation, from source: (ByteSink) throws -> Void) throws
        -> @Sendable () throws -> Void
    {
        let link: VolumeLink = try open(operation)
        try source(link.send(data:))
        try link.sendMark()
        try link.receiveMark()
        return {
            try link.sendMark()
            try link.receiveMark()
        }
    }
}
