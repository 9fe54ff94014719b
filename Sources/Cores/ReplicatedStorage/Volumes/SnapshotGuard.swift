import Base
package import JSON
import Objects

/// How full an OSD's disk is.
package struct OSDUsage: Sendable {
    /// Until the next look, and from there until Ceph frees the space, on a busy node.
    private static let reactionSeconds: Double = 20

    package let usedBytes: Int64
    package var totalBytes: Int64

    /// From `bluestore bluefs device info`. The OSD's counters would be up to six seconds old.
    package init?(_ json: JSON) {
        guard let total = json["dev"]?["total"]?.integer, let free = json["dev"]?["free"]?.integer,
            (1...1 << 56).contains(total), (0...total).contains(free)
        else { return nil }
        (usedBytes, totalBytes) = (total - free, total)
    }

    /// Whether it holds more than the volumes may take, or is about to fill up.
    func isNearlyFull(after earlier: (usage: OSDUsage, time: Instant)?, at now: Instant) -> Bool {
        var expected: Double = Double(usedBytes)
        if let earlier, usedBytes > totalBytes / 2 {
            let seconds: Double = max(1, Double((now - earlier.time).nanoseconds) / 1e9)
            expected += Double(usedBytes - earlier.usage.usedBytes) / seconds * Self.reactionSeconds
        }
        // Volumes alone stay below the first limit, and Ceph stops all writes at the second.
        return usedBytes >= totalBytes / 100 * 85 - (384 << 20)
            || expected >= Double(totalBytes) * 0.95
    }
}

/// Drops the snapshots of exports and backups before they fill this node's OSD.
///
/// A snapshot keeps what its volume overwrites, in space that is promised to nobody. A full OSD
/// stalls every volume, and a small one crashes. Each node watches its own, without the API.
struct SnapshotGuard: Sendable {
    /// An OSD that has grown by less is left alone, so that full but quiet volumes get backups.
    private static let growthBytesMin: Int64 = 32 << 20

    private let node: String
    private var last: (usage: OSDUsage, time: Instant)?
    /// The least that the OSD has held since the pool was last seen without a snapshot.
    private var calmBytes: Int64 = 0

    init(node: String) { self.node = node }

    /// Returns the task that looks for snapshots, if there must be none.
    mutating func onUsage(_ usage: OSDUsage?, at now: Instant) -> StorageTask? {
        guard let usage else { return nil }
        let isNearlyFull: Bool = usage.isNearlyFull(
            after: exchange(&last, with: (usage, now)), at: now)
        calmBytes = min(calmBytes, usage.usedBytes)
        guard isNearlyFull, usage.usedBytes - calmBytes >= Self.growthBytesMin else { return nil }
        return StorageTask(.snapshots, [.listSnapshots])
    }

    mutating func tasks(_ pool: PoolContents) -> [StorageTask] {
        let images: [String] = pool.leftovers.keys.filter { $0.containsBytes("@") }
            .map(PoolContents.volume).sorted()
        if images.isEmpty { calmBytes = last?.usage.usedBytes ?? 0 }
        return images.map { image in
            let clone: String = PoolContents.clone(of: image)
            let warning: StorageWarning = StorageWarning(
                subject: ObjectKey(.nodes, name: node), uid: node, reason: "SnapshotDropped",
                message: "the export or backup of \(image) was ended before its snapshot could "
                    + "fill the storage on \(node); run \"podmesh storage enable\" with a larger "
                    + "size on each storage node")
            // The snapshot goes last: its reader must know of the loss, and a cut must leave it
            // to be found again.
            return StorageTask(
                .snapshot(image),
                [
                    .evictWatchers(of: clone), .removeImage(clone),
                    .removeExportSnapshot(of: image), .warn(warning),
                ])
        }
    }
}
