import Testing

extension JourneyTests {
    /// Pushed and shared images; see `Clients/images/suite.py`.
    @Suite(.serialized, .running(.imaged)) struct Images {
        static func run(_ check: String) async throws {
            let cluster = Cluster.imaged
            let path = ["PYTHONPATH": "\(cluster.root)/Tests/JourneyTests/Clients"]
            var command = cluster.client("images/suite", path)
            command.arguments.append(check)
            let result = try await command.run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }

        @Test(arguments: [
            "two_runtimes", "getting_started", "archives", "secrecy", "sharing", "directory",
            "excluded_worker", "damaged_copies", "power_cuts",
        ])
        func `Pods run what was pushed or published`(check: String) async throws {
            try await Self.run(check)
        }

        /// Only `test --all` runs these.
        @Suite struct Slow {
            @Test(arguments: ["refusals", "deaths", "failover", "backups"])
            func `also when disks fill and nodes die`(check: String) async throws {
                try await Images.run(check)
            }
        }
    }
}
