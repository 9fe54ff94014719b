import Base
import JSON
import ReplicatedStorage

extension StorageSimulation {
    /// After ``run()``: exports that never end, of volumes that are then overwritten under power
    /// cuts. Their snapshots must stay while there is room, and be gone before the OSDs are full.
    package mutating func overwriteDuringExports() -> SimulationFailure? {
        world.createClaim("exported", mebibytes: 64, isShared: isSharing)
        endure(hasWorkload: false)
        let images: [String] = world.api.view.objects.claims.map(\.imageName)
        for image in images {
            world.ceph.images[image]?.hasSnapshot = true
            world.ceph.images[PoolContents.clone(of: image)] = ModelCeph.Image(
                bytes: 0, isNew: false, isClone: true, watchers: ["export/\(image)"])
        }
        while world.failure == nil {
            // Cuts during each boot could keep Ceph down for good, and then nothing is written.
            world.cutChance = 0
            wait("Ceph accepts writes") { $0.ceph.serves }
            world.cutChance = 0.2
            let kept: Int = images.count { world.ceph.images[$0]?.hasSnapshot == true }
            if kept < images.count, world.ceph.usedBytes < ModelCeph.osdBytes / 4 * 3 {
                world.fail(.correctness, "a snapshot was dropped although there was room")
            }
            if kept == 0 { break }
            if world.ceph.usedBytes > ModelCeph.osdBytes / 100 * 95 {
                world.fail(.correctness, "snapshots have filled the OSDs")
            }
            let isNear: Bool = world.ceph.usedBytes > ModelCeph.osdBytes / 4 * 3
            world.ceph.usedBytes += isNear ? 4 << 20 : 64 << 20
            world.tick()
        }
        world.ceph.usedBytes = 0
        endure(hasWorkload: false)
        return world.failure
    }
}

extension ModelCeph {
    fileprivate static let osdBytes: Int64 = 11 << 30

    var usage: OSDUsage? {
        OSDUsage([
            "dev": ["total": .integer(Self.osdBytes), "free": .integer(Self.osdBytes - usedBytes)]
        ])
    }
}
