import BackupPlan
package import Base
import Ceph
import HostSystem
import JSON
import NodeConfiguration
package import Objects
import ReplicatedStorage

/// `podmesh backup restore --pvc`.
extension BackupAdministration {
    /// - Parameter confirm: throws to leave everything as it is.
    package func restore(
        _ source: ObjectKey, as name: String?, until limit: WallTime?, confirm: () throws -> Void
    ) async throws {
        let objects: BackupObjects = try await objects()
        let request: RestoreRequest = try await RestoreRequest(
            source, as: name, until: limit, from: backups(objects), objects, classes: api.list(),
            on: configuration.name.text)
        if request.isRecorded(in: objects.ledger) {
            say("The restore of \(request.backup.shortID) is under way.")
        } else {
            try await request.requireUnused(by: api.list(in: source.namespace))
            say(request.summary)
            try confirm()
            try await api.perform(request.hold)
            do {
                try await request.requireUnused(by: api.list(in: source.namespace))
            } catch {
                if let release = request.release { try await api.perform(release) }
                throw error
            }
        }
        let claim: VolumeClaim = VolumeClaim(try await api.get(request.target) ?? [:])
        try await change { try request.record(for: claim, in: $0, at: .now) }
        try await follow(claim, request.backup)
    }

    private func follow(_ claim: VolumeClaim, _ backup: StoredBackup) async throws {
        let cancel: String =
            "kubectl annotate pvc --namespace \(claim.namespace) \(claim.name) "
            + "\(RestoreHold.annotation)-"
        say("The restore goes on if you interrupt this command. To cancel it: \(cancel)")
        var shown: String = ""
        while true {
            try await Task.sleep(for: .milliseconds(500))
            guard let objects = try? await objects() else { continue }
            guard let target = objects.claims[claim.uid], target.claim.restoreHold != nil else {
                let annotations: [String: String]? =
                    objects.claims[claim.uid]?.claim.metadata.annotations
                guard annotations?[BackupClaim.restoredAnnotation] == backup.shortID else {
                    throw StorageError("the restore was cancelled")
                }
                return say("PVC \(claim.title) is restored.")
            }
            let record: BackupRecord? = objects.ledger?[.restore(claim.uid)]
            if let record, !record.isRunning, !record.flags.contains(.requested),
                !record.error.isEmpty
            {
                throw StorageError("\(record.error)\nThe daemon keeps trying.")
            }
            let state: String = BackupReport.restore(of: target, record, objects).state
            if exchange(&shown, with: state) != state { say("\(claim.title): \(state)") }
        }
    }
}
