import Base
package import JSON
import Objects

/// The images in Ceph's pool. A temporary one has the name of its volume, a dot and more.
package struct PoolContents: Sendable {
    package static let exportSnapshot: String = "export"

    /// Of the volumes that open.
    package private(set) var sizes: [String: Int64] = [:]
    /// Volumes that do not, such as those that are half removed.
    package private(set) var broken: Set<String> = []
    /// Temporary images and snapshots, with the space that each may come to take.
    package private(set) var leftovers: [String: Int64] = [:]
    /// Set by ``StorageAction/listImages(known:)``.
    package var unused: Set<String> = []
    /// Likewise: the temporary images that have a client.
    package var watched: Set<String> = []

    /// From `rbd ls` and `rbd ls --long`, which leaves out what it cannot open.
    package init(names: [String], details: JSON) {
        for entry in details.array ?? [] {
            guard let name = entry["image"]?.string, let bytes = entry["size"]?.integer else {
                continue
            }
            if let snapshot = entry["snapshot"]?.string {
                if snapshot == Self.exportSnapshot { leftovers["\(name)@\(snapshot)"] = bytes }
            } else if name.containsBytes(".") {
                // A clone shares the data of its snapshot.
                leftovers[name] = entry["parent"] == nil ? bytes : 0
            } else {
                sizes[name] = bytes
            }
        }
        for name in names where sizes[name] == nil && leftovers[name] == nil {
            if name.containsBytes(".") { leftovers[name] = 0 } else { broken.insert(name) }
        }
    }

    package static func clone(of image: String) -> String { "\(image).\(exportSnapshot)" }

    /// Each node has its own: two may be the coordinator at once.
    static func draft(of image: String, on node: String) -> String { "\(image).\(node).new" }

    static func isDraft(_ name: String) -> Bool { name.hasByteSuffix(".new") }

    static func volume(of name: String) -> String {
        String(name.prefix(beforeByte: ".").prefix(beforeByte: "@"))
    }

    package var volumes: Set<String> { broken.union(sizes.keys) }
    package var temporaryImages: [String] { leftovers.keys.filter { !$0.containsBytes("@") } }
    var volumeBytes: Int64 { SharedVolumes.footprint(of: sizes) }

    /// What is promised to each volume and snapshot. A draft counts for the volume that it becomes.
    func allocations(_ objects: StorageObjects) -> [String: Int64] {
        var bytes: [String: Int64] = sizes
        for volume in objects.volumes {
            if let image = volume.image, broken.contains(image) { bytes[image] = volume.bytes }
        }
        for (name, size) in leftovers {
            let owner: String = Self.isDraft(name) ? Self.volume(of: name) : name
            bytes[owner] = max(size, bytes[owner] ?? 0)
        }
        return bytes
    }
}

extension StorageObjects {
    /// Those that PersistentVolumes name.
    package var images: Set<String> { Set(volumes.compactMap(\.image)) }

    /// The PVCs whose image does not exist, as after storage has started over.
    ///
    /// - Parameter expected: the images that were named before the pool was listed.
    func claims(missingFrom pool: PoolContents, expected: Set<String>) -> [VolumeClaim] {
        let missing: Set<String> = expected.subtracting(pool.volumes)
        let uids: [String?] = volumes.filter { $0.image.map(missing.contains) == true }
            .map(\.claimUID)
        return claims.filter {
            uids.contains($0.uid) && !$0.isBeingDeleted && $0.restoreHold == nil
        }
    }
}
