import BackupPlan
package import Base
import Ceph
import Daemon
import Disk
import Foundation
import HostSystem
import JSON
package import NodeConfiguration
import Objects
import PKI
import ReplicatedStorage
import Store

/// `podmesh backup restore --cluster`: makes the data directory of a cluster's first node from a
/// repository. The daemons restore the PVCs.
package struct ClusterRestore: Sendable {
    private let restic: ResticProcess
    private let series: String?
    private let limit: WallTime?
    private let say: @Sendable (String) -> Void

    package init(
        from restic: ResticProcess, series: String?, until limit: WallTime?,
        say: @escaping @Sendable (String) -> Void
    ) {
        (self.restic, self.series, self.limit, self.say) = (restic, series, limit, say)
    }

    /// Whether an earlier run has written the data directory. Throws if that is another cluster's.
    package func isDone(in configuration: MachineConfiguration) throws -> Bool {
        guard IdentityDirectory(dataDirectory: configuration.dataDirectory).exists else {
            return false
        }
        let ledger: JSON? = try StoredState.read(configuration.dataDirectory).store
            .snapshot[BackupLedger.key]?.object
        let annotations: [String: String] = ObjectMeta(ledger?["metadata"] ?? [:]).annotations
        guard let origin = annotations[ClusterRestorePlan.originAnnotation] else {
            throw StorageError(
                "this node belongs to a cluster; restore on a new machine, or run \"podmesh reset\""
            )
        }
        say(
            "This node's cluster has been restored from \(origin) already. To restore again, run "
                + "\"podmesh reset\" first.")
        return true
    }

    /// - Parameter confirm: throws to leave everything as it is.
    package func run(_ configuration: MachineConfiguration, confirm: () throws -> Void) async throws
    {
        say("Reading the repository.")
        let backups: [StoredBackup] = try await restic.listPatiently()
        let origin: StoredBackup = try ClusterRestorePlan.choose(
            among: backups, series: series, until: limit)
        let file: MemoryFile = try MemoryFile()
        try restic.dump(ResticProcess.clusterName, of: origin.id, to: file.path)
        let archive: SnapshotArchive = try SnapshotArchive(opening: file.path, with: .init())
        withExtendedLifetime(file) {}
        let snapshot: Snapshot = archive.store.snapshot
        var objects: BackupObjects = BackupObjects()
        objects.ledger = snapshot[BackupLedger.key]?.object.map(BackupLedger.init)
        objects.readClaims(snapshot)
        var plan: ClusterRestorePlan = ClusterRestorePlan(
            objects, attachments: snapshot.all(), origin: origin, backups: backups, until: limit,
            repository: restic.location, uid: UUID().uuidString.lowercased(), at: .now)
        let settings: ClusterSettings = ClusterSettings(
            snapshot[ClusterSettings.key]?.object ?? [:])
        plan.use(
            repository: restic.location, credentials: restic.credentials.data, settings: settings,
            secret: ResticSettings(settings).flatMap { snapshot[$0.secret]?.object })
        say(summary(plan, origin, objectCount: snapshot.count))
        try confirm()
        // An interrupted run has left files without an identity, which no daemon can have used.
        if try DataDirectory.clusterID(of: configuration.dataDirectory) != nil,
            !IdentityDirectory(dataDirectory: configuration.dataDirectory).isBeingRecovered
        {
            _ = try DataDirectory.forget(configuration.dataDirectory)
        }
        let operations: [Store.Operation] = plan.changes.map { key, json in
            var stored: JSON? = json
            stored?["metadata"]?["resourceVersion"] = .none
            return stored.map { .put(Key(key), $0.bytes) } ?? .delete(Key(key))
        }
        try archive.restore(configuration, applying: operations, at: .now)
    }

    private func summary(_ plan: ClusterRestorePlan, _ origin: StoredBackup, objectCount: Int)
        -> String
    {
        let claims: [String] = plan.claims.map { title, backup in
            let source: String? = backup.map { "\($0.time.rfc3339) (\($0.label.consistency))" }
            return "\n    \(title): \(source ?? "NO BACKUP; its Pods will wait")"
        }
        return """
            This machine becomes the first node of the cluster as it was at \
            \(origin.time.rfc3339), with \(objectCount) objects and a new CA. Nothing is \
            overwritten: a volume that has survived keeps its data.\
            \(claims.isEmpty ? "" : " The others are restored from:")
            """ + claims.joined()
    }
}
