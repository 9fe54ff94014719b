import Base
import Objects
import ReplicatedStorage

/// What a node finds where it is to restore.
package struct VolumeState: Sendable, Equatable, Codable {
    package var hasData: Bool
    /// The last run that has backed it up or restored it, as `SERIES-ORDER`.
    package var stamp: String?
    /// What the old data of a local volume takes on the node's disk, and what is left there.
    package var usedBytes: Int64 = 0
    package var spareBytes: Int64

    package init(hasData: Bool, stamp: String?, spareBytes: Int64) {
        (self.hasData, self.stamp, self.spareBytes) = (hasData, stamp, spareBytes)
    }

    /// That run, and the start of each series that has followed its own.
    static func runs(from run: String, in lineage: [String]) -> [String] {
        [run] + lineage.prefix { $0 != BackupLabel.parts(ofRun: run).series }.map { "\($0)-0" }
    }

    /// The rule of a volume's identity. It has survived if it has taken part in the run that made
    /// the backup, or in a later one. A rehearsal's copy has another series, and a disk that was
    /// rolled back an earlier order. Before version 0.17, neither backups nor volumes had stamps.
    func hasSurvived(since runs: [String], isStamped: Bool) -> Bool {
        guard hasData else { return false }
        guard let own = stamp.map(BackupLabel.parts) else { return !isStamped }
        return runs.map(BackupLabel.parts).contains {
            $0.series == own.series && $0.order <= own.order
        }
    }
}

package struct RestoreOptions: Sendable, Equatable, Codable {
    /// The ``Restore/Source/id``.
    package let id: String
    package let method: RestoreMethod
    /// Leaves out the files that are damaged.
    package let isPartial: Bool
    /// The volume's new ``VolumeState/stamp``.
    package let stamp: String
}

/// The rule that a restore never makes things worse.
package enum RestoreMethod: Sendable, Equatable, Codable {
    /// The old data is replaced once all of the new is on the node's disk.
    case staged
    /// The same, but the old directory stays under another name. Nobody has agreed to its loss.
    case keepingOld
    /// The volume is erased first. If it has data, the backup is read back before.
    case inPlace

    /// Nil if the volume has survived, and needs no restore.
    init?(_ restore: Restore, to target: BackupClaim, _ state: VolumeState)
        throws(RunFailure)
    {
        guard let source = restore.source else {
            // Without a backup, whatever has survived is the only copy.
            guard state.hasData else { throw .noData }
            return nil
        }
        let isLocal: Bool = target.volume?.image == nil
        guard state.hasData else {
            self = isLocal ? .staged : .inPlace
            return
        }
        guard !restore.isPartial else {
            throw .other("--partial overwrites no data; restore into a new PVC with --as")
        }
        if restore.keepsData {
            if state.hasSurvived(since: restore.survivors, isStamped: source.size != nil) {
                return nil
            }
            guard isLocal else {
                throw .other(
                    "its volume holds other data than was backed up, as after a rehearsal; "
                        + "overwrite it with \"\(target.command("restore"))\", or keep it with "
                        + "\"\(target.releaseCommand)\"")
            }
            self = .keepingOld
            return
        }
        let size: Int64 = source.size ?? (isLocal ? 0 : target.volume?.bytes ?? 0)
        // Where even erasing makes no room, a staged attempt fails without harm.
        let fitsAlone: Bool = !isLocal || size <= state.spareBytes + state.usedBytes
        self = size > state.spareBytes && fitsAlone ? .inPlace : .staged
    }
}
