package import Base
package import JSON
import Objects
import ReplicatedStorage

/// A second, small restic snapshot that says how a backup has turned out, and holds the PVC's
/// object. restic takes a snapshot's tags before it reads the data, and cannot change them without
/// locking the repository.
package struct BackupReceipt: Sendable, Equatable {
    package static let marker: String = "podmesh-receipt"

    /// The short ID of the backup.
    let backup: String
    let label: BackupLabel
    let consistency: BackupLabel.Consistency
    let size: Int64

    package var tags: [String] {
        [
            Self.marker, "of=\(backup)", "series=\(label.series)", "order=\(label.order)",
            "consistency=\(consistency.rawValue)", "size=\(size)",
        ]
    }
}

/// One of podmesh's backups in a restic repository.
package struct StoredBackup: Sendable, Equatable {
    package let id: String
    package let time: WallTime
    package let label: BackupLabel
    /// The ID of its ``BackupReceipt``.
    package fileprivate(set) var receipt: String?
    package fileprivate(set) var consistency: BackupLabel.Consistency
    /// Of its files together; nil for a backup of version 0.16.
    package fileprivate(set) var size: Int64?
    /// Its short ID before `restic copy` or `restic tag` gave it another.
    let firstID: String

    /// From an entry of `restic snapshots --json`; nil unless podmesh has made it.
    package init?(_ json: JSON, marker: String = BackupLabel.marker) {
        let (title, tags): (String, [String]) = (
            json["hostname"]?.string ?? "", json["tags"].strings
        )
        // They reach terminals and command lines, and anyone with the password can write them.
        guard let id = json["id"]?.string, id.utf8.count == 64, id.allSatisfy(\.isHexDigit),
            let time = json["time"].time, tags.contains(marker),
            (tags + [title]).allSatisfy({ $0.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } })
        else { return nil }
        (self.id, self.time, label) = (id, time, BackupLabel(title: title, tags: tags))
        firstID = String((json["original"]?.string ?? id).prefix(8))
        // `restic repair snapshots` leaves out what is lost.
        consistency =
            tags.contains("repaired")
            ? .damaged
            : label.needsReceipt ? .unconfirmed : label.consistency == .snapshot ? .snapshot : .live
    }

    /// It has 32 bits, so another backup may have it too.
    package var shortID: String { String(id.prefix(8)) }
    package var uniqueName: String { label.uniqueName(shortID) }
    package var isConfirmed: Bool { consistency != .unconfirmed }
    /// Whether it holds all of one instant.
    package var isSound: Bool { consistency == .snapshot || consistency == .hooks }

    package var summary: String {
        let facts: [String?] = [
            consistency.rawValue, size.map(Self.text), "series \(label.series)",
        ]
        return "\(time.rfc3339) (\(facts.compactMap { $0 }.joined(separator: ", ")))"
    }

    package static func text(ofSize bytes: Int64) -> String {
        bytes < 1 << 10 ? "\(bytes)" : bytes < 1 << 20 ? "\(bytes >> 10)Ki" : sizeText(bytes)
    }
}

/// The output of `restic snapshots`.
package struct RepositoryListing: Sendable {
    package private(set) var backups: [StoredBackup]
    /// Receipts whose backups are gone.
    package let orphans: [StoredBackup]
    /// The archives of pushed images. Each belongs to the cluster's backup of the same run.
    package let imageArchives: [StoredBackup]
    /// restic's words about snapshots that it has skipped.
    package let unreadable: String?

    package init(_ entries: [JSON], unreadable: String? = nil) {
        self.unreadable = unreadable
        imageArchives = entries.compactMap { StoredBackup($0, marker: BackupLabel.imagesMarker) }
        backups = entries.compactMap {
            StoredBackup($0) ?? StoredBackup($0, marker: BackupLabel.archiveMarker)
        }
        let all: [StoredBackup] = entries.compactMap {
            StoredBackup($0, marker: BackupReceipt.marker)
        }
        var receipts: [String: StoredBackup] = [:]
        for receipt in all {
            receipts[receipt.label.uniqueName(receipt.label.fields["of"] ?? "")] = receipt
        }
        for index in backups.indices where !backups[index].isConfirmed {
            let (label, id): (BackupLabel, String) = (backups[index].label, backups[index].firstID)
            // Those of version 0.17 have no order.
            guard
                let receipt = receipts.removeValue(forKey: label.uniqueName(id))
                    ?? receipts.removeValue(forKey: "\(id)@\(label.series)-0")
            else { continue }
            backups[index].receipt = receipt.id
            backups[index].consistency = receipt.label.consistency
            backups[index].size = receipt.label.fields["size"].flatMap { Int64($0) }
        }
        orphans = receipts.values.sorted { $0.id < $1.id }
    }
}
