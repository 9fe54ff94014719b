package import Base
import Objects
import ReplicatedStorage

/// How backups are going, for `podmesh backup list` and `podmesh doctor`.
package struct BackupReport: Sendable {
    /// The cluster's snapshot, or a PVC.
    package struct Row: Sendable, Equatable {
        package let title: String
        package let isCovered: Bool
        package var lastSuccess: WallTime?
        package var status: String
    }

    package private(set) var rows: [Row] = []
    package private(set) var problems: [(message: String, fix: String)] = []

    package init(_ objects: BackupObjects) {
        let ledger: BackupLedger? = objects.ledger
        let again: String = "remove the cause, and run \"podmesh backup now\""
        for (subject, record) in ledger?.sorted ?? [] where !record.error.isEmpty {
            switch subject {
            case .repository:
                problems.append(("cannot open the repository: \(record.error)", again))
            case .check:
                problems.append(
                    ("the last check failed: \(record.error)", "run \"podmesh backup check\" again")
                )
            case .prune:
                problems.append(
                    ("pruning failed: \(record.error)", "remove the cause; it is retried hourly"))
            case .cluster, .claim:
                problems.append(("the backup of \(record.title) failed: \(record.error)", again))
            case .restore: break
            }
        }
        let crowdedOut: Set<String> = objects.crowdedOut
        rows = [Self.row(BackupLabel.clusterTitle, ledger?[.cluster])]
        for target in objects.sortedClaims {
            let claim: VolumeClaim = target.claim
            var row: Row = Self.row(claim.title, ledger?[.claim(claim.uid)])
            if claim.restoreHold != nil {
                let (state, fix): (String, String) = Self.restore(
                    of: target, ledger?[.restore(claim.uid)], objects)
                row.status = "restore: \(state)"
                problems.append(("Pods wait for the restore of \(claim.title): \(state)", fix))
            } else if let reason = crowdedOut.contains(claim.uid)
                ? BackupClaim.overLimit : target.exclusion
            {
                row = Row(title: claim.title, isCovered: false, status: "not covered: \(reason)")
            }
            rows.append(row)
        }
        if let first = objects.sortedClaims.first(where: { crowdedOut.contains($0.claim.uid) }) {
            problems.append(
                (
                    "at most \(BackupLedger.claimsMax) PVCs are backed up, and "
                        + "\(first.claim.title) is not among them",
                    "annotate others with \(BackupClaim.annotation)=false"
                ))
        }
    }

    private static func row(_ title: String, _ record: BackupRecord?) -> Row {
        var status: String = record?.lastSuccess == nil ? "waiting for its first backup" : "ok"
        if let record, !record.error.isEmpty { status = "failed: \(record.error)" }
        if let record, record.isRunning { status = "running on \(record.runner)" }
        return Row(title: title, isCovered: true, lastSuccess: record?.lastSuccess, status: status)
    }

    /// Where a restore stands, and what the user can do about it.
    package static func restore(
        of target: BackupClaim, _ record: BackupRecord?, _ objects: BackupObjects
    ) -> (state: String, fix: String) {
        let claim: VolumeClaim = target.claim
        guard let record else {
            let release: String =
                target.volume?.image == nil
                ? "kubectl annotate pvc --namespace \(claim.namespace) \(claim.name) "
                    + "\(RestoreHold.annotation)-" : "delete the PVC"
            return ("it has no backup to restore", "to start without its data, \(release)")
        }
        let wait: String = "wait; \"podmesh backup list\" shows the progress"
        if record.isRunning {
            return ("\(sizeText(record.progress)) written on \(record.runner)", wait)
        }
        if !record.error.isEmpty {
            return ("failed: \(record.error)", "remove the cause; it is retried twice a minute")
        }
        if claim.restoreHold == .unplaced, target.volume == nil {
            return ("it gets a node with its first Pod", "start a Pod that uses it")
        }
        if !record.home.isEmpty, objects.node(named: record.home)?.isReady == false,
            target.volume == nil
        {
            return (
                "waiting for node \(record.home)",
                "join it, or run \"kubectl delete node \(record.home)\" to use another"
            )
        }
        guard record.lastSuccess == nil else { return ("finishing", wait) }
        guard record.home.isEmpty else { return ("waiting", wait) }
        return ("waiting for replicated storage", "see \"podmesh storage status\"")
    }
}
