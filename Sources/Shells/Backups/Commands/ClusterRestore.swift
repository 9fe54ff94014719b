package import BackupPlan
import Base
import Disk
import Foundation
import HostSystem
import JSON
package import NodeConfiguration
package import Objects
import PKI
import Store
import StoreViews

/// `podmesh backup restore --cluster`: makes the data directory of a cluster's first node from a
/// repository. The daemons restore the PVCs.
package struct ClusterRestore: Sendable {
    private let restic: ResticProcess
    private let choice: BackupChoice
    private let rehearsal: Rehearsal?
    private let say: @Sendable (String) -> Void

    package init(
        from restic: ResticProcess, _ choice: BackupChoice, rehearsal: Rehearsal?,
        say: @escaping @Sendable (String) -> Void
    ) {
        (self.restic, self.choice, self.rehearsal, self.say) = (restic, choice, rehearsal, say)
    }

    private var isRehearsal: Bool { rehearsal != nil }

    /// Whether an earlier run has written the data directory. Throws if that is another cluster's.
    package func isDone(in configuration: MachineConfiguration) throws -> Bool {
        guard IdentityDirectory(dataDirectory: configuration.dataDirectory).exists else {
            return false
        }
        let ledger: JSON? = try StoredState.read(configuration.dataDirectory).store
            .snapshot[BackupLedger.key]?.parseObject()
        let annotations: [String: String] = ObjectMeta(ledger?["metadata"] ?? [:]).annotations
        guard let origin = annotations[ClusterRestorePlan.originAnnotation] else {
            throw BackupError.failed(
                "this node belongs to a cluster; restore on a new machine, or run \"podmesh reset\""
            )
        }
        guard ledger.map(BackupLedger.init)?.isRehearsal == isRehearsal else {
            throw BackupError.failed(
                "this node's cluster is \(isRehearsal ? "no" : "a") rehearsal; restore on another "
                    + "machine, or run \"podmesh reset\" first")
        }
        say(
            "This node's cluster has been restored from \(origin) already. To restore again, run "
                + "\"podmesh reset\" first.")
        return true
    }

    /// - Parameter confirm: throws to leave everything as it is.
    package func run(_ configuration: MachineConfiguration, confirm: () throws -> Void) async throws
    {
        if isRehearsal { try checkRehearsal(configuration) }
        say("Reading the repository.")
        let backups: [StoredBackup] = try await restic.listPatiently(say: say)
        let origin: StoredBackup = try ClusterRestorePlan.choose(among: backups, choice)
        let archive: SnapshotArchive = try restic.archive(of: origin)
        let snapshot: Snapshot = archive.store.snapshot
        var objects: BackupObjects = BackupObjects()
        objects.ledger = snapshot[BackupLedger.key]?.parseObject().map(BackupLedger.init)
        objects.readClaims(snapshot)
        var plan: ClusterRestorePlan = ClusterRestorePlan(
            objects, attachments: snapshot.all(), origin: origin,
            backups: choice.accompanying(backups), until: choice.dataLimit,
            repository: restic.location, uid: UUID().uuidString.lowercased(),
            isRehearsal: isRehearsal, at: .now)
        let settings: ClusterSettings = ClusterSettings(
            snapshot[ClusterSettings.key]?.parseObject() ?? [:])
        plan.use(
            repository: restic.location, credentials: restic.credentials.data, settings: settings,
            secret: ResticSettings(settings).flatMap { snapshot[$0.secret]?.parseObject() })
        let (store, expected): (StoreCore, ExpectedData) = try archive.prepared(
            with: plan.changes, rehearsal: rehearsal, by: configuration.name)
        say(summary(plan, origin, objectCount: snapshot.count))
        for notice in [expected.notice, rehearsalNotice].compactMap({ $0 }) { say(notice) }
        try confirm()
        // An interrupted run has left files without an identity, which no daemon can have used.
        if try DataDirectory.clusterID(of: configuration.dataDirectory) != nil,
            !IdentityDirectory(dataDirectory: configuration.dataDirectory).isBeingRecovered
        {
            _ = try DataDirectory.forget(configuration.dataDirectory)
        }
        try SnapshotArchive.restore(
            store, archive.metadata, as: configuration, oldFolder: nil,
            Succession(store, oldFolder: nil), at: .now)
    }

    /// The file may be a copy of one of the original's.
    private func checkRehearsal(_ configuration: MachineConfiguration) throws {
        let fields: [(name: String, value: String)] = [
            ("api.virtualAddress", configuration.api.virtualAddress),
            ("backup.copyCommand", configuration.backup.copyCommand),
        ]
        guard let field = fields.first(where: { !$0.value.isEmpty }) else { return }
        throw BackupError.failed(
            "a rehearsal must not share \(field.name) with production; remove that field from this "
                + "machine's configuration")
    }

    private var rehearsalNotice: String? {
        guard let allowed = rehearsal?.allowances.map(\.description) else { return nil }
        return "As a rehearsal, it never writes to the repository, takes none of the cluster's "
            + "addresses, and its Pods reach nothing outside of it. "
            + (allowed.isEmpty ? "" : "The exceptions are \(allowed.joined(separator: ", ")). ")
            + "See \"podmesh backup allow --help\"."
    }

    private func summary(_ plan: ClusterRestorePlan, _ origin: StoredBackup, objectCount: Int)
        -> String
    {
        """
        This machine becomes the first node of the cluster as it was at \(origin.time.rfc3339), \
        with \(objectCount) objects and a new CA. \
        Nothing is overwritten: a volume that has survived keeps its data.\
        \(plan.lines.isEmpty ? "" : " The others are restored from:")
        """ + plan.lines.map { "\n    \($0)" }.joined()
    }
}

extension ResticProcess {
    /// Reads one of the cluster's snapshots, without writing it to a disk.
    func archive(of backup: StoredBackup) throws -> SnapshotArchive {
        let file: MemoryFile = try MemoryFile()
        defer { withExtendedLifetime(file) {} }
        do {
            try dump(Self.clusterName, of: backup.id, to: file.path)
        } catch BackupError.damage(let error) {
            throw BackupError.failed(
                "the cluster's backup of \(backup.time.rfc3339) is damaged; choose an earlier one "
                    + "with --at: \(error)")
        }
        return try SnapshotArchive(opening: file.path, with: .init())
    }
}
