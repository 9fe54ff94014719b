import Base
package import Objects

/// Which backups are kept.
extension [StoredBackup] {
    package func without(_ names: Set<String>) -> [StoredBackup] {
        let counts: [String: Int] = Dictionary(map { ($0.shortID, 1) }, uniquingKeysWith: +)
        return filter {
            !names.contains($0.uniqueName) && !names.contains($0.label.run)
                && !(names.contains($0.shortID) && counts[$0.shortID] == 1)
        }
    }

    /// What `podmesh backup forget` gives up. It never takes what a PVC still needs.
    ///
    /// - Parameter series: nil for this cluster's.
    package func forgettable(of claim: ObjectKey?, series: String?, _ objects: BackupObjects)
        throws(BackupError) -> [StoredBackup]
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
            throw .failed(
                "there is no such backup of a deleted PVC or of another cluster; see \"podmesh "
                    + "backup list\"")
        }
        let needed: BackupRecord? = objects.ledger?.sorted.first { subject, record in
            subject.isRestore && chosen.contains { $0.shortID == record.restore.source?.shortID }
        }?.record
        if let needed {
            throw .failed("PVC \(needed.title) is waiting to be restored from one of them")
        }
        return chosen
    }

    /// What pruning removes. Retention counts backups and never their age, so the last of a PVC
    /// stays when its backups fail, when it is deleted, and when a clock is wrong.
    package func surplus(_ settings: ResticSettings, _ ledger: BackupLedger) -> [StoredBackup] {
        let usable: [StoredBackup] = without(ledger.discarded)
        let own: [StoredBackup] = usable.filter { $0.label.series == ledger.series }
            .sorted { $0.label.order > $1.label.order }
        var expired: Set<String> = Set(map(\.id)).subtracting(usable.map(\.id))
        for (uid, all) in Dictionary(grouping: own, by: \.label.uid) {
            let group: [StoredBackup] = all.filter(\.isConfirmed)
            guard !group.isEmpty else { continue }
            var kept: Set<String> = Set(group.prefix(settings[.keepLast]).map(\.id))
            let accepted: UInt64 = ledger[.claim(uid)]?.history.acceptedOrder ?? 0
            for candidates in [group, group.filter(\.isSound)] {
                kept.formUnion(candidates.lastOfEachSize(after: accepted).map(\.id))
            }
            for (number, period) in Self.periods {
                var seen: Set<Int64> = []
                let newestOfEach: [StoredBackup] = group.filter {
                    seen.insert(period($0.time.seconds / 86_400)).inserted
                }
                kept.formUnion(newestOfEach.prefix(settings[number]).map(\.id))
            }
            expired.formUnion(all.filter { !kept.contains($0.id) }.map(\.id))
        }
        // The sources of restores, and each last success that the user has not given up.
        // A short ID that two backups have keeps both.
        let givenUp: Set<Substring> = Set(ledger.discarded.map { $0.prefix(beforeByte: "@") })
        var needed: Set<String?> = []
        for record in ledger.records.values {
            needed.formUnion([record.restore.source?.shortID, record.history.displaced])
            if let id = record.history.lastID, !givenUp.contains(id[...]) { needed.insert(id) }
        }
        return filter { expired.contains($0.id) && !needed.contains($0.shortID) }
    }

    /// Of backups sorted from the newest: that one, and each that holds far more than all later
    /// ones, unless the user has accepted the loss.
    private func lastOfEachSize(after accepted: UInt64) -> [StoredBackup] {
        var largest: Int64?
        return filter { backup in
            // One of unknown size is kept against those that are nearly empty.
            let size: Int64 = backup.size ?? 1 << 20
            defer { largest = Swift.max(largest ?? 0, size) }
            return largest.map { $0.isFarLess(than: size) && backup.label.order > accepted } ?? true
        }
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

extension RepositoryListing {
    /// The IDs of the snapshots that pruning removes.
    func surplus(_ settings: ResticSettings, _ ledger: BackupLedger) -> [String] {
        let expired: [StoredBackup] = backups.surplus(settings, ledger)
        let (ids, runs): (Set<String>, Set<String>) = (
            Set(expired.map(\.id)), Set(expired.map(\.label.run))
        )
        let kept: Set<String> = Set(backups.filter { !ids.contains($0.id) }.map(\.label.run))
        let images: [StoredBackup] = imageArchives.filter { archive in
            let label: BackupLabel = archive.label
            return !kept.contains(label.run)
                && (label.series == ledger.series || runs.contains(label.run))
        }
        return expired.flatMap { [$0.id, $0.receipt].compactMap { $0 } }
            + (orphans.filter { $0.label.series == ledger.series } + images).map(\.id)
    }
}

extension Int64 {
    /// Whether a backup of this size holds far less than one of that. Small volumes vary more.
    func isFarLess(than other: Int64) -> Bool {
        self < other / (other > 16 << 20 ? 2 : 10) || (self == 0 && other > 0)
    }
}
