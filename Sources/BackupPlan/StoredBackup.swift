package import Base
package import JSON
package import Objects
package import ReplicatedStorage

/// What podmesh notes on each of its restic snapshots, as the host name and as tags.
package struct BackupLabel: Sendable, Equatable {
    package enum Consistency: String, Sendable {
        /// Read from one point in time.
        case snapshot
        /// Read between the hooks of its Pods.
        case hooks
        /// Read while it may have changed.
        case live
    }

    package static let clusterTitle: String = "cluster"
    package static let marker: String = "podmesh"

    /// `NAMESPACE/NAME` of a PVC, or ``clusterTitle``.
    package let title: String
    private var fields: [String: String]

    package init(of claim: BackupClaim?, _ consistency: Consistency, in ledger: BackupLedger) {
        title = claim?.claim.title ?? Self.clusterTitle
        fields = [
            "series": ledger.series, "order": "\(ledger.version)",
            "consistency": consistency.rawValue,
        ]
        guard let claim else { return }
        fields["uid"] = claim.claim.uid
        fields["class"] = claim.claim.className
        fields["bytes"] = "\(claim.volume?.bytes ?? 0)"
        fields["modes"] = claim.claim.accessModes.joined(separator: "+")
        if claim.claim.isBlock { fields["block"] = "true" }
        if case .local(_, let node) = claim.place { fields["node"] = node }
    }

    fileprivate init(title: String, tags: [String]) {
        self.title = title
        let pairs: [(String, String)] = tags.map {
            (String($0.prefix(beforeByte: "=")), String($0.suffix(fromByte: "=").dropFirstBytes()))
        }
        fields = Dictionary(pairs) { $1 }
    }

    package var tags: [String] { [Self.marker] + fields.map { "\($0)=\($1)" }.sorted() }

    package var series: String { fields["series"] ?? "" }
    package var consistency: String { fields["consistency"] ?? "" }
    /// Of the PVC; empty for the cluster.
    package var uid: String { fields["uid"] ?? "" }
    package var isBlock: Bool { fields["block"] == "true" }
    var order: UInt64 { fields["order"].flatMap { UInt64($0) } ?? 0 }
    /// Names a backup before restic has given it an ID. Only one run begins at a ledger's version.
    var run: String { "\(series)-\(order)" }
    var node: String { fields["node"] ?? "" }
    var bytes: Int64 { fields["bytes"].flatMap { Int64($0) } ?? 0 }

    /// A PVC like the one that was backed up.
    func claim(_ key: ObjectKey) -> VolumeClaim {
        var json: JSON = key.emptyObject
        let modes: [Substring] = (fields["modes"] ?? "").splitBytes(separator: "+")
        json["spec"] = [
            "storageClassName": .string(fields["class"] ?? ""),
            "accessModes": .array(modes.map { .string(String($0)) }),
            "volumeMode": isBlock ? "Block" : "Filesystem",
            "resources": [
                "requests": [
                    "storage": .string(bytes % (1 << 20) == 0 ? "\(bytes >> 20)Mi" : "\(bytes)")
                ]
            ],
        ]
        return VolumeClaim(json)
    }
}

/// One of podmesh's snapshots in a restic repository.
package struct StoredBackup: Sendable, Equatable {
    package let id: String
    package let time: WallTime
    package let label: BackupLabel

    package init(id: String, time: WallTime, label: BackupLabel) {
        (self.id, self.time, self.label) = (id, time, label)
    }

    /// From an entry of `restic snapshots --json`; nil unless podmesh has made it.
    package init?(_ json: JSON) {
        let (title, tags): (String, [String]) = (
            json["hostname"]?.string ?? "", json["tags"].strings
        )
        // They reach terminals and command lines, and anyone with the password can write them.
        guard let id = json["id"]?.string, id.utf8.count == 64, id.allSatisfy(\.isHexDigit),
            let time = json["time"].time, tags.contains(BackupLabel.marker),
            (tags + [title]).allSatisfy({ $0.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } })
        else { return nil }
        self.init(id: id, time: time, label: BackupLabel(title: title, tags: tags))
    }

    package var shortID: String { String(id.prefix(8)) }
}

extension [StoredBackup] {
    /// The newest that is not later than `limit`: of this series if it has one, or else of the
    /// series that has the latest.
    package func newest(preferring series: String, until limit: WallTime?) -> StoredBackup? {
        let early: [StoredBackup] = filter { $0.time.seconds <= limit?.seconds ?? .max }
        let chosen: String? =
            early.contains { $0.label.series == series }
            ? series : early.max { $0.time < $1.time }?.label.series
        return early.filter { $0.label.series == chosen }.max { $0.label.order < $1.label.order }
    }

    package func without(_ names: Set<String>) -> [StoredBackup] {
        filter { !names.contains($0.shortID) && !names.contains($0.label.run) }
    }

    /// What `podmesh backup forget` gives up. It never takes what a PVC still needs.
    ///
    /// - Parameter series: nil for this cluster's.
    package func forgettable(of claim: ObjectKey?, series: String?, _ objects: BackupObjects)
        throws(StorageError) -> [StoredBackup]
    {
        let own: String = objects.ledger?.series ?? ""
        let title: String? = claim.map { "\($0.namespace)/\($0.name)" }
        let chosen: [StoredBackup] = filter { backup in
            let label: BackupLabel = backup.label
            let isDeleted: Bool = !label.uid.isEmpty && objects.claims[label.uid] == nil
            return label.series == series ?? own && label.title == title ?? label.title
                && (isDeleted || label.series != own)
        }
        guard !chosen.isEmpty else {
            throw StorageError(
                "there is no such backup of a deleted PVC or of another cluster; see \"podmesh "
                    + "backup list\"")
        }
        let needed: BackupRecord? = objects.ledger?.sorted.first { subject, record in
            subject.isRestore && chosen.contains { $0.shortID == record.snapshot }
        }?.record
        if let needed {
            throw StorageError("PVC \(needed.title) is waiting to be restored from one of them")
        }
        return chosen
    }

    /// What pruning removes. Retention counts backups and never their age, so the last of a PVC
    /// stays when its backups fail, when it is deleted, and when a clock is wrong.
    package func surplus(_ settings: ResticSettings, _ ledger: BackupLedger) -> [StoredBackup] {
        let own: [StoredBackup] = without(ledger.discarded)
            .filter { $0.label.series == ledger.series }.sorted { $0.label.order > $1.label.order }
        var expired: Set<String> = Set(map(\.shortID))
            .subtracting(without(ledger.discarded).map(\.shortID))
        for group in Dictionary(grouping: own, by: \.label.uid).values {
            var kept: Set<String> = Set(group.prefix(settings[.keepLast]).map(\.id))
            for (number, period) in Self.periods {
                var seen: Set<Int64> = []
                let newestOfEach: [StoredBackup] = group.filter {
                    seen.insert(period($0.time.seconds / 86_400)).inserted
                }
                kept.formUnion(newestOfEach.prefix(settings[number]).map(\.id))
            }
            expired.formUnion(group.filter { !kept.contains($0.id) }.map(\.shortID))
        }
        // The sources of restores, and each last success that the user has not given up.
        for (subject, record) in ledger.records
        where subject.isRestore || !ledger.discarded.contains(record.snapshot) {
            expired.remove(record.snapshot)
        }
        return filter { expired.contains($0.shortID) }
    }

    /// The number of the period that a day since 1970, a Thursday, lies in.
    private static let periods: [(ResticSettings.Number, @Sendable (Int64) -> Int64)] = [
        (.keepDaily, { $0 }), (.keepWeekly, { ($0 + 3) / 7 }),
        (
            .keepMonthly,
            { day in
                let (year, month, _): (Int64, Int64, Int64) = WallTime.civil(fromDays: day)
                return year * 12 + month
            }
        ),
    ]
}
