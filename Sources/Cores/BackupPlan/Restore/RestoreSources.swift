package import Base
import Objects
package import ReplicatedStorage

/// The backups of PVCs that go with one of the cluster's snapshots.
package struct RestoreSources: Sendable {
    let lineage: [String]
    private let origin: StoredBackup
    private let ledger: BackupLedger?
    private let limit: WallTime?
    private let byTitle: [String: [StoredBackup]]

    /// - Parameter ledger: as the snapshot `origin` has it.
    package init(
        _ all: [StoredBackup], _ origin: StoredBackup, _ ledger: BackupLedger?,
        until limit: WallTime?
    ) {
        (self.origin, self.ledger, self.limit) = (origin, ledger, limit)
        lineage = ledger?.lineage ?? [origin.label.series]
        let own: [StoredBackup] = (ledger?.withoutFormerClones(all) ?? all).filter {
            ledger?.isOfRestoredCopy($0) != true
        }
        byTitle = Dictionary(grouping: own.without(ledger?.discarded ?? []), by: \.label.title)
    }

    package func backup(of claim: VolumeClaim) -> StoredBackup? {
        let named: [StoredBackup] = byTitle[claim.title] ?? []
        // That may be of a PVC that has taken its name since.
        if let later = named.newest(in: [origin.label.series], until: limit), later.isConfirmed,
            later.label.order > origin.label.order
        {
            return later
        }
        // The PVC may have been waiting for a restore, or have had no backup since one.
        func find(_ id: String?, under prefix: String = "") -> StoredBackup? {
            guard let id else { return nil }
            let found: [StoredBackup] = byTitle.values.joined().filter {
                ($0.id == id || $0.shortID == id) && $0.label.title.hasBytePrefix(prefix)
            }
            return found.count == 1 ? found.first : nil
        }
        // Tenants can write it.
        let restored: String? = claim.metadata.annotations[BackupClaim.restoredAnnotation]
        let own: [StoredBackup] = named.filter { $0.label.uid == claim.uid }
        return find(ledger?[.restore(claim.uid)]?.restore.source?.id)
            ?? own.filter(\.isConfirmed).newest(in: [origin.label.series], until: limit)
            ?? find(restored, under: "\(claim.namespace)/")
            ?? (try? own.choose(BackupChoice(until: limit), ledger))
    }

    package func line(_ title: String, _ backup: StoredBackup?) -> String {
        guard let backup else { return "\(title): NO BACKUP; its Pods will wait" }
        return "\(title): \(backup.summary)."
            + backup.warning(alternative: byTitle[title]?.alternative(to: backup))
    }

    /// Accounts for the PVCs in the repository that are not restored.
    package func lines(besides restored: Set<String>, in namespace: String? = nil) -> [String] {
        byTitle.sorted { $0.key < $1.key }.compactMap { title, backups in
            let parts: [String] = title.splitBytes(separator: "/").map(String.init)
            guard parts.count == 2, namespace ?? parts[0] == parts[0], !restored.contains(title),
                let last = backups.newest(in: lineage + backups.map(\.label.series), until: nil)
            else { return nil }
            return "\(title): NOT RESTORED, since its backup of \(last.summary) is of no PVC that "
                + "existed then. To get it: podmesh backup restore --namespace \(parts[0]) --pvc "
                + parts[1]
        }
    }
}
