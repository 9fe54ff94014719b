package import Base
package import JSON
package import Objects
package import ReplicatedStorage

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
    /// The PVCs that are held, each with the short ID of its backup if it has one.
    package private(set) var claims: [(title: String, backup: StoredBackup?)] = []
    private var records: [(BackupSubject, BackupRecord)] = []

    /// Of the cluster's snapshots, the one to restore.
    package static func choose(among all: [StoredBackup], series: String?, until limit: WallTime?)
        throws(StorageError) -> StoredBackup
    {
        let snapshots: [StoredBackup] = all.filter {
            $0.label.title == BackupLabel.clusterTitle
                && series ?? $0.label.series == $0.label.series
        }
        let newest: [StoredBackup] = Dictionary(grouping: snapshots, by: \.label.series)
            .compactMap { $1.newest(preferring: $0, until: limit) }.sorted { $0.time < $1.time }
        guard let only = newest.first else {
            throw StorageError(
                "the repository has no such backup of a cluster; see \"podmesh backup list\"")
        }
        guard newest.count == 1 else {
            let lines: [String] = newest.map {
                "\n    \($0.label.series), until \($0.time.rfc3339)"
            }
            throw StorageError(
                "the repository has several clusters; choose one with --series:" + lines.joined())
        }
        return only
    }

    /// - Parameters:
    ///   - objects: those of the snapshot `origin`.
    ///   - uid: for the new ledger, which begins a new series.
    package init(
        _ objects: BackupObjects, attachments: [VolumeAttachment], origin: StoredBackup,
        backups all: [StoredBackup], until limit: WallTime?, repository: String, uid: String,
        at now: WallTime
    ) {
        let usable: [String: [StoredBackup]] = Dictionary(
            grouping: all.without(objects.ledger?.discarded ?? []), by: \.label.uid)
        for target in objects.sortedClaims where !target.isEphemeral {
            let claim: VolumeClaim = target.claim
            let pending: BackupRecord? = objects.ledger?[.restore(claim.uid)]
            let newest: StoredBackup? = usable[claim.uid]?
                .newest(preferring: origin.label.series, until: limit)
            // The snapshot may have been taken while the PVC waited for an earlier restore.
            let backup: StoredBackup? =
                newest?.label.series == origin.label.series
                    && newest?.label.order ?? 0 > origin.label.order
                ? newest : all.first { $0.shortID == pending?.snapshot } ?? newest
            guard target.place != nil || target.volume?.localPath != nil || pending != nil else {
                continue
            }
            hold(target, for: backup, home: pending?.home ?? "", at: now)
        }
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
        changes.append((BackupLedger.key, ledger))
    }

    private mutating func hold(
        _ target: BackupClaim, for backup: StoredBackup?, home: String, at now: WallTime
    ) {
        var json: JSON = target.claim.json
        var record: BackupRecord = BackupRecord(target.claim.title, at: now)
        (record.snapshot, record.home) = (backup?.shortID ?? "", home)
        record.flags = [.keepsData]
        if case .local(_, let node) = target.place, let volume = target.volume, backup != nil {
            record.home = node
            if !volume.isReclaimed { record.flags.insert(.retains) }
            changes.append((volume.key, .none))
            json["spec"]?["volumeName"] = .none
            json["status"] = ["phase": "Pending"]
            for name in ["pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller"]
            {
                json["metadata"]?["annotations"]?[name] = .none
            }
        }
        json["metadata"]?["annotations"]?["volume.kubernetes.io/selected-node"] = .none
        json[path: ["metadata", "annotations", RestoreHold.annotation]] =
            .string(RestoreHold.held.rawValue)
        changes.append((target.claim.key, json))
        claims.append((target.claim.title, backup))
        if backup != nil { records.append((.restore(target.claim.uid), record)) }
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
