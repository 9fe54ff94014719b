package import Base
package import JSON
package import Objects
package import ReplicatedStorage

/// Which backup a command asks for.
package struct BackupChoice: Sendable {
    package var series: String?
    package var limit: WallTime?
    /// The user says that a node with two addresses has moved, and was not cloned.
    package var acceptsNewAddress: Bool = false
    /// The StorageClass of a PVC that is created, if not the one that it had.
    package var className: String?
    private(set) var id: String?

    package init(series: String? = nil, until limit: WallTime? = nil) {
        (self.series, self.limit) = (series, limit)
    }

    package init(_ backup: StoredBackup) {
        (series, limit, id) = (backup.label.series, backup.time, backup.id)
    }

    /// The limit for the PVCs that go with a backup of the cluster, among ``accompanying(_:)``.
    package var dataLimit: WallTime? { id == nil ? limit : nil }

    /// If an ID has chosen a backup of the cluster, each PVC's backups end with the one nearest to
    /// it. That of the same run begins a little earlier or later.
    package func accompanying(_ all: [StoredBackup]) -> [StoredBackup] {
        guard id != nil, let time = limit else { return all }
        func distance(_ other: WallTime) -> Span { max(other, time) - min(other, time) }
        let nearest: [String: WallTime] = Dictionary(
            all.filter { $0.label.series == series }.map { ($0.label.title, $0.time) }
        ) { distance($0) <= distance($1) ? $0 : $1 }
        return all.filter { $0.time <= max(time, nearest[$0.label.title] ?? time) }
    }

    /// With which another command chooses the same.
    package var options: String {
        if let id { return " --at \(id.prefix(8))" }
        return (series.map { " --series \($0)" } ?? "")
            + (limit.map { " --at \($0.rfc3339)" } ?? "")
    }

    /// For an error that says that there is none.
    package var text: String {
        if let id { return " with the ID \(id.prefix(8)); see \"podmesh backup list\"" }
        return (series.map { " in the series \($0)" } ?? "")
            + (limit.map { " until \($0.rfc3339)" } ?? "") + "; see \"podmesh backup list\""
    }
}

/// What `podmesh backup restore --pvc` checks and records. The daemons do the rest.
package struct RestoreRequest: Sendable {
    /// In the root of a volume that was restored in part.
    package static let damageListName: String = "podmesh-damaged-files.txt"

    package let backup: StoredBackup
    /// The PVC to fill, which need not exist.
    package let target: ObjectKey
    private let existing: BackupClaim?
    private let home: String
    private let className: String?
    /// A newer backup is the default, but may be unsound or far smaller.
    private let alternative: StoredBackup?
    /// Leaves out the files that are damaged.
    package var isPartial: Bool = false
    /// The PVC as it was backed up, for its labels and annotations.
    package var original: JSON?

    /// - Parameters:
    ///   - source: the PVC that was backed up.
    ///   - node: gets a new local PVC if the backup's own node is not Ready, or is cordoned.
    package init(
        _ source: ObjectKey, as name: String?, _ choice: BackupChoice, from all: [StoredBackup],
        _ objects: BackupObjects, classes: [StorageClass], on node: String
    ) throws(BackupError) {
        let title: String = "\(source.namespace)/\(source.name)"
        let offered: [StoredBackup]? =
            choice.series == nil ? objects.ledger?.withoutClones(all) : nil
        let own: [StoredBackup] = (offered ?? all).without(objects.ledger?.unusable ?? [])
            .filter { $0.label.title == title }
        guard let backup = try own.choose(choice, objects.ledger) else {
            throw .failed("PVC \(title) has no backup\(choice.text)")
        }
        alternative = own.alternative(to: backup)
        let key: ObjectKey = ObjectKey(
            .persistentVolumeClaims, namespace: source.namespace, name: name ?? source.name)
        (self.backup, target) = (backup, key)
        existing = objects.claims.values.first { $0.claim.key == key }
        let claim: VolumeClaim = existing?.claim ?? backup.label.claim(key)
        className = choice.className
        let wanted: String? = choice.className ?? claim.className
        guard existing == nil || wanted == claim.className else {
            throw .failed(
                "PVC \(key.name) exists with another StorageClass; delete it, or restore into "
                    + "another with --as")
        }
        let storage: StorageClass? = classes.first { $0.name == wanted }
        let isReplicated: Bool =
            existing?.volume.map { $0.image != nil } ?? storage?.isReplicated ?? false
        let ready: [Node] =
            ([backup.label.node, node].compactMap(objects.node(named:))
            + objects.nodes).filter(\.isReady)
        home =
            isReplicated ? "" : (ready.first { !$0.isUnschedulable } ?? ready.first)?.name ?? node

        let advice: String = "delete the PVC, or restore into another with --as"
        if existing?.volume == nil, !isReplicated, storage?.isLocal != true {
            throw .failed(
                "the StorageClass \"\(wanted ?? "")\" is missing, or neither local nor "
                    + "replicated; restore a new PVC with --class and such a class, or see --class "
                    + "in \"podmesh storage enable --help\"")
        }
        if existing?.volume != nil, existing?.place == nil {
            throw .failed("PVC \(key.name) is neither local nor replicated; \(advice)")
        }
        if case .local(_, let own) = existing?.place, objects.node(named: own)?.isReady != true {
            throw .failed("PVC \(key.name) is on \(own), which is not Ready; \(advice)")
        }
        guard !claim.isBeingDeleted else {
            throw .failed("PVC \(key.name) is being deleted; wait until it is gone")
        }
        guard claim.isBlock == backup.label.isBlock else {
            throw .failed("PVC \(key.name) has another volumeMode than the backup; \(advice)")
        }
        let needed: Int64 = backup.bytesNeeded(in: claim)
        guard !isReplicated || claim.requestedBytes >= needed else {
            throw .failed(
                "PVC \(key.name) is smaller than the backup's \(sizeText(needed)); "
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
            + "\(backup.label.title), taken at \(backup.summary)"
        let title: String = "\(target.namespace)/\(target.name)"
        let change: String =
            existing?.volume == nil
            ? "PVC \(title) is \(existing == nil ? "created and " : "")filled from \(source). "
                + "Nothing is overwritten."
            : "All data in PVC \(title) is overwritten with \(source). Without room for both, "
                + "the old data is erased once the backup is verified, even if you cancel then."
        return change + backup.warning(alternative: alternative)
    }

    /// Whether an earlier command has asked for the same.
    package func isRecorded(in ledger: BackupLedger?) -> Bool {
        guard let claim = existing?.claim, claim.restoreHold != nil,
            let restore = ledger?[.restore(claim.uid)]?.restore
        else { return false }
        return restore.source?.shortID == backup.shortID && !restore.keepsData
            && restore.isPartial == isPartial
    }

    /// Call it before and after ``hold``. Pods that came later wait for the restore.
    package func requireUnused(by pods: [Pod]) throws(BackupError) {
        let isHeld: Bool = existing?.claim.restoreHold != nil
        let user: Pod? = pods.first {
            $0.uses(claim: target.name) && $0.nodeName != nil && !$0.isFinished
                && !(isHeld && $0.containerStatuses.allSatisfy { $0["containerID"] == nil })
        }
        guard let user else { return }
        throw .failed(
            "Pod \(user.name) uses PVC \(target.name); scale its workload to zero, or restore "
                + "into another PVC with --as")
    }

    /// Keeps Pods from starting on the PVC, which it creates if need be.
    package var hold: ObjectWrite {
        var annotations: JSON = [RestoreHold.annotation: .string(RestoreHold.held.rawValue)]
        guard let claim = existing?.claim else {
            var json: JSON = backup.label.claim(target).json
            // A copy must not pass for the original, which Helm or Argo CD may manage.
            if let original, VolumeClaim(original).key == target {
                json = VolumeClaim(original).unbound.json.recreated
            }
            if let className { json[path: ["spec", "storageClassName"]] = .string(className) }
            // Without it, a copy of a ReadWriteMany PVC might not mount where the original does.
            let fuse: String = "podmesh.io/allow-ceph-fuse"
            annotations[fuse] = original?["metadata"]?["annotations"]?[fuse]
            json = json.merged(with: ["metadata": ["annotations": annotations]])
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
        throws(BackupError) -> ObjectWrite
    {
        guard existing?.claim.uid ?? claim.uid == claim.uid else {
            throw .failed("PVC \(target.name) has changed meanwhile; repeat the command")
        }
        if isRecorded(in: ledger), var known = ledger[.restore(claim.uid)] {
            // It spares the pause after a failure.
            if !known.isRunning { known.isRequested = true }
            return ledger.write([(.restore(claim.uid), known)])
        }
        var record: BackupRecord = BackupRecord(claim.title, at: now)
        record.restore.setSource(backup)
        record.restore.home = home
        if isPartial {
            record.restore.isPartial = true
            record.restore.defect = "the files named in /\(Self.damageListName) were left out"
        }
        return ledger.write([(.restore(claim.uid), record)])
    }
}

extension [StoredBackup] {
    /// Of one PVC's backups, the newest sound one that the user may prefer to the chosen.
    func alternative(to chosen: StoredBackup) -> StoredBackup? {
        filter {
            $0.isSound && $0.label.order < chosen.label.order
                && (!chosen.isSound || chosen.size?.isFarLess(than: $0.size ?? 0) == true)
        }.newest(in: [chosen.label.series], until: nil)
    }
}

extension StoredBackup {
    /// The size of a replicated PVC that holds it. A local PVC may hold more than it has requested,
    /// ext4 needs room of its own, and CephFS counts the holes in files.
    fileprivate func bytesNeeded(in claim: VolumeClaim) -> Int64 {
        let isAlike: Bool = label.node.isEmpty && label.claim(claim.key).isShared == claim.isShared
        return max(label.bytes, isAlike ? 0 : (size ?? 0) / 4 &* 5)
    }

    /// Sentences to add to the summary of its restore.
    func warning(alternative: StoredBackup?) -> String {
        (isSound ? "" : " IT MAY BE INCONSISTENT; Pods wait until you accept it.")
            + (alternative.map { " --at can choose the earlier one of \($0.summary)." } ?? "")
    }
}
