package import Base
import JSON
import Objects

/// How the runs for one subject have gone, and what is wanted of the next.
package struct BackupRecord: Sendable, Equatable {
    package enum Flag: String, Sendable {
        /// A command waits for the next run.
        case requested
        /// The next check reads all data.
        case readsData
        /// The restore leaves a volume alone that has survived with its data.
        case keepsData
        /// The restored PersistentVolume had the reclaim policy `Retain`.
        case retains
        /// The restore leaves out damaged files.
        case partial
    }

    /// `NAMESPACE/NAME` of a PVC, or the location of the repository.
    package var title: String
    package var createdAt: WallTime
    package var lastAttempt: WallTime?
    package var lastSuccess: WallTime?
    /// restic's short ID of the last good backup, or of the one to restore.
    package var snapshot: String = ""
    /// The full ID of the one to restore. Version 0.17 drops it.
    private var fullID: String = ""
    /// Of the last run; empty if it went well.
    package var error: String = ""
    /// The node that is working on it.
    package var runner: String = ""
    /// The ``BackupLabel/run`` of that node's backup.
    var run: String = ""
    /// The node that gets a local PVC that has no volume yet.
    package var home: String = ""
    /// How many bytes a restore has written.
    package var progress: Int64 = 0
    package var flags: Set<Flag> = []
    /// Why that backup is not sound. Pods wait for its restore until the user accepts that.
    package var defect: String = ""
    /// Of that backup; nil if version 0.16 has made it.
    package var size: Int64?
    /// What the PVC's backups held before they suddenly shrank.
    package var formerSize: Int64?
    /// The ``VolumeState/stamp`` that its last backup has left.
    var stamp: String = ""
    /// The last backup before an older copy took the volume's place. Pruning keeps it.
    var displaced: String = ""
    /// The user has accepted that backups up to this ``BackupLabel/order`` were far larger.
    var acceptedOrder: UInt64 = 0
    /// This cluster has saved no backup of it with a higher ``BackupLabel/order``; 0 if unknown.
    var order: UInt64 = 0
    /// For a restore: the runs that a surviving volume has taken part in, or is newer than.
    var survivors: [String] = []

    package init(_ title: String, at now: WallTime) { (self.title, createdAt) = (title, now) }

    init?(_ text: String) {
        guard let json = try? JSON(parsing: Array(text.utf8)), let time = json["createdAt"].time
        else { return nil }
        func field(_ name: String) -> String { json[name]?.string ?? "" }
        self.init(field("title"), at: time)
        (lastAttempt, lastSuccess) = (json["lastAttempt"].time, json["lastSuccess"].time)
        (snapshot, fullID, error) = (field("snapshot"), field("id"), field("error"))
        (runner, run, home) = (field("runner"), field("run"), field("home"))
        progress = json["progress"]?.integer ?? 0
        flags = Set(json["flags"].strings.compactMap(Flag.init))
        (defect, size, formerSize) = (
            field("defect"), json["size"]?.integer, json["formerSize"]?.integer
        )
        (order, acceptedOrder) = (UInt64(field("order")) ?? 0, UInt64(field("accepted")) ?? 0)
        (stamp, displaced) = (field("stamp"), field("displaced"))
        survivors = field("survivors").splitBytes(separator: " ").map(String.init)
    }

    var json: JSON {
        let fields: [(String, String?)] = [
            ("title", title), ("createdAt", createdAt.rfc3339),
            ("lastAttempt", lastAttempt?.rfc3339), ("lastSuccess", lastSuccess?.rfc3339),
            ("snapshot", snapshot), ("error", error), ("runner", runner), ("run", run),
            ("home", home), ("defect", defect), ("survivors", survivors.joined(separator: " ")),
            ("stamp", stamp), ("displaced", displaced), ("id", fullID),
            ("order", order > 0 ? "\(order)" : nil),
            ("accepted", acceptedOrder > 0 ? "\(acceptedOrder)" : nil),
        ]
        var json: JSON = [:]
        for case (let name, let text?) in fields where !text.isEmpty { json[name] = .string(text) }
        json["size"] = size.map(JSON.integer)
        json["formerSize"] = formerSize.map(JSON.integer)
        if progress > 0 { json["progress"] = .integer(progress) }
        if !flags.isEmpty {
            json["flags"] = .array(flags.map(\.rawValue).sorted().map(JSON.string))
        }
        return json
    }

    package var isRunning: Bool { !runner.isEmpty }

    /// What restic knows the backup to restore by.
    package var source: String { fullID.isEmpty ? snapshot : fullID }

    /// Makes this the record of a restore from that backup.
    mutating func setSource(_ backup: StoredBackup) {
        (snapshot, fullID, size) = (backup.shortID, backup.id, backup.size)
        defect = backup.isSound ? "" : "its backup is \(backup.consistency.rawValue)"
    }

    /// Whether the PVC seems to have lost data that its earlier backups have.
    package var showsLoss: Bool { formerSize != nil || !displaced.isEmpty }

    package mutating func acceptLoss() { (formerSize, displaced, acceptedOrder) = (nil, "", order) }
}
