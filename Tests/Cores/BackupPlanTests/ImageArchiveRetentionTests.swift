import BackupPlan
import Base
import Testing

@Suite struct ImageArchiveRetentionTests {
    private var world = BackupWorld()

    private var runs: Set<String> {
        Set(world.backups.filter { $0.label.title == BackupLabel.clusterTitle }.map(\.label.run))
    }

    private mutating func addArchive(_ tags: [String]) {
        _ = world.repository.add("images", host: "images", tags, at: world.wall, &world.random)
    }

    @Test mutating func `pushed images stay exactly as long as their backup`() {
        addArchive([BackupLabel.imagesMarker, "series=other", "order=1"])
        var all: Set<String> = []
        for _ in 0..<20 {
            world.settle(afterHours: 24)
            for backup in world.backups where all.insert(backup.label.run).inserted {
                addArchive(backup.label.tags(ofImages: ["sha256:1"]))
            }
        }
        let kept = Set(world.repository.listing.imageArchives.map(\.label.run))
        #expect(runs.count < all.count && kept == runs.union(["other-1"]))
    }
}
