import Base
import Objects
import ReplicatedStorage

/// What a check reads. Each scope includes the repository's structure.
package enum CheckScope: Sendable, Equatable {
    case structure
    /// From 1. restic assigns a pack file to a part by its name, so the parts never change.
    case part(Int, of: Int)
    case all

    func covers(_ other: CheckScope) -> Bool {
        self == .all || self == other || other == .structure
    }
}

/// What a read has found wrong with the repository.
package struct RepositoryDamage: Sendable, Equatable {
    /// The least that a check must read to show that it is gone.
    let scope: CheckScope
    package let message: String

    package static let remedy: String = "run \"podmesh backup repair\""

    fileprivate var note: String {
        switch scope {
        case .structure: "structure \(message)"
        case .part(let number, let count): "\(number)/\(count) \(message)"
        case .all: "all \(message)"
        }
    }
}

/// The rule that backups are read back: one part a day, and damage stays noted until a check that
/// covers it has passed. Meanwhile nothing is pruned, and each new backup is read back whole.
extension BackupLedger {
    package var damage: RepositoryDamage? {
        guard let note = notes[.damage] else { return nil }
        let word: Substring = note.prefix(beforeByte: " ")
        let numbers: [Int] = word.splitBytes(separator: "/").compactMap { Int($0) }
        return RepositoryDamage(
            scope: numbers.count == 2
                ? .part(numbers[0], of: numbers[1]) : word == "structure" ? .structure : .all,
            message: String(note.suffix(fromByte: " ").dropFirstBytes()))
    }

    /// When a check last read data.
    var verifiedAt: WallTime? {
        notes[.verifiedAt].flatMap { WallTime(rfc3339: $0) } ?? self[.check]?.createdAt
    }

    func scope(of check: BackupRecord, _ settings: ResticSettings) -> CheckScope {
        if check.readsData { return .all }
        if check.isRequested { return .structure }
        let last: Int = Int(notes[.verifiedPart].flatMap { UInt16($0) } ?? 0)
        return .part(last % settings[.verifyDays] + 1, of: settings[.verifyDays])
    }

    package func notes(finding message: String, in scope: CheckScope) -> Notes {
        let known: CheckScope = damage?.scope ?? .structure
        let wider: CheckScope = scope.covers(known) ? scope : known.covers(scope) ? known : .all
        return [.damage: RepositoryDamage(scope: wider, message: message).note]
    }

    /// A damaged part is read again the next day, since the network may have been at fault.
    func notes(afterChecking scope: CheckScope, finding message: String?, at now: WallTime) -> Notes
    {
        var changes: Notes = message.map { notes(finding: $0, in: scope) } ?? [:]
        if scope != .structure { changes[.verifiedAt] = now.rfc3339 }
        guard message == nil else { return changes }
        if let damage, scope.covers(damage.scope) { changes[.damage] = "" }
        if case .part(let number, _) = scope { changes[.verifiedPart] = "\(number)" }
        return changes
    }
}

extension BackupObjects {
    /// A repair must not take away what a restore is waiting for. Nor may it give up the backups of
    /// a PVC whose volume, once it is backed up again, might bring their lost data back.
    package func requireRepairable(givingUp lost: [StoredBackup] = []) throws(BackupError) {
        for target in sortedClaims {
            let (uid, title): (String, String) = (target.claim.uid, target.claim.title)
            let isHeld: Bool = target.claim.restoreHold != nil
            if isHeld, let record = ledger?[.restore(uid)], record.restorePhase == .pending,
                record.restore.source != nil
            {
                throw .failed(
                    "PVC \(title) is being restored; let that end, or cancel it with "
                        + "\"\(target.releaseCommand)\"")
            }
            let isRenewed: Bool = ledger?[.claim(uid)].map { $0.failure == nil } ?? false
            if target.exclusion == nil, isHeld || !isRenewed,
                lost.contains(where: { $0.label.uid == uid })
            {
                throw .failed(
                    "PVC \(title) was not backed up again, which might mend its damaged backups; "
                        + "see \"podmesh doctor\", or annotate it with "
                        + "\(BackupClaim.annotation)=false, and repeat the command")
            }
        }
    }
}
