import Base
import JSON
import Objects
import ReplicatedStorage

/// Decides from the ledger what one node does next.
///
/// A local PVC belongs to its server, a replicated one to the coordinator of replicated storage,
/// and everything else, also the PVCs of workers, to the first live server by name.
struct BackupPlanner: Sendable {
    /// A new PVC holds little, and its Pod may not be ready for its hooks.
    private static let firstDelay: Span = .minutes(60)

    let node: String
    let view: BackupView
    let settings: ResticSettings
    let ledger: BackupLedger

    private var objects: BackupObjects { view.objects }

    static func coordinator(_ view: BackupView) -> String? {
        view.objects.nodes.lazy.filter { view.alive.contains($0.name) && !$0.isWorker }
            .map(\.name).min()
    }

    var isCoordinator: Bool { Self.coordinator(view) == node }

    private func owns(_ subject: BackupSubject, besides running: [BackupSubject]) -> Bool {
        if let worker = objects.claim(of: subject)?.worker {
            // The former coordinator may still be at work there.
            return isCoordinator && view.alive.contains(worker)
                && !running.contains {
                    ledger[$0]?.runner?.node != node && objects.claim(of: $0)?.worker == worker
                }
        }
        return switch (subject, objects.claim(of: subject)?.place) {
        case (_, .local(_, let home)): home == node
        case (_, .replicated): view.storageNode == node
        case (.claim, nil), (.restore, nil): false
        case (_, nil): isCoordinator
        }
    }

    /// Whether a run for it makes sense, whoever does it. Half of a restore is never backed up.
    func isWanted(_ subject: BackupSubject) -> Bool {
        guard subject.isRestore || !ledger.isRehearsal else { return false }
        let claim: BackupClaim? = objects.claim(of: subject)
        switch subject {
        case .repository: return true
        case .cluster, .check, .prune: return ledger.hasOpened(settings.repository)
        case .claim:
            guard let claim, claim.exclusion == nil, claim.claim.restoreHold == nil else {
                return false
            }
            return ledger.hasOpened(settings.repository)
        case .restore:
            return claim?.claim.restoreHold != nil && claim?.claim.isBeingDeleted == false
                && ledger[subject]?.lastSuccess == nil
        }
    }

    /// Either way, so that a clock that was set back delays nothing.
    private func distance(to time: WallTime) -> Span { max(view.wall - time, time - view.wall) }

    private func isDue(_ subject: BackupSubject, _ record: BackupRecord) -> Bool {
        if record.isRequested { return true }
        let hasFailed: Bool = record.failure != nil
        if hasFailed, let attempt = record.lastAttempt {
            // A restore from a damaged repository would download everything again and again.
            let isUrgent: Bool =
                subject.isRestore
                ? ledger.damage == nil && record.failure != .noData
                : subject == .repository
            guard distance(to: attempt) >= (isUrgent ? .seconds(30) : .minutes(60)) else {
                return false
            }
        }
        let seconds: Int64 = 3_600 * Int64(settings[.intervalHours])
        func isOfThisPeriod(_ time: WallTime) -> Bool {
            time.seconds / seconds == view.wall.seconds / seconds
        }
        switch subject {
        case .repository: return !ledger.hasOpened(settings.repository) || hasFailed
        case .restore: return true
        case .check:
            return ledger.verifiedAt.map { $0.seconds / 86_400 } != view.wall.seconds / 86_400
        case .prune:
            guard ledger.damage == nil else { return false }
            return !isOfThisPeriod(record.lastSuccess ?? record.createdAt)
                || hasFailed || !ledger.discarded.isEmpty
        case .cluster, .claim:
            if let last = record.lastSuccess {
                return !isOfThisPeriod(last) || hasFailed
            }
            let born: WallTime? = objects.claim(of: subject)?.claim.metadata.creationTimestamp
            return born.map { distance(to: $0) >= Self.firstDelay } ?? true
        }
    }

    /// Whether backups give way to it. They do not to the retries of a restore that a worker can
    /// make fail, nor to the search for a volume without a backup.
    func preempts(_ subject: BackupSubject) -> Bool {
        guard subject.isRestore, let record = ledger[subject], record.restore.source != nil else {
            return false
        }
        return objects.claim(of: subject)?.worker == nil || record.failure == nil
            || record.isRequested
    }

    /// What this node could begin now: restores first, then the backups that have waited longest.
    /// Workers come last, so that none can keep the servers from their turn.
    var dueSubjects: [BackupSubject] {
        let running: [BackupSubject] = ledger.records.filter(\.value.isRunning).map(\.key)
        guard !running.contains(where: \.isExclusive) else { return [] }
        let due: [(subject: BackupSubject, record: BackupRecord)] = ledger.sorted.filter {
            !$1.isRunning && isDue($0, $1) && isWanted($0) && owns($0, besides: running)
                && (running.isEmpty || !$0.isExclusive)
        }
        func rank(_ subject: BackupSubject) -> Int {
            if objects.claim(of: subject)?.worker != nil, !preempts(subject) { return 3 }
            return subject.isExclusive ? 2 : subject.isBackup ? 1 : 0
        }
        let turns: [(Int, Int64, BackupSubject)] = due.map { subject, record in
            let takesTurns: Bool = subject.isBackup || rank(subject) == 3
            return (rank(subject), takesTurns ? record.lastAttempt?.seconds ?? 0 : 0, subject)
        }
        return turns.sorted(by: <).map(\.2)
    }

    func warning(_ subject: BackupSubject, _ message: String) -> BackupAction {
        let reason: String = subject.isRestore ? "RestoreFailed" : "BackupFailed"
        let own: ObjectKey = ObjectKey(.nodes, name: node)
        return .warn(
            objects.claim(of: subject)?.warning(reason, message)
                ?? .ofBackup(own, uid: node, reason, message))
    }

    // MARK: Keeping the ledger true

    /// Groups of writes. One that fails ends its group.
    ///
    /// - Parameter current: what this node is working on.
    func chores(besides current: BackupSubject?) -> [[BackupAction]] {
        let isCoordinator: Bool = isCoordinator
        let crowdedOut: Set<String> = isCoordinator ? objects.crowdedOut : []
        var interrupted: [String] = []
        var changes: [(BackupSubject, BackupRecord?)] = []
        var (warnings, restores): ([BackupAction], [[BackupAction]]) = ([], [])
        for (subject, old) in ledger.sorted where subject != current {
            var record: BackupRecord = old
            if let runner = old.runner,
                runner.node == node || (isCoordinator && !view.alive.contains(runner.node))
            {
                record.runner = nil
                record.failure = .other("the run on \(runner.node) was interrupted")
                if let run = runner.run {
                    interrupted.append(run)
                    record.history.order = BackupLabel.parts(ofRun: run).order
                }
                // Pods wait for it.
                if subject.isRestore { record.isRequested = true }
            } else if !isCoordinator || old.isRunning {
                continue
            } else if isObsolete(subject, crowdedOut) {
                changes.append((subject, nil))
                continue
            } else if subject.isRestore, let claim = objects.claim(of: subject) {
                restores.append(restoreChores(claim, old))
            } else if subject.isBackup || (subject == .prune && ledger.damage == nil),
                old.failure == nil, isWanted(subject),
                distance(to: old.lastSuccess ?? old.createdAt) > settings.interval * 2
            {
                record.failure = .overdue
            }
            guard record != old, let failure = record.failure else { continue }
            changes.append((subject, record))
            warnings.append(warning(subject, failure.description))
        }
        if isCoordinator { changes += missingRecords(besides: crowdedOut) }
        let write: BackupAction = .write(ledger.write(changes, discarding: interrupted))
        return (changes.isEmpty ? [] : [[write] + warnings]) + restores.filter { !$0.isEmpty }
    }

    private func isObsolete(_ subject: BackupSubject, _ crowdedOut: Set<String>) -> Bool {
        let claim: BackupClaim? = objects.claim(of: subject)
        switch subject {
        case .claim(let uid):
            return claim == nil || claim?.exclusion != nil || crowdedOut.contains(uid)
        case .restore: return claim?.claim.restoreHold == nil
        case .repository, .cluster, .check, .prune: return false
        }
    }

    private func missingRecords(besides crowdedOut: Set<String>) -> [(BackupSubject, BackupRecord?)]
    {
        let general: [(BackupSubject, String)] = [
            (.repository, ""), (.cluster, BackupLabel.clusterTitle), (.check, "check"),
            (.prune, "prune"),
        ]
        let claims: [(BackupSubject, String)] = objects.claims
            .filter { ledger[.claim($0)] == nil && $1.exclusion == nil && !crowdedOut.contains($0) }
            .map { (.claim($0), $1.claim.title) }.sorted(by: <)
        return (general.filter { ledger[$0.0] == nil } + claims)
            .map { subject, title in
                var record: BackupRecord = BackupRecord(title, at: view.wall)
                if subject.isBackup { record.history.order = ledger.version }
                return (subject, record)
            }
    }

    /// Finds a local PVC a node, and lets the Pods of a restored one start.
    private func restoreChores(_ target: BackupClaim, _ record: BackupRecord) -> [BackupAction] {
        let (claim, restore): (VolumeClaim, Restore) = (target.claim, record.restore)
        func annotate(_ annotations: JSON) -> BackupAction {
            .write(claim.patch(["metadata": ["annotations": annotations]]))
        }
        guard let volume = target.volume else {
            let selectedNode: String = "volume.kubernetes.io/selected-node"
            guard !restore.home.isEmpty, claim.metadata.annotations[selectedNode] == nil else {
                return []
            }
            if objects.node(named: restore.home) == nil {
                return claim.restoreHold == .unplaced
                    ? []
                    : [annotate([RestoreHold.annotation: .string(RestoreHold.unplaced.rawValue)])]
            }
            return view.alive.contains(restore.home)
                ? [annotate([selectedNode: .string(restore.home)])] : []
        }
        guard record.restorePhase != .pending else { return [] }
        let attachment: ObjectKey = ObjectKey(
            .volumeAttachments, name: VolumeAttachment.importName(ofVolume: volume.name))
        let policy: [BackupAction] =
            restore.retains && volume.isReclaimed
            ? [.write(volume.patch(["spec": ["persistentVolumeReclaimPolicy": "Retain"]]))] : []
        guard record.restorePhase == .complete else { return policy }
        // A volume that has survived was not restored.
        let source: JSON = restore.keepsData ? .null : .string(restore.source?.shortID ?? "")
        return policy + [
            .write(.delete(attachment)),
            annotate([RestoreHold.annotation: .null, BackupClaim.restoredAnnotation: source]),
        ]
    }
}
