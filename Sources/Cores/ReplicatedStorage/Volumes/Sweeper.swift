import Base
import Objects

/// Removes from the pool what interrupted commands have left.
///
/// It never removes data: only temporary images, exports' snapshots, and images that were never
/// used and whose PVC is gone.
struct Sweeper: Sendable {
    /// A command that runs has mapped or renamed what it made within this time.
    private static let patience: Span = .minutes(1)

    private var idleSince: [String: Instant] = [:]

    var isWatching: Bool { !idleSince.isEmpty }

    /// - Parameter objects: at least as new as the pool's contents.
    mutating func tasks(_ objects: StorageObjects, _ pool: PoolContents, at now: Instant)
        -> [StorageTask]
    {
        var idle: [String: [StorageAction]] = [:]
        for name in pool.leftovers.keys {
            let image: String = PoolContents.volume(of: name)
            let clone: String = PoolContents.clone(of: image)
            if PoolContents.isDraft(name) {
                idle[name] = [.removeImage(name)]
            } else if name == clone || name.containsBytes("@"), !pool.watched.contains(clone) {
                let hasSnapshot: Bool =
                    pool.leftovers["\(image)@\(PoolContents.exportSnapshot)"] != nil
                idle[clone] =
                    [.removeImage(clone)] + (hasSnapshot ? [.removeExportSnapshot(of: image)] : [])
            }
        }
        let wanted: Set<String> = objects.images.union(objects.claims.map(\.imageName))
        for image in pool.unused.subtracting(wanted)
        where image.hasBytePrefix("pvc-") || SharedVolumes.isShared(image) {
            // As a draft, it is swept also if its removal is cut off.
            let draft: String = PoolContents.draft(of: image, on: "unclaimed")
            idle[image] = [.renameImage(image, to: draft), .removeImage(draft)]
        }
        idleSince = idleSince.filter { idle[$0.key] != nil }
        return idle.sorted { $0.key < $1.key }.compactMap { name, actions in
            let since: Instant = idleSince[name] ?? now
            idleSince[name] = since
            return now - since < Self.patience ? nil : StorageTask(.image(name), actions)
        }
    }
}
