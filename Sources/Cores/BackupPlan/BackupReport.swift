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

    package struct Problem: Sendable, Equatable {
        package let message: String
        package let fix: String
        package var isError: Bool = false
    }

    /// A problem that calls for a notification.
    package struct Failure: Sendable, Equatable {
        /// Nil if it is about the repository or the cluster's snapshot.
        package let claim: BackupClaim?
        /// Without the error, which may quote a hook's output.
        package let summary: String
    }

    private static let again: String = "remove the cause, and run \"podmesh backup now\""
    /// After so much more than the interval, a missing backup is an error.
    private static let delayMax: Span = .minutes(48 * 60)

    package private(set) var rows: [Row] = []
    /// Empty only if every PVC has a recent, sound backup, or has opted out.
    package private(set) var problems: [Problem] = []
    package private(set) var failures: [Failure] = []
    private let objects: BackupObjects
    private let now: WallTime
    private let present: Set<String>?

    /// - Parameter backups: what the repository has, if it was listed after the objects were read.
    package init(_ objects: BackupObjects, backups: [StoredBackup]? = nil, at now: WallTime) {
        present = backups.map { Set($0.filter(\.isConfirmed).map(\.shortID)) }
        (self.objects, self.now) = (objects, now)
        let optOut: String = "annotate it with \(BackupClaim.annotation)=false"
        guard objects.settings != nil else {
            if let first = objects.sortedClaims.first(where: \.needsBackups) {
                add(
                    "backups are off, so PVCs such as \(first.claim.title) have none",
                    "set restic.repository (docs/guides/backup.md), or \(optOut)")
            }
            return
        }
        addRepositoryProblems()
        if objects.ledger?.isRehearsal != true {
            for problem in problems { note(problem.message, of: nil) }
        }
        addRow(BackupLabel.clusterTitle, objects.ledger?[.cluster], of: nil)
        let crowdedOut: Set<String> = objects.crowdedOut
        for target in objects.sortedClaims {
            let claim: VolumeClaim = target.claim
            let record: BackupRecord? = objects.ledger?[.claim(claim.uid)]
            if claim.restoreHold != nil {
                let (state, fix): (String, String) = Self.restore(
                    of: target, objects.ledger?[.restore(claim.uid)], objects)
                rows.append(
                    Row(
                        title: claim.title, isCovered: true, lastSuccess: record?.lastSuccess,
                        status: "restore: \(state)"))
                add("Pods wait for the restore of \(claim.title): \(state)", fix)
            } else if let reason = crowdedOut.contains(claim.uid)
                ? BackupClaim.overLimit : target.exclusion
            {
                rows.append(
                    Row(title: claim.title, isCovered: false, status: "not covered: \(reason)"))
                guard target.needsBackups, target.exclusion != nil else { continue }
                add(
                    "PVC \(claim.title) is not backed up: \(reason)",
                    "back it up in another way, and \(optOut)")
            } else {
                addRow(claim.title, record, of: target)
            }
        }
        if let first = objects.sortedClaims.first(where: { crowdedOut.contains($0.claim.uid) }) {
            add(
                "at most \(BackupLedger.claimsMax) PVCs are backed up, and \(first.claim.title) is "
                    + "not among them", "annotate others with \(BackupClaim.annotation)=false")
        }
    }

    private mutating func add(_ message: String, _ fix: String, isError: Bool = false) {
        problems.append(Problem(message: message, fix: fix, isError: isError))
    }

    private mutating func note(_ message: String, of claim: BackupClaim?) {
        let summary: Substring = message.prefix(beforeByte: ":").prefix(beforeByte: ",")
        failures.append(
            Failure(
                claim: claim, summary: summary.prefix(1).uppercased() + summary.dropFirstBytes()))
    }

    /// Either way, since one of the two clocks may be wrong.
    private func age(_ time: WallTime?) -> Span { time.map { max(now - $0, $0 - now) } ?? .zero }

    private mutating func addRepositoryProblems() {
        guard let ledger = objects.ledger else { return }
        if let damage = ledger.damage {
            add(
                "the repository is damaged: \(damage.message)", RepositoryDamage.remedy,
                isError: true)
        }
        guard !ledger.isRehearsal else {
            return add(
                "this cluster is a rehearsal, and makes no backups",
                "when you are done, run \"podmesh reset --delete-volumes --force\"")
        }
        if let error = ledger[.repository]?.failure {
            add("cannot open the repository: \(error)", Self.again)
        }
        guard ledger.damage == nil else { return }
        if let error = ledger[.check]?.failure {
            add("the last check failed: \(error)", "run \"podmesh backup check\" again")
        } else if age(ledger.verifiedAt) > Self.delayMax {
            add(
                "no data has been read back since \(ledger.verifiedAt?.rfc3339 ?? "")",
                "run \"podmesh backup check --read-data\", and podmesh 0.17 on all servers")
        }
        if let error = ledger[.prune]?.failure {
            add("pruning failed: \(error)", "remove the cause; it is retried hourly")
        }
    }

    private mutating func addRow(_ title: String, _ record: BackupRecord?, of target: BackupClaim?)
    {
        guard objects.ledger?.isRehearsal != true else {
            return rows.append(Row(title: title, isCovered: false, status: "rehearsal"))
        }
        let interval: Span = objects.settings?.interval ?? .zero
        let delay: Span = age(record?.lastSuccess ?? record?.createdAt) - interval
        var problem: Problem? = record.flatMap { Self.doubt(about: $0.history, of: target) }
        if let node = target.flatMap(objects.lostNode) {
            let rest: String =
                record?.lastSuccess == nil
                ? ", which has no backup" : " and run \"\(target?.command("restore") ?? "")\""
            problem = Problem(
                message: "cannot be renewed, because node \(node) is gone",
                fix: "join it, or delete the PVC\(rest)")
        } else if let error = record?.failure {
            problem = Problem(message: "failed: \(error)", fix: Self.again)
        } else if record?.lastSuccess == nil {
            problem = Problem(message: "is still to come", fix: "run \"podmesh backup now\"")
        } else if present?.contains(record?.history.lastID ?? "") == false {
            problem = Problem(message: "is missing from the repository", fix: Self.again)
        } else if delay > min(interval, Self.delayMax) {
            problem = Problem(message: "is overdue", fix: "check the nodes and their clocks")
        }
        var status: String = objects.ledger?.damage == nil ? "ok" : "the repository is damaged"
        if let problem {
            add(
                "the backup of \(title) \(problem.message)", problem.fix,
                isError: delay > Self.delayMax)
            let isFirst: Bool = record?.lastSuccess == nil && record?.failure == nil
            if !isFirst || delay > .zero {
                note("the backup of \(title) \(problem.message)", of: target)
            }
            status = isFirst ? "waiting for its first backup" : problem.message
        }
        if let runner = record?.runner { status = "running on \(runner.node)" }
        rows.append(
            Row(title: title, isCovered: true, lastSuccess: record?.lastSuccess, status: status))
    }

    /// What speaks against a backup that has succeeded. The message follows "the backup".
    package static func doubt(about history: BackupHistory, of target: BackupClaim?) -> Problem? {
        if let defect = history.defect {
            return Problem(
                message: "is not sound: \(defect)",
                fix: "see \"Consistency\" in docs/guides/backup.md")
        }
        guard let target else { return nil }
        let fix: String = "restore an earlier one with --at, or run \"\(target.command("accept"))\""
        if let former = history.formerSize, let size = history.size {
            let sizes: [String] = [former, size].map(StoredBackup.text)
            return Problem(message: "has shrunk from \(sizes[0]) to \(sizes[1])", fix: fix)
        }
        if let displaced = history.displaced {
            return Problem(
                message: "is of an older copy of the volume than \(displaced) was", fix: fix)
        }
        guard history.size == nil, target.volume?.image == nil else { return nil }
        return Problem(
            message: "was read live by podmesh 0.16",
            fix: "upgrade its node, and run \"podmesh backup now\"")
    }

    /// Where a restore stands, and what the user can do about it.
    package static func restore(
        of target: BackupClaim, _ record: BackupRecord?, _ objects: BackupObjects
    ) -> (state: String, fix: String) {
        let claim: VolumeClaim = target.claim
        guard let record else {
            let release: String =
                target.volume?.image == nil ? target.releaseCommand : "delete the PVC"
            return ("it has no backup to restore", "to start without its data, \(release)")
        }
        let (home, phase): (String, Restore.Phase) = (record.restore.home, record.restorePhase)
        if record.restore.source == nil, phase == .pending {
            let state: String =
                "it has no backup, but its volume may have survived on \(home)"
            return (
                record.failure?.description ?? state,
                "join \(home) with its disk; or, to start on whatever it has, "
                    + target.releaseCommand
            )
        }
        let wait: String = "wait; \"podmesh backup list\" shows the progress"
        if let runner = record.runner {
            return ("\(sizeText(record.restore.writtenBytes)) written on \(runner.node)", wait)
        }
        if let failure = record.failure {
            return ("failed: \(failure)", "remove the cause; it is retried")
        }
        if claim.restoreHold == .unplaced, target.volume == nil {
            return ("it gets a node with its first Pod", "start a Pod that uses it")
        }
        if !home.isEmpty, objects.node(named: home)?.isReady == false,
            target.volume == nil
        {
            return (
                "waiting for node \(home)",
                "join it, or run \"kubectl delete node \(home)\" to use another"
            )
        }
        if let worker = target.worker, objects.node(named: worker)?.isReady == false,
            phase == .pending
        {
            return (
                "waiting for node \(worker)",
                "start it; \"podmesh doctor\" there says what it needs"
            )
        }
        switch phase {
        case .awaitingAcceptance(let defect):
            return (
                "the data is back, but may be inconsistent, because \(defect)",
                "to start its Pods on it, run \"\(target.command("accept"))\""
            )
        case .complete: return ("finishing", wait)
        case .pending where !home.isEmpty: return ("waiting", wait)
        case .pending: return ("waiting for replicated storage", "see \"podmesh storage status\"")
        }
    }
}
