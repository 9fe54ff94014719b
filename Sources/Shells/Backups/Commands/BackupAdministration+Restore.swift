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
        func show(_ text: String) {
            if exchange(&shown, with: text) != text { say("\(claim.title): \(text)") }
        }
        let start: Instant = .now
        var heardAt: Instant = start
        while true {
            try await Task.sleep(for: .milliseconds(500))
            guard let objects = try? await objects() else {
                show("waiting for this node's API")
                guard Instant.now - heardAt > .minutes(2) else { continue }
                throw BackupError.failed(
                    "the API does not respond; see \"podmesh doctor\". The restore goes on once it "
                        + "does, and \"podmesh backup list\" shows its progress")
            }
            heardAt = .now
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
            // An Event may be left from before its cause was removed.
            if heardAt - start > .seconds(5) { try await requireVolume(for: target, objects) }
            show(record?.runner == nil && !fix.hasBytePrefix("wait;") ? "\(state); \(fix)" : state)
        }
    }

    /// Fails if the PVC cannot get a volume to restore into.
    private func requireVolume(for target: BackupClaim, _ objects: BackupObjects) async throws {
        let claim: VolumeClaim = target.claim
        let lost: String? = objects.lostNode(of: target).map { "its node \($0) is gone" }
        let rejection: String? = target.volume == nil ? await api.provisioningFailure(claim) : nil
        guard let reason = lost ?? rejection else { return }
        throw BackupError.failed(
            "PVC \(claim.title) cannot get its data: \(reason)\nThe daemon keeps trying. "
                + "To restore into another StorageClass, run \"kubectl delete pvc --namespace "
                + "\(claim.namespace) \(claim.name)\", and restore the PVC with --class, such as "
                + "--class local")
    }
}
