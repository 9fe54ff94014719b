package import Base
import JSON
package import Objects
package import ReplicatedStorage

/// What `podmesh backup restore --pvc` checks and records. The daemons do the rest.
package struct RestoreRequest: Sendable {
    package let backup: StoredBackup
    /// The PVC to fill, which need not exist.
    package let target: ObjectKey
    private let existing: BackupClaim?
    private let home: String

    /// - Parameters:
    ///   - source: the PVC that was backed up.
    ///   - node: gets a new local PVC if the backup's own node is not Ready.
    package init(
        _ source: ObjectKey, as name: String?, until limit: WallTime?, from all: [StoredBackup],
        _ objects: BackupObjects, classes: [StorageClass], on node: String
    ) throws(StorageError) {
        if let old = objects.nodes.first(where: { !$0.supportsBackups }) {
            throw StorageError("a restore needs podmesh 0.16 on all nodes; upgrade \(old.name)")
        }
        let title: String = "\(source.namespace)/\(source.name)"
        guard
            let backup = all.without(objects.ledger?.unusable ?? [])
                .filter({ $0.label.title == title })
                .newest(preferring: objects.ledger?.series ?? "", until: limit)
        else {
            throw StorageError(
                "PVC \(title) has no backup\(limit.map { " until \($0.rfc3339)" } ?? ""); see "
                    + "\"podmesh backup list\"")
        }
        let key: ObjectKey = ObjectKey(
            .persistentVolumeClaims, namespace: source.namespace, name: name ?? source.name)
        (self.backup, target) = (backup, key)
        existing = objects.claims.values.first { $0.claim.key == key }
        let claim: VolumeClaim = existing?.claim ?? backup.label.claim(key)
        let storage: StorageClass? = classes.first { $0.name == claim.className }
        let isReplicated: Bool =
            existing?.volume.map { $0.image != nil } ?? storage?.isReplicated ?? false
        let former: Node? = objects.node(named: backup.label.node)
        let isHomeReady: Bool = former?.isReady == true && former?.isWorker == false
        home = isReplicated ? "" : isHomeReady ? backup.label.node : node

        let advice: String = "delete it, or restore into another with --as"
        if existing?.volume == nil, !isReplicated, storage?.isLocal != true {
            throw StorageError(
                "the StorageClass \"\(claim.className ?? "")\" is missing, or neither local nor "
                    + "replicated; create PVC \(key.name) with such a class first")
        }
        if existing?.volume != nil, existing?.place == nil {
            throw StorageError("PVC \(key.name) is neither local nor replicated; \(advice)")
        }
        if case .local(_, let own) = existing?.place, objects.node(named: own)?.isReady != true {
            throw StorageError("PVC \(key.name) is on \(own), which is not Ready; \(advice)")
        }
        if case .local(_, let own) = existing?.place, objects.node(named: own)?.isWorker == true {
            throw StorageError("PVC \(key.name) is on \(own), which is a worker; \(advice)")
        }
        guard !claim.isBeingDeleted else {
            throw StorageError("PVC \(key.name) is being deleted; wait until it is gone")
        }
        guard claim.isBlock == backup.label.isBlock else {
            throw StorageError("PVC \(key.name) has another volumeMode than the backup; \(advice)")
        }
        guard !isReplicated || claim.requestedBytes >= backup.label.bytes else {
            throw StorageError(
                "PVC \(key.name) is smaller than the backup's \(sizeText(backup.label.bytes)); "
                    + "expand it first")
        }
    }

    package var summary: String {
        let isOfEarlier: Bool =
            existing.map {
                $0.claim.title == backup.label.title && $0.claim.uid != backup.label.uid
            }
            ?? false
        let source: String =
            "the backup \(backup.shortID) of \(isOfEarlier ? "an earlier " : "")PVC "
            + "\(backup.label.title), taken at \(backup.time.rfc3339) "
            + "(\(backup.label.consistency), series \(backup.label.series))"
        let title: String = "\(target.namespace)/\(target.name)"
        return existing?.volume == nil
            ? "PVC \(title) is \(existing == nil ? "created and " : "")filled from \(source). "
                + "Nothing is overwritten."
            : "All data in PVC \(title) is overwritten with \(source)."
    }

    /// Whether an earlier command has asked for the same.
    package func isRecorded(in ledger: BackupLedger?) -> Bool {
        guard let claim = existing?.claim, claim.restoreHold != nil,
            let record = ledger?[.restore(claim.uid)]
        else { return false }
        return record.snapshot == backup.shortID && !record.flags.contains(.keepsData)
    }

    /// Call it before and after ``hold``. Pods that came later wait for the restore.
    package func requireUnused(by pods: [Pod]) throws(StorageError) {
        let isHeld: Bool = existing?.claim.restoreHold != nil
        let user: Pod? = pods.first {
            $0.uses(claim: target.name) && $0.nodeName != nil && !$0.isFinished
                && !(isHeld && $0.containerStatuses.allSatisfy { $0["containerID"] == nil })
        }
        guard let user else { return }
        throw StorageError(
            "Pod \(user.name) uses PVC \(target.name); scale its workload to zero, or restore "
                + "into another PVC with --as")
    }

    /// Keeps Pods from starting on the PVC, which it creates if need be.
    package var hold: ObjectWrite {
        var annotations: JSON = [RestoreHold.annotation: .string(RestoreHold.held.rawValue)]
        guard let claim = existing?.claim else {
            var json: JSON = backup.label.claim(target).json
            json["metadata"]?["annotations"] = annotations
            return .create(.persistentVolumeClaims, json)
        }
        annotations[BackupClaim.restoredAnnotation] = .some(.null)
        return .patch(
            target, ["metadata": ["uid": .string(claim.uid), "annotations": annotations]])
    }

    /// Takes ``hold`` back, unless the PVC was held before.
    package var release: ObjectWrite? {
        guard let claim = existing?.claim, claim.restoreHold == nil else { return nil }
        return .patch(target, ["metadata": ["annotations": [RestoreHold.annotation: .null]]])
    }

    /// - Parameter claim: as it is after ``hold``.
    package func record(for claim: VolumeClaim, in ledger: BackupLedger, at now: WallTime)
        throws(StorageError) -> ObjectWrite
    {
        guard existing?.claim.uid ?? claim.uid == claim.uid else {
            throw StorageError("PVC \(target.name) has changed meanwhile; repeat the command")
        }
        if isRecorded(in: ledger), var known = ledger[.restore(claim.uid)] {
            // It spares the pause after a failure.
            if !known.isRunning { known.flags.insert(.requested) }
            return ledger.write([(.restore(claim.uid), known)])
        }
        var record: BackupRecord = BackupRecord(claim.title, at: now)
        (record.snapshot, record.home) = (backup.shortID, home)
        return ledger.write([(.restore(claim.uid), record)])
    }
}
