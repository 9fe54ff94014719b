package import BackupPlan
import Base
import HostSystem
import JSON

/// The output of `podmesh backup list`.
package enum BackupTable {
    /// - Parameter objects: nil on a machine without a cluster.
    package static func text(
        _ all: [StoredBackup], _ objects: BackupObjects?, of title: String?, as form: OutputForm
    ) -> String {
        let backups: [StoredBackup] = all.without(objects?.ledger?.discarded ?? [])
        // Attempts that were repeated stay in the repository until it is pruned.
        let ended: Set<String> = Set(backups.filter(\.isConfirmed).map(\.label.run))
        let shown: [StoredBackup] = backups.filter { title ?? $0.label.title == $0.label.title }
            .filter { $0.isConfirmed || !ended.contains($0.label.run) }
            .sorted { ($0.label.title, $0.time) < ($1.label.title, $1.time) }
        let rows: [BackupReport.Row] =
            (objects.map { BackupReport($0, backups: backups, at: .now).rows } ?? [])
            .filter { title ?? $0.title == $0.title }
        let stored: [[String]] = shown.map {
            [
                $0.label.title, $0.time.rfc3339, $0.consistency.rawValue, $0.shortID,
                $0.label.series,
                $0.size.map { form == .json ? "\($0)" : StoredBackup.text(ofSize: $0) } ?? "-",
            ]
        }
        let states: [[String]] =
            rows.map { [$0.title, $0.lastSuccess?.rfc3339 ?? "-", $0.status] }
            + deletions(
                among: all.filter { title ?? $0.label.title == $0.label.title }, objects?.ledger)
        guard form == .json else {
            return
                ([table(["NAME", "TIME", "CONSISTENCY", "ID", "SERIES", "SIZE"], stored)]
                + (objects == nil ? [] : [table(["NAME", "LAST SUCCESS", "STATUS"], states)]))
                .joined(separator: "\n\n")
        }
        return ClusterAdministration.indented([
            "backups": list(["name", "time", "consistency", "id", "series", "size"], stored),
            "status": list(["name", "lastSuccess", "status"], states),
        ])
    }

    /// A row for each name with backups that were given up, but are still in the repository.
    private static func deletions(among all: [StoredBackup], _ ledger: BackupLedger?) -> [[String]]
    {
        let pending: [StoredBackup] = all.filter {
            $0.isConfirmed
                && ledger?.discarded.isDisjoint(with: [$0.uniqueName, $0.shortID]) == false
        }
        let error: String = ledger?[.prune]?.failure?.description ?? ""
        let cause: String = error.isEmpty ? "" : "; pruning failed: \(error)"
        return Dictionary(grouping: pending, by: \.label.title).sorted { $0.key < $1.key }
            .map { [$0, "-", "deletion is pending for \($1.count) of its backups\(cause)"] }
    }

    private static func table(_ header: [String], _ rows: [[String]]) -> String {
        var table: TextTable = TextTable(header)
        for row in rows { table.append(row) }
        return table.text
    }

    private static func list(_ fields: [String], _ rows: [[String]]) -> JSON {
        .array(
            rows.map { row in
                .object(JSONObject(zip(fields, row).map { ($0, $1 == "-" ? .null : .string($1)) }))
            })
    }
}
