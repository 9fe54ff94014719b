package import Base
package import JSON
import Objects
import Store

/// The rule that copies of a cluster keep out of each other's backups. Each writes and prunes a
/// series of its own, and a rehearsal writes nothing.
///
/// A restore begins a new series. A cloned or rolled-back disk shows only in the repository, where
/// the original cannot be told from the copy. So both leave the series that they have shared.
extension BackupLedger {
    package var isRehearsal: Bool { notes[.rehearsal] != nil }

    /// Its own series, and then those that it descends from, the nearest first.
    var lineage: [String] {
        [series] + (notes[.ancestors] ?? "").splitBytes(separator: " ").map(String.init)
    }

    /// Whether another cluster writes this one's series, or has left it for that reason.
    func isShared(_ backups: [StoredBackup]) -> Bool {
        backups.contains { $0.label.sharedSeries == series }
            || backups.without(unusable).contains(where: isForeign)
    }

    /// Whether a copy that version 0.16 has restored from this cluster's snapshot has made it.
    func isOfRestoredCopy(_ backup: StoredBackup) -> Bool {
        backup.label.series == series
            && backup.label.era > version / StoreCore.revisionsSkippedByRestore
    }

    /// Whether it is in this cluster's series, but newer than all that this cluster has saved.
    func isForeign(_ backup: StoredBackup) -> Bool {
        let label: BackupLabel = backup.label
        if isOfRestoredCopy(backup) { return true }
        guard label.series == series, backup.receipt != nil else { return false }
        guard let record = self[label.uid.isEmpty ? .cluster : .claim(label.uid)],
            record.history.order > 0
        else { return label.order > version }
        return label.order > record.history.order
            || (label.order == record.history.order && record.failure == nil
                && record.history.lastID != backup.firstID)
    }

    /// Without the backups that a clone has added to this series, or to one that both have left.
    package func withoutClones(_ all: [StoredBackup]) -> [StoredBackup] {
        withoutFormerClones(all).filter { !isForeign($0) }
    }

    /// In a series that this cluster has left, a clone's backups come after this cluster's last
    /// ones, or from another address of a node after that node's first.
    func withoutFormerClones(_ all: [StoredBackup]) -> [StoredBackup] {
        let ids: Set<String> = Set(lastOwnIDs)
        let last: [StoredBackup] = all.filter { ids.contains($0.firstID) }
        var foreign: Set<String> = []
        for (series, own) in Dictionary(grouping: last.map(\.label), by: \.series) {
            let shared: [StoredBackup] = all.filter { $0.label.series == series }
            let writers: Set<String> = Set(own.compactMap(\.writer))
            func isOwn(_ label: BackupLabel) -> Bool { label.writer.map(writers.contains) ?? true }
            let ends: [String: UInt64] = Dictionary(
                own.map { ($0.uid, $0.order) }, uniquingKeysWith: max)
            let starts: [Substring?: UInt64] = Dictionary(
                shared.map(\.label).filter(isOwn).map { ($0.writerName, $0.order) },
                uniquingKeysWith: min)
            for backup in shared where !ids.contains(backup.firstID) {
                let label: BackupLabel = backup.label
                let start: UInt64? = isOwn(label) ? nil : starts[label.writerName]
                if label.order >= min(ends[label.uid] ?? .max, start ?? .max) {
                    foreign.insert(backup.id)
                }
            }
        }
        return all.filter { !foreign.contains($0.id) }
    }

    /// Of each subject's last backup whenever this cluster left a shared series, the newest first.
    private var lastOwnIDs: [String] {
        (notes[.lastOwn] ?? "").splitBytes(separator: " ").map(String.init)
    }

    /// A merge patch of the ConfigMap. Everything is backed up again, and no run or pending
    /// deletion carries over.
    package func patch(beginning name: String, isShared: Bool) -> JSON {
        let changes: [(BackupSubject, BackupRecord?)] = sorted.map { subject, old in
            var record: BackupRecord = old
            if subject.isBackup || old.isRunning { record.isRequested = true }
            record.runner = nil
            return (subject, record)
        }
        let last: [String] = sorted.filter { isShared && $0.subject.isBackup }
            .map { $0.record.history.lastID ?? "" }
        let notes: Notes = [
            .series: name, .ancestors: lineage.joined(separator: " "),
            .sharedSeries: isShared ? series : "",
            .lastOwn: (last + lastOwnIDs).prefix(2 * Self.claimsMax).joined(separator: " "),
        ]
        return patch(changes, notes, discarding: [], pruned: discarded.sorted())
    }
}

extension [StoredBackup] {
    /// Of one PVC's or the cluster's backups, the newest that is not later than `limit`, from the
    /// first series of the lineage that has one.
    package func newest(in lineage: [String], until limit: WallTime?) -> StoredBackup? {
        let early: [StoredBackup] = filter { $0.time.seconds <= limit?.seconds ?? .max }
        for candidates in [early.filter(\.isConfirmed), early] {
            for series in lineage {
                let own: [StoredBackup] = candidates.filter { $0.label.series == series }
                if let newest = own.max(by: { $0.label.order < $1.label.order }) { return newest }
            }
        }
        return nil
    }

    /// The same, or else from the only series that has one. Throws if there are several.
    package func choose(_ choice: BackupChoice, _ ledger: BackupLedger?) throws(BackupError)
        -> StoredBackup?
    {
        if let id = choice.id { return first { $0.id == id } }
        let limit: WallTime? = choice.limit
        let lineage: [String] = choice.series.map { [$0] } ?? ledger?.lineage ?? []
        let nearest: StoredBackup? = filter { ledger?.isOfRestoredCopy($0) != true }
            .newest(in: lineage, until: limit)
        if let nearest, nearest.label.series == ledger?.series { return nearest }
        let name: String? = nearest?.label.series ?? choice.series
        let each: [StoredBackup] = Dictionary(grouping: self, by: \.label.branch)
            .filter { [nil, $0, $1[0].label.series].contains(name) }
            .compactMap { $1.newest(in: [$1[0].label.series], until: limit) }
        guard each.count > 1 else { return each.first }
        let lines: [String] = each.sorted { ($0.time, $0.id) < ($1.time, $1.id) }.map { backup in
            let label: BackupLabel = backup.label
            let alike: [BackupLabel] = each.map(\.label).filter { $0.series == label.series }
            let parent: String? = alike.first { $0.era + 1 == label.era }?.branch
            return "\n    \(alike.count > 1 ? label.branch : label.series), "
                + "until \(backup.time.rfc3339)" + (label.writer.map { ", written by \($0)" } ?? "")
                + ((parent ?? label.parentSeries).map { ", a copy or successor of \($0)" } ?? "")
        }
        throw .failed(
            "the repository has backups of several clusters; choose one with --series:"
                + lines.joined())
    }

    /// Throws if a node has written the series from two addresses. Only the user knows whether it
    /// has moved, or whether a clone has written and the original has not run since.
    func checkWriters(of series: String, until limit: WallTime?) throws(BackupError) {
        let own: [StoredBackup] = filter { $0.label.series == series }
            .filter { $0.time.seconds <= limit?.seconds ?? .max }
            .sorted { $0.label.order > $1.label.order }
        var later: [Substring: String] = [:]
        for backup in own {
            guard let writer = backup.label.writer,
                let next = later.updateValue(writer, forKey: writer.prefix(beforeByte: "@")),
                next != writer
            else { continue }
            throw .failed(
                "\(writer) has written backups until \(backup.time.rfc3339), and \(next) since; if "
                    + "that is the same node, add --accept-new-address; if it is a clone, give "
                    + "--at with a time before it first ran")
        }
    }
}
