import BackupPlan
import Base
import ClusterSetup
import ContainerRuntime
import HostSystem
import JSON
import NIOConcurrencyHelpers
package import NodeConfiguration
import Objects
package import Store
import StoreViews

/// The pushed images in a restic repository: one OCI archive beside each backup of the cluster.
/// restic stores a layer only once, however many archives have it.
package struct ImageBackups: Sendable {
    private static let fileName: String = "images.tar"
    private static let stallMax: Span = .minutes(15)

    private let configuration: MachineConfiguration

    package init(_ configuration: MachineConfiguration) { self.configuration = configuration }

    /// It blocks.
    func save(_ digests: [String], beside label: BackupLabel, with restic: ResticProcess) throws {
        guard !digests.isEmpty else { return }
        let words: [String] =
            ["export", "--all-platforms", "--skip-manifest-json", "-"]
            + digests.map(PushedImage.reference)
        let saved: SavedBackup = try restic.piped(isWriting: true) {
            try $0.save(
                contentsOf: $1, as: Self.fileName, host: BackupLabel.imagesMarker,
                tags: label.tags(ofImages: digests))
        } pump: { input in
            try ctr(words, beside: restic, isWriting: false) { try $0.read(into: input.write) }
        }
        if let flaw = saved.flaw { throw BackupError.failed(flaw) }
    }

    /// Imports the newest archive that has the image. Returns false if none does.
    package func restore(_ digest: String, of cluster: Snapshot) async throws -> Bool {
        let settings: ClusterSettings = .init(cluster[ClusterSettings.key]?.parseObject() ?? [:])
        guard let repository = ResticSettings(settings) else { return false }
        var restic: ResticProcess = try await ResticProcess(repository, StorageAPI(configuration))
        let directory: String = configuration.dataDirectory
        restic.supervisor = BackupWorkspace.watchingSpace(
            in: directory, reserve: BackupWorkspace.reserveBytes(in: directory, configuration),
            Self.watchingProgress())
        return try await onThreadOfItsOwn { [restic] in
            let tags: String = "\(BackupLabel.imagesMarker),\(BackupLabel.tag(ofImage: digest))"
            let list: [UInt8] = try restic.require([
                "snapshots", "--json", "--no-lock", "--tag", tags,
            ])
            let listing: RepositoryListing = RepositoryListing(try JSON(parsing: list).array ?? [])
            guard let archive = listing.imageArchives.last else { return false }
            let words: [String] = ["import", "--all-platforms", "--no-unpack", "-"]
            try ctr(words, beside: restic, isWriting: true) { input in
                try restic.piped(isWriting: false) {
                    try $0.dump(Self.fileName, of: archive.id, to: $1)
                } pump: {
                    try $0.read(into: input.write)
                }
            }
            return true
        }
    }

    private static func watchingProgress() -> ResticProcess.Supervisor {
        let mark: NIOLockedValueBox<(bytes: Int64, at: Instant)> = NIOLockedValueBox((0, .now))
        return { _, written in
            try mark.withLockedValue { mark in
                if written != mark.bytes { mark = (written, .now) }
                guard .now - mark.at > stallMax else { return }
                throw BackupError.failed("restic has made no progress for 15 minutes")
            }
        }
    }

    private func ctr(
        _ words: [String], beside restic: ResticProcess, isWriting: Bool,
        _ pump: (ByteChannel) throws -> Void
    ) throws {
        let program: [String] = [
            Programs.path(of: "ctr") ?? "ctr", "--address", configuration.containerRuntime.endpoint,
            "--namespace", ContentStore.Space.pushed.rawValue, "images",
        ]
        do {
            try restic.tar.run(program + words, isWriting: isWriting, pump)
        } catch let failure as Tar.Failure {
            throw BackupError(failure.errors, from: "cannot \(words[0]) the pushed images")
        }
    }
}
