import Testing

extension JourneyTests.SoundBackups.Slow {
    /// See `Clients/backups/replicated.py`.
    @Test func `also from replicated volumes, whose snapshots never fill the pool`() async throws {
        let cluster = Cluster.backedUp
        let path = ["PYTHONPATH": "\(cluster.root)/Tests/JourneyTests/Clients"]
        var command = cluster.client("backups/replicated", path)
        command.timeout = .seconds(3_600)
        let result = try await command.run()
        #expect(result.succeeded && result.lines.contains("ok disaster"), "\(result)")
    }
}
