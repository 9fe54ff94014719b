package import Base
package import JSON
package import Objects
import ReplicatedStorage

/// How the objects of a cluster's snapshot are changed before the restored cluster starts, so that
/// no Pod finds an empty volume.
///
/// Every PVC whose data was on the lost nodes is held. Local ones with a backup also lose their
/// volume, to get a new one on their old node if it returns, or else where their Pod is scheduled.
package struct ClusterRestorePlan: Sendable {
    /// In the ledger of a restored cluster: the short ID of the snapshot that it began with.
    package static let originAnnotation: String = BackupClaim.restoredAnnotation

    /// Nil deletes the object.
    package private(set) var changes: [(key: ObjectKey, json: JSON?)] = []
    /// The PVCs that are held, each with its backup if it has one.
    package private(set) var claims: [(title: String, backup: StoredBackup?)] = []
    /// A line for each of those, and for every other PVC in the repository.
    package private(set) var lines: [String] = []
    private var records: [(BackupSubject, BackupRecord)] = []

    /// Of the cluster's snapshots, the one to restore.
    package static func choose(
        among all: [StoredBackup], _ choice: BackupChoice, _ ledger: BackupLedger? = nil
    ) throws(BackupError) -> StoredBackup {
        let snapshots: [StoredBackup] = all.filter { $0.label.title == BackupLabel.clusterTitle }
        guard let chosen = try snapshots.choose(choice, ledger) else {
            throw .failed("the repository has no backup of a cluster\(choice.text)")
        }
        if !choice.acceptsNewAddress {
            try all.checkWriters(of: chosen.label.series, until: choice.limit)
        }
        return chosen
    }

    /// - Parameters:
    ///   - objects: those of the snapshot `origin`.
    ///   - uid: for the new ledger, which begins a new series.
    package init(
        _ objects: BackupObjects, attachments: [VolumeAttachment], origin: StoredBackup,
        backups all: [StoredBackup], until limit: WallTime?, repository: String, uid: String,
        isRehearsal: Bool = false, at now: WallTime
    ) {
        let sources: RestoreSources = RestoreSources(all, origin, objects.ledger, until: limit)
        for target in objects.sortedClaims where !target.isEphemeral {
            let pending: BackupRecord? = objects.ledger?[.restore(target.claim.uid)]
            let backup: StoredBackup? = sources.backup(of: target.claim)
            // A PVC may have got its volume between the snapshot and its own backup.
            guard
                target.place != nil || target.volume?.localPath != nil || pending != nil
                    || (target.volume == nil && backup != nil)
            else { continue }
            var record: BackupRecord = BackupRecord(target.claim.title, at: now)
            record.restore.keepsData = true
            if let backup {
                record.restore.setSource(backup)
                record.restore.home =
                    pending?.restore.home ?? (target.volume == nil ? backup.label.node : "")
                record.restore.survivors = VolumeState.runs(
                    from: backup.label.run, in: sources.lineage)
            }
            // What an unfinished restore has left is not the volume that its Pods knew.
            let wasSought: Bool = pending.map { $0.restore.source == nil } ?? false
            let maySurvive: Bool = target.claim.restoreHold == nil || wasSought
            hold(target, record, maySurvive: maySurvive)
            claims.append((target.claim.title, backup))
            let isSought: Bool = backup == nil && records.last?.0 == .restore(target.claim.uid)
            lines.append(
                sources.line(target.claim.title, backup)
                    + (isSought ? ", unless its node returns with the data" : ""))
        }
        lines += sources.lines(besides: Set(claims.filter { $1 != nil }.map(\.title)))
        // Storage starts anew. A storage node that has survived puts its Secret back.
        let stale: [ObjectKey] =
            [StorageCluster.key, StorageReport.key]
            + attachments.filter { $0.driver == StorageCluster.driver }.map(\.key)
        changes += stale.map { ($0, .none) }

        var opened: BackupRecord = BackupRecord(repository, at: now)
        opened.lastSuccess = now
        var ledger: JSON = BackupLedger.configMap(with: records + [(.repository, opened)])
        ledger["metadata"]?["uid"] = .string(uid)
        ledger["metadata"]?["creationTimestamp"] = .string(now.rfc3339)
        ledger["metadata"]?["annotations"] = [Self.originAnnotation: .string(origin.shortID)]
        ledger["data"]?[BackupLedger.Note.ancestors.rawValue] =
            .string(sources.lineage.joined(separator: " "))
        if let ids = objects.ledger?.notes[.lastOwn] {
            ledger["data"]?[BackupLedger.Note.lastOwn.rawValue] = .string(ids)
        }
        if isRehearsal { ledger["data"]?[BackupLedger.Note.rehearsal.rawValue] = "true" }
        changes.append((BackupLedger.key, ledger))
    }

    private mutating func hold(_ target: BackupClaim, _ wanted: BackupRecord, maySurvive: Bool) {
        var (json, record): (JSON, BackupRecord) = (target.claim.json, wanted)
        let hasBackup: Bool = record.restore.source != nil
        if case .local(_, let node) = target.place, var volume = target.volume {
            record.restore.home = node
            if !volume.isReclaimed { record.restore.retains = true }
            if hasBackup { json = target.claim.unbound.json }
            // Without a backup, lifting the hold lets it start empty.
            volume.json["metadata"]?["annotations"]?[LocalProvisioner.createdAnnotation] = .none
            volume.json["metadata"]?["annotations"]?[LocalProvisioner.trackedAnnotation] = "true"
            changes.append((volume.key, hasBackup ? .none : .some(volume.json)))
        }
        json["metadata"]?["annotations"]?["volume.kubernetes.io/selected-node"] = .none
        json[path: ["metadata", "annotations", RestoreHold.annotation]] =
            .string(RestoreHold.held.rawValue)
        changes.append((target.claim.key, json))
        let hasRoom: Bool = records.count < BackupLedger.claimsMax
        if hasBackup || (maySurvive && !record.restore.home.isEmpty && hasRoom) {
            records.append((.restore(target.claim.uid), record))
        }
    }

    /// Points the settings and the Secret at the repository that the restore reads.
    ///
    /// The settings also lose their owners, or a node with an old name would take back those that
    /// its new configuration file lacks.
    package mutating func use(
        repository: String, credentials: [String: [UInt8]], settings old: ClusterSettings,
        secret: JSON?
    ) {
        var settings: ClusterSettings = old
        settings.json["metadata"]?["managedFields"] = .none
        settings.json[path: ["data", ClusterSettings.Field.resticRepository.rawValue]] =
            .string(repository)
        changes.append((ClusterSettings.key, settings.json))
        guard var secret, let key = ResticSettings(settings)?.secret else { return }
        secret["data"] = [:]
        for (name, bytes) in credentials.sorted(by: { $0.key < $1.key }) {
            secret["data"]?[name] = .string(Base64.encode(bytes))
        }
        changes.append((key, secret))
    }
}
