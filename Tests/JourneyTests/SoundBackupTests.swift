import Testing

extension JourneyTests {
    /// Backups as applications judge them; see `Clients/backups/suite.py`.
    @Suite(.serialized, .running(.backedUp)) struct SoundBackups {
        static func run(_ check: String, _ variables: [String: String] = [:]) async throws {
            let cluster = Cluster.backedUp
            let path = ["PYTHONPATH": "\(cluster.root)/Tests/JourneyTests/Clients"]
            var command = cluster.client("backups/suite", path.merging(variables) { $1 })
            command.arguments.append(check)
            command.timeout = .seconds(1_800)
            let result = try await command.run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }

        @Test(arguments: ["sqlite", "pause", "missing_disk", "damage", "namespace", "copies"])
        func `the data comes back`(check: String) async throws { try await Self.run(check) }

        @Test func `a restored cluster neither acts as production nor starts on empty paths`()
            async throws
        {
            try await Self.run("safeguards")
        }

        @Test func `a worker's data comes back`() async throws { try await Self.run("worker") }

        /// Only `test --all` runs these. They need micromamba.
        @Suite struct Slow {
            @Test(arguments: [
                "sqlite", "postgres", "scattered_writes", "passwords", "lost_metadata", "full_disk",
                "helm", "failed_removal", "crowded_directory",
            ])
            func `also in rarer cases`(check: String) async throws {
                try await SoundBackups.run(check, ["BACKUP_RUNS": "20"])
            }

            @Test(arguments: [
                "sqlite", "postgres", "scattered_writes", "pause", "missing_disk", "namespace",
                "full_disk",
            ])
            func `also on a worker`(check: String) async throws {
                try await SoundBackups.run(check, ["PVC_ROLE": "worker"])
            }

            @Test(arguments: ["worker_files", "worker_damage", "worker_outages", "worker_disaster"])
            func `also between a server and a worker`(check: String) async throws {
                try await SoundBackups.run(check)
            }

            @Test(arguments: ["sqlite", "damage", "passwords", "lost_metadata", "worker_damage"])
            func `also with a current restic`(check: String) async throws {
                try await SoundBackups.run(check, ["NEWER_RESTIC": "1"])
            }
        }
    }
}
