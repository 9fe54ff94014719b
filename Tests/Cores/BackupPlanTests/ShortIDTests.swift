import BackupPlan
import Base
import JSON
import Objects
import ReplicatedStorage
import Testing

/// restic's short IDs have 32 bits, so two backups in a repository can share one.
@Suite struct ShortIDTests {
    private var world = BackupWorld()

    init() {
        world.addClaim("files", on: "b")
        world.settle()
        world.settle(afterHours: 1)
    }

    private var own: [StoredBackup] { world.backups.filter { $0.label.title == "default/files" } }
    private var twin: StoredBackup? { world.backups.first { $0.label.title == "other/twin" } }

    /// Another cluster's backup with the same short ID, and its receipt.
    private mutating func addTwin(of backup: StoredBackup) {
        let tags = ["podmesh", "series=other", "order=1", "uid=twin", "receipt=true"]
        _ = world.repository.add("twin", host: "other/twin", tags, at: world.wall, &world.random)
        var snapshot = world.repository.snapshots.removeLast()
        snapshot.json["id"] = .string(backup.shortID + String(repeating: "0", count: 56))
        world.repository.snapshots.insert(snapshot, at: 0)
        let receipt = [
            BackupReceipt.marker, "of=\(backup.shortID)", "series=other", "consistency=live",
        ]
        _ = world.repository.add("", host: "receipt", receipt, at: world.wall, &world.random)
    }

    @Test mutating func `an expired backup takes no other with it`() throws {
        for _ in 0..<4 {
            world.request(.claim(world.claim("files").uid))
            world.settle()
        }
        let expired = own[1]
        addTwin(of: expired)
        world.request(.prune)
        world.settle()
        #expect(twin != nil && !own.contains { $0.id == expired.id })
    }

    @Test mutating func `an incomplete backup takes no other with it`() throws {
        world.unreadable = ["files"]
        world.request(.claim(world.claim("files").uid))
        for _ in 0..<20 where own.count == 1 { world.run(seconds: 1) }
        try #require(own.count == 2)
        addTwin(of: own[1])
        world.settle()
        #expect(twin != nil && own.count == 1)
    }

    @Test mutating func `a discarded short ID that two backups have removes neither`() throws {
        addTwin(of: own[0])
        world.apply(try #require(world.objects.ledger).write([], discarding: [own[0].shortID]))
        world.settle()
        #expect(twin != nil && own.count == 1)
    }

    @Test mutating func `each backup has its own receipt`() {
        addTwin(of: own[0])
        #expect(own.map(\.consistency) == [.snapshot] && twin?.consistency == .live)
    }

    @Test mutating func `a restore reads the backup that was chosen`() throws {
        try world.restore("files", as: "copy")
        addTwin(of: own[0])
        world.settle()
        #expect(world.data[world.claim("copy").uid] == "files 1")
    }
}
