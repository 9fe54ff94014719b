import Base
import Objects
import ReplicatedStorage

/// Inspects a PVC's volume, and fills it from a backup unless it has survived.
struct RestoreJob: Job {
    private enum Outcome: Sendable { case unfinished, survived, restored }

    var state: JobState
    private let target: BackupClaim
    private var outcome: Outcome = .unfinished
    private var hasOldData: Bool = false
    /// What restic has said about damage in the backup.
    private var damage: String?

    init?(_ start: JobState) {
        guard let target = start.target else { return nil }
        (state, self.target) = (start, target)
        state.work += [.action(.inspect(target))]
    }

    mutating func action(for step: JobStep, _ newest: BackupRecord, _ ledger: BackupLedger)
        -> BackupAction?
    {
        guard step == .beginOverwrite else { return nil }
        guard state.isOwner(in: ledger) else {
            state.fail("the restore was taken over")
            return nil
        }
        guard newest.restore.keepsData else { return nil }
        var record: BackupRecord = newest
        record.restore.keepsData = false
        return .write(ledger.write([(state.subject, record)]))
    }

    mutating func onResponse(_ response: BackupResponse) {
        switch (state.current, response) {
        case (_, .volume(let volume)): plan(for: volume)
        case (.action(.restore(_, let options)), .done): onRestored(by: options.method)
        case (.action(.restore(_, let options)), .damage(let message)):
            onDamage(message, isIntact: hasOldData && options.method != .inPlace)
        case (_, .damage(let message)): onDamage(message, isIntact: hasOldData)
        default: break
        }
    }

    private mutating func plan(for volume: VolumeState) {
        let restore: Restore = state.record.restore
        hasOldData = volume.hasData
        let method: RestoreMethod?
        do {
            method = try RestoreMethod(restore, to: target, volume)
        } catch {
            return state.fail(error)
        }
        guard let method, let id = restore.source?.id else {
            outcome = .survived
            state.markVolume()
            guard volume.stamp == nil, restore.source != nil else { return }
            return state.warn(
                "VolumeKept",
                "its data is from before podmesh 0.17, and is taken to be newer than its "
                    + "backup; if not, run \"\(target.command("restore"))\"")
        }
        let options: RestoreOptions = RestoreOptions(
            id: id, method: method, isPartial: restore.isPartial, stamp: state.label.run)
        state.work = [.open]
        if method == .inPlace, volume.hasData { state.work += [.action(.readBack(id))] }
        // A repeated attempt must keep the old directory, too.
        if method != .keepingOld { state.work += [.beginOverwrite] }
        state.work += [.action(.restore(target, options))]
    }

    /// A restore's last steps report no progress and cannot be stopped, so it may succeed although
    /// it was cancelled.
    private mutating func onRestored(by method: RestoreMethod) {
        (outcome, state.failure) = (.restored, nil)
        state.markVolume()
        // From here on the hold alone keeps Pods away, however the user lifts it.
        if state.record.restore.defect != nil, let volume = target.volume, volume.image != nil {
            let name: String = VolumeAttachment.importName(ofVolume: volume.name)
            state.closing.append(
                .action(.write(.delete(ObjectKey(.volumeAttachments, name: name)))))
        }
        guard method == .keepingOld, let path = target.volume?.localPath else { return }
        state.warn(
            "VolumeSetAside",
            "\(target.worker ?? state.node) had other data than was backed up; it is in "
                + "\(path).before-\(state.label.run)")
    }

    private mutating func onDamage(_ message: String, isIntact: Bool) {
        damage = message.printable()
        let comfort: String = isIntact ? ", and the PVC's old data is intact" : ""
        state.fail(
            "the backup is damaged\(comfort); choose another with --at, or get its sound files "
                + "with --partial: \(message)")
    }

    func write(_ ended: BackupRecord, _ planner: BackupPlanner) -> ObjectWrite {
        let ledger: BackupLedger = planner.ledger
        var record: BackupRecord = ended
        if state.failure == nil { record.lastSuccess = planner.view.wall }
        if outcome == .survived { record.restore.defect = nil }
        if outcome == .restored { record.restore.keepsData = false }
        var changes: [(BackupSubject, BackupRecord?)] = [(state.subject, record)]
        // A restore that has made up for a loss should be the PVC's newest backup.
        let backup: BackupSubject = .claim(target.claim.uid)
        if outcome == .restored, var next = ledger[backup], next.history.showsLoss {
            (next.history.displaced, next.isRequested) = (nil, true)
            changes.append((backup, next))
        }
        guard let damage, state.hasSameRepository(as: planner) else { return ledger.write(changes) }
        return ledger.write(changes, ledger.notes(finding: damage, in: .all))
    }

    func caveat(_ record: BackupRecord, _ objects: BackupObjects) -> StorageWarning? {
        guard outcome == .restored, record.restore.defect != nil,
            let newest = objects.claim(of: state.subject)
        else { return nil }
        let (status, fix): (String, String) = BackupReport.restore(of: newest, record, objects)
        return newest.warning("RestoreNeedsAcceptance", "\(status); \(fix)")
    }
}
