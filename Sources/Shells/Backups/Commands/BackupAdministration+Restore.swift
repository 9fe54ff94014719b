package import BackupPlan
import Base
import ClusterSetup
import HostSystem
import JSON
import NodeConfiguration
package import Objects
import ReplicatedStorage

/// `podmesh backup restore --pvc` and `accept`.
extension BackupAdministration {
    /// - Parameter confirm: throws to leave everything as it is.
    package func restore(
        _ source: ObjectKey, as name: String?, _ choice: BackupChoice, isPartial: Bool,
        confirm: () throws -> Void
    ) async throws {
        let objects: BackupObjects = try await objects()
        var request: RestoreRequest = try await RestoreRequest(
            source, as: name, choice, from: backups(objects), objects, classes: api.list(),
            on: configuration.name.text)
        request.isPartial = isPartial
        do {
            request.original = try await restic(objects).claim(of: request.backup)
        } catch {
            say("warning: cannot read the PVC's labels and annotations: \(error)")
        }
        if request.isRecorded(in: objects.ledger) {
            say("The restore of \(request.backup.shortID) is under way.")
        } else {
            try await request.requireUnused(by: api.list(in: source.namespace))
            say(request.summary)
            try confirm()
            try await api.restore(request.hold)
            do {
                try await request.requireUnused(by: api.list(in: source.namespace))
            } catch {
                if let release = request.release { try await api.perform(release) }
                throw error
            }
        }
        let claim: VolumeClaim = try await record(request)
        say(
            "The restore goes on if you interrupt this command. To cancel it: "
                + BackupClaim(claim, nil).releaseCommand)
        try await follow(claim, request.backup)
    }

    /// Call it once the PVC is held.
    func record(_ request: RestoreRequest) async throws -> VolumeClaim {
        let claim: VolumeClaim = VolumeClaim(try await api.get(request.target) ?? [:])
        try await change { try request.record(for: claim, in: $0, at: .now) }
        return claim
    }

    /// Lets Pods start on data that may be inconsistent, or else clears the warning of a backup
    /// that has lost data.
    package func accept(_ key: ObjectKey) async throws {
        let uid: String = VolumeClaim(try await api.get(key) ?? [:]).uid
        var result: String = ""
        try await change { ledger in
            if var record = ledger[.restore(uid)], record.restorePhase != .pending {
                (record.restore.defect, result) = (nil, "Its Pods may start.")
                return ledger.write([(.restore(uid), record)])
            }
            guard var record = ledger[.claim(uid)], record.history.showsLoss else {
                throw BackupError.failed(
                    "PVC \(key.namespace)/\(key.name) has no restore that waits, and no backup "
                        + "that has shrunk; see \"podmesh backup list\"")
            }
            record.history.acceptLoss()
            result = "Its earlier backups will expire like any others."
            return ledger.write([(.claim(uid), record)])
        }
        say(result)
    }

    func follow(_ claim: VolumeClaim, _ backup: StoredBackup) async throws {
        var shown: String = ""
        while true {
            try await Task.sleep(for: .milliseconds(500))
            guard let objects = try? await objects() else { continue }
            guard let target = objects.claims[claim.uid], target.claim.restoreHold != nil else {
                let annotations: [String: String]? =
                    objects.claims[claim.uid]?.claim.metadata.annotations
                guard annotations?[BackupClaim.restoredAnnotation] == backup.shortID else {
                    throw BackupError.failed("the restore was cancelled")
                }
                return say("PVC \(claim.title) is restored.")
            }
            let record: BackupRecord? = objects.ledger?[.restore(claim.uid)]
            if case .failed(let failure) = record?.state {
                throw BackupError.failed(
                    "\(failure)\nThe daemon keeps trying, and Pods wait. To give up: "
                        + target.releaseCommand)
            }
            let (state, fix): (String, String) = BackupReport.restore(of: target, record, objects)
            if case .awaitingAcceptance = record?.restorePhase {
                return say("\(claim.title): \(state); \(fix).")
            }
            if exchange(&shown, with: state) != state { say("\(claim.title): \(state)") }
        }
    }
}
