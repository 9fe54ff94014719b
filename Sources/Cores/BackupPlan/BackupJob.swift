import Base
import JSON
import Objects
import ReplicatedStorage

/// What a node keeps from one ``BackupJob`` for the next. Losing it only costs time.
struct RepositoryMemory: Sendable {
    var locks: LockWatch = LockWatch()
    /// When a listing last showed that no other cluster writes this one's series.
    var listedAt: WallTime?
}

/// One run for one subject.
///
///     claim it in the ledger ──► work ──► post hooks ──► record the outcome ──► Events
///
/// A failure skips the rest of the work, and nothing after it.
struct BackupJob: Sendable {
    /// Those other than `action` become one when their turn comes, from what is known by then.
    private enum Step: Sendable, Equatable {
        case action(BackupAction)
        case claim, guardSeries, save, confirm, prune, beginOverwrite, record, report
    }

    /// One listing serves the backups that begin within so many seconds.
    private static let listingSeconds: UInt64 = 600
    private static let open: Step = .action(.open(mayCreate: false))

    let subject: BackupSubject
    private let node: String
    private let target: BackupClaim?
    /// As they were when the run began.
    let settings: ResticSettings
    private let ledger: BackupLedger
    private let record: BackupRecord
    private let label: BackupLabel
    private let idleHosts: Set<String>

    private var work: [Step] = [.claim]
    private var closing: [Step] = []
    private var current: Step?
    private var listing: RepositoryListing = RepositoryListing([])
    private var outcome: BackupOutcome
    private var hasOldData: Bool = false

    init?(_ subject: BackupSubject, _ planner: BackupPlanner, _ memory: RepositoryMemory) {
        guard let record = planner.ledger[subject] else { return nil }
        (self.subject, self.record, node) = (subject, record, planner.node)
        (settings, ledger) = (planner.settings, planner.ledger)
        target = planner.view.objects.claim(of: subject)
        label = BackupLabel(of: target, by: "\(node)@\(planner.view.address)", in: ledger)
        outcome = BackupOutcome(subject, planner, label)
        let idle: Set<String> = subject.isExclusive ? planner.view.alive : [node]
        idleHosts = Set(idle.map { ResticLock.host(node: $0, series: planner.ledger.series) })
        switch (subject, target) {
        case (.repository, _):
            work += [.action(.open(mayCreate: !ledger.hasOpened(settings.repository)))]
        case (.prune, _): work += [.action(.list), .guardSeries, Self.open, .prune]
        case (.check, _):
            work += [
                Self.open, .action(.list), .action(.check(ledger.scope(of: record, settings))),
            ]
        case (.restore, let target?): work += [.action(.inspect(target))]
        default:
            let age: Int64? = memory.listedAt.map { planner.view.wall.seconds - $0.seconds }
            if age?.magnitude ?? .max > Self.listingSeconds || record.size == nil {
                work += [.action(.list), .guardSeries]
            }
            // An interrupted run may have left a lock.
            if [subject, .prune, .check].contains(where: { ledger[$0]?.error.isEmpty == false }) {
                work += [Self.open]
            }
            work += attemptSteps + [.confirm]
        }
    }

    private var attemptSteps: [Step] {
        guard let target else { return [.save] }
        let home: String? = target.volume?.image == nil ? target.worker ?? node : nil
        return [.action(.listPods(namespace: target.claim.namespace, node: home)), .save]
    }

    var lockHost: String { ResticLock.host(node: node, series: ledger.series) }
    var isClaimed: Bool { !closing.isEmpty }
    var isWorking: Bool { !work.isEmpty }

    /// Whether the ledger still gives this node the run that it began. After a false verdict it
    /// does not, and what a backup saves may be pruned at any time.
    func isOwner(in ledger: BackupLedger) -> Bool {
        if subject.isBackup { return ledger[subject]?.run == label.run }
        return ledger[subject].map { $0.runner == node && $0.source == record.source } ?? false
    }

    /// The first cause counts.
    mutating func fail(_ message: String) {
        outcome.error = outcome.error ?? BackupOutcome.printable(message)
        work = []
    }

    /// Whether its next step writes the ledger, and so has to wait for a quorum.
    var needsLedger: Bool {
        [.claim, .guardSeries, .beginOverwrite, .record].contains(work.first ?? closing.first)
    }

    // MARK: Steps

    /// Nil at its end.
    mutating func next(
        _ planner: BackupPlanner?, _ memory: inout RepositoryMemory,
        _ out: inout Outbox<BackupEffect>
    ) -> BackupAction? {
        while let step = work.first ?? closing.first {
            current = step
            if let action = action(for: step, planner, &out) { return action }
            if step == .guardSeries, isWorking { memory.listedAt = planner?.view.wall }
            dropCurrent()
        }
        return nil
    }

    private mutating func dropCurrent() {
        if work.first == current {
            work.removeFirst()
        } else if closing.first == current {
            closing.removeFirst()
        }
    }

    private mutating func action(
        for step: Step, _ planner: BackupPlanner?, _ out: inout Outbox<BackupEffect>
    ) -> BackupAction? {
        if case .action(let action) = step { return action }
        guard let planner, planner.ledger.series == ledger.series,
            var newest = planner.ledger[subject]
        else {
            work = []
            return nil
        }
        switch step {
        case .claim:
            (newest.runner, newest.lastAttempt, newest.progress) = (node, planner.view.wall, 0)
            newest.run = subject.isBackup ? label.run : ""
            newest.flags.subtract([.requested, .readsData])
            return .write(planner.ledger.write([(subject, newest)]))
        case .guardSeries:
            guard planner.ledger.isShared(listing.backups) else { return nil }
            let name: String = planner.view.spareSeries
            return .write(
                .patch(BackupLedger.key, planner.ledger.patch(beginning: name, isShared: true)))
        case .save: return .save(target, label, outcome.attempt.options)
        case .confirm: return outcome.receipt.map { .confirm(target, $0) }
        case .prune:
            if let unreadable = listing.unreadable {
                onDamage(unreadable, in: .structure)
                return nil
            }
            return .prune(forgetting: listing.surplus(settings, ledger))
        case .beginOverwrite:
            guard isOwner(in: planner.ledger) else {
                fail("the restore was taken over")
                return nil
            }
            guard newest.flags.remove(.keepsData) != nil else { return nil }
            return .write(planner.ledger.write([(subject, newest)]))
        case .record:
            guard isOwner(in: planner.ledger) else {
                return outcome.attempt.saved.map {
                    .write(planner.ledger.write([], discarding: [label.uniqueName($0.id)]))
                }
            }
            return .write(outcome.write(over: newest, planner))
        case .report, .action:
            out.append(outcome.logLine(title: record.title))
            return outcome.warning(newest, planner)
        }
    }

    // MARK: Results

    mutating func onFinished(
        _ result: BackupResult, _ memory: inout RepositoryMemory, at now: Instant
    ) {
        switch (current, result) {
        case (.claim, .failure): work = []
        // They come again, with a newer ledger.
        case (.guardSeries, .failure), (.beginOverwrite, .failure), (.record, .failure): break
        case (.action(.runHook(let hook)), .failure(let failure)):
            dropCurrent()
            onFailure(of: hook, failure)
        case (.report, .failure), (.action(.oweHooks([])), .failure), (.action(.warn), .failure),
            (.action(.write), .failure):
            dropCurrent()
        case (_, .failure(let failure)): fail(failure.description)
        case (_, .success(.locks(let locks))):
            dropCurrent()
            // A restore takes no lock, and writes nothing to the repository.
            guard isWorking, !subject.isRestore,
                memory.locks.areStale(locks, idleHosts: idleHosts, at: now)
            else { return }
            work.insert(.action(.unlock(Set(locks.map(\.id)))), at: 0)
        case (_, .success(let response)):
            dropCurrent()
            if case .done = response { onDone() } else { onResponse(response) }
        }
    }

    private mutating func onFailure(of hook: BackupHook, _ failure: StorageError) {
        let message: String = hook.message(for: failure.description)
        guard !hook.isRequired else { return fail(message) }
        if hook.phase == .pre { outcome.attempt.hasRunHooks = false }
        warn("BackupHookFailed", message)
    }

    private mutating func noteRemoteHooks(_ phase: BackupHook.Phase) {
        for (index, hook) in outcome.attempt.options.hooks.enumerated() where hook.phase == phase {
            guard let cause = outcome.attempt.saved?.hookFailures[index] else { continue }
            onFailure(of: hook, StorageError(cause))
        }
    }

    private mutating func warn(_ reason: String, _ message: String) {
        if let target { closing.append(.action(.warn(target.warning(reason, message)))) }
    }

    /// Work that has ended counts although it was cancelled. A restore's last steps report no
    /// progress, and cannot be stopped.
    private mutating func onDone() {
        switch current {
        case .claim: closing = [.record, .report]
        case .action(.oweHooks(let hooks)) where !hooks.isEmpty:
            closing = hooks.map { .action(.runHook($0)) } + [.action(.oweHooks([]))] + closing
        case .guardSeries:
            let message: String =
                "a copy of this cluster, or this one before a rollback, has written backups of the "
                + "series \(ledger.series); those stay, and a new series begins"
            let own: ObjectKey = ObjectKey(.nodes, name: node)
            work = []
            closing = [.action(.warn(.ofBackup(own, uid: node, "BackupSeriesChanged", message)))]
        case .confirm:
            (outcome.isComplete, outcome.error) = (true, nil)
            noteRemoteHooks(.post)
            // It is better than none, and a failed run is repeated within the hour.
            if outcome.attempt.consistency == .unsynced, let defect = outcome.attempt.defect {
                fail("a backup was saved, but \(defect)")
            }
            markVolume()
        case .action(.restore(_, let options)):
            (outcome.isComplete, outcome.error) = (true, nil)
            markVolume()
            // From here on the hold alone keeps Pods away, however the user lifts it.
            if !record.defect.isEmpty, let volume = target?.volume, volume.image != nil {
                let name: String = VolumeAttachment.importName(ofVolume: volume.name)
                closing.append(.action(.write(.delete(ObjectKey(.volumeAttachments, name: name)))))
            }
            guard options.method == .keepingOld, let path = target?.volume?.localPath else { break }
            warn(
                "VolumeSetAside",
                "\(target?.worker ?? node) had other data than was backed up; it is in "
                    + "\(path).before-\(label.run)")
        case .action(.check(let scope)): outcome.checked = scope
        default: break
        }
    }

    /// A local volume that no Pod has used must not be created anew either.
    private mutating func markVolume() {
        let name: String = LocalProvisioner.createdAnnotation
        guard let volume = target?.volume, volume.image == nil,
            volume.metadata.annotations[name] == nil
        else { return }
        closing.append(
            .action(.write(.patch(volume.key, ["metadata": ["annotations": [name: "true"]]]))))
    }

    private mutating func onResponse(_ response: BackupResponse) {
        switch response {
        case .saved(let saved):
            let isRepeated: Bool = outcome.attempt.onSaved(saved)
            if let flaw = saved.flaw { fail(flaw) }
            if !isRepeated { noteRemoteHooks(.pre) }
            guard isWorking else { return }
            let check: [Step] = ledger.damage == nil ? [] : [.action(.readBack(saved.id))]
            work = (isRepeated ? attemptSteps : check) + work
        case _ where outcome.error != nil, .done, .hooks, .locks: break
        case .listing(let newest):
            listing = newest
            outcome.note(newest, title: label.title)
        case .volume(let state): planRestore(state)
        case .pods(let pods):
            let users: [Pod] = pods.filter { $0.uses(claim: target?.claim.name ?? "") }
            outcome.attempt.setPods(users)
            if outcome.attempt.saved == nil || target?.worker != nil { planHooks(among: users) }
        case .damage where subject.isBackup: outcome.attempt.isDamaged = true
        case .damage(let message):
            if case .action(.check(let scope)) = current { outcome.checked = scope }
            onDamage(message, in: outcome.checked ?? .all)
        }
    }

    private mutating func onDamage(_ message: String, in scope: CheckScope) {
        outcome.damage = RepositoryDamage(scope: scope, message: BackupOutcome.printable(message))
        let advice: String =
            subject.isRestore
            ? "choose another with --at, or get its sound files with --partial"
            : RepositoryDamage.remedy
        let name: String = subject.isRestore ? "backup" : "repository"
        var isIntact: Bool = hasOldData
        if case .action(.restore(_, let options)) = current, options.method == .inPlace {
            isIntact = false
        }
        let comfort: String = isIntact ? ", and the PVC's old data is intact" : ""
        fail("the \(name) is damaged\(comfort); \(advice): \(message)")
    }

    private mutating func planRestore(_ state: VolumeState) {
        guard let target else { return }
        hasOldData = state.hasData
        do {
            guard let method = try RestoreMethod(record, to: target, state) else {
                outcome.hasSurvived = true
                markVolume()
                guard state.stamp == nil, !record.snapshot.isEmpty else { return }
                return warn(
                    "VolumeKept",
                    "its data is from before podmesh 0.17, and is taken to be newer than its "
                        + "backup; if not, run \"\(target.command("restore"))\"")
            }
            let options: RestoreOptions = RestoreOptions(
                id: record.source, method: method, isPartial: record.flags.contains(.partial),
                stamp: label.run)
            work = [Self.open]
            if method == .inPlace, state.hasData { work += [.action(.readBack(record.source))] }
            // A repeated attempt must keep the old directory, too.
            if method != .keepingOld { work += [.beginOverwrite] }
            work += [.action(.restore(target, options))]
        } catch {
            fail(error.description)
        }
    }

    private mutating func planHooks(among pods: [Pod]) {
        guard let target else { return }
        let hooks: [BackupHook]
        do {
            hooks = try [BackupHook](of: target, among: pods)
        } catch {
            return fail(error.description)
        }
        let before: [BackupHook] = hooks.filter { $0.phase == .pre }
        let isRemote: Bool = target.worker != nil || target.volume?.image != nil
        outcome.attempt.hasRunHooks = !before.isEmpty
        if isRemote { outcome.attempt.setHooks(hooks) }
        guard !hooks.isEmpty else { return }
        if !isRemote {
            let after: [BackupHook] = hooks.filter { $0.phase == .post }
            work = [.action(.oweHooks(after))] + before.map { .action(.runHook($0)) } + work
        }
        // No application should wait between its hooks for a repository that is down.
        work = [Self.open] + work
    }
}
