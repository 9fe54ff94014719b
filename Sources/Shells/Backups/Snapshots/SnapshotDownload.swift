import Base
import ClusterSetup
import Disk
import Glibc
package import HostSystem
import JSON
import NIOCore
import NIOHTTP1
package import NodeConfiguration
import OutboundHTTP
import Raft
import Store

/// Saves the Store of the running cluster into a file: the daemon of this machine sends it block by
/// block, and nothing takes the file's name before every byte of it was checked.
package struct SnapshotDownload: Sendable {
    private let socket: String
    private let configuration: MachineConfiguration

    package init(configuration: MachineConfiguration) {
        self.configuration = configuration
        socket = AdministrationClient(configuration: configuration).socket
    }

    /// Told how many bytes have come.
    package typealias Progress = @Sendable (Int) -> Void

    /// True when the machine confirmed before that it knows every acknowledged write; false when
    /// the cluster has no quorum, and the file holds what this machine knows.
    ///
    /// The file is sealed for every machine of the cluster, and for whoever knows the passphrase.
    package func save(
        to path: String, passphrase: String?, progress: @escaping Progress
    ) async throws(ShellError) -> (isCurrent: Bool, summary: SnapshotArchive.Summary) {
        let side = "\(path).part"
        let isCurrent = await isCurrent()
        let stored: StoredState? = isCurrent ? nil : try await stateAheadOfDaemon()
        let summary: SnapshotArchive.Summary
        do throws(ShellError) {
            if let stored {
                try SnapshotArchive.write(
                    stored.store, stored.metadata, to: side, passphrase: passphrase)
            } else {
                let plain = try MemoryFile()
                defer { withExtendedLifetime(plain) {} }
                try await receive(into: SealedFileWriter(creating: plain.path, .plain), progress)
                let archive = try SnapshotArchive(opening: plain.path, with: KeyEnvelope.Opener())
                try SnapshotArchive.write(
                    archive.store, archive.metadata, to: side, passphrase: passphrase)
            }
            summary = try SnapshotArchive(
                opening: side,
                with: KeyEnvelope.Opener(
                    dataDirectory: configuration.dataDirectory, passphrase: passphrase)
            ).summary()
        } catch {
            unlink(side)
            throw error
        }
        try Folder.commit(side, to: path)
        return (isCurrent, summary)
    }

    /// A daemon that started without a quorum has not applied its WAL. Nil where the daemon has
    /// more than the disk, as after the disk has failed.
    private func stateAheadOfDaemon() async throws(ShellError) -> StoredState? {
        let status: [UInt8]? = try? await AdministrationClient(configuration: configuration)
            .get(AdministrationClient.statusPath)
        guard let status, let served = (try? JSON(parsing: status))?["store"]?["revision"]?.integer
        else { return try StoredState.read(configuration.dataDirectory) }
        let stored: StoredState? = try? StoredState.read(configuration.dataDirectory)
        return stored?.store.revision.number ?? 0 > served ? stored : nil
    }

    /// A read through the log's leader: when it is answered, this machine has applied everything
    /// that was acknowledged before.
    private func isCurrent() async -> Bool {
        let client = HTTPClient(target: .socket(socket), timeout: .seconds(5))
        let answer = try? await client.request(.GET, "/api/v1/namespaces/kube-system")
        return answer.map { $0.code == 200 } ?? false
    }

    private func receive(into file: SealedFileWriter, _ progress: Progress)
        async throws(ShellError)
    {
        var byteCount: Int = 0
        let rejected: HTTPClient.Response?
        do {
            rejected = try await HTTPClient(target: .socket(socket)).stream(
                AdministrationClient.snapshotPath, headers: [("connection", "close")]
            ) { bytes in
                guard !bytes.isEmpty else { return }
                try file.write(bytes)
                byteCount += bytes.count
                progress(byteCount)
            }
        } catch {
            throw error as? ShellError ?? AdministrationClient.unreachable(socket, error)
        }
        if let message = rejected.map(AdministrationClient.message) {
            throw ShellError(.other, "save a snapshot", underlying: message)
        }
        try file.finish()
    }
}
