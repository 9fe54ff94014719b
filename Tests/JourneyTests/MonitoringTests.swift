import Testing

extension JourneyTests {
    /// `podmesh logs`, `why` and `notify`; see `Clients/monitoring/suite.py`.
    @Suite(.serialized, .running(.monitored)) struct Monitoring {
        static func run(_ check: String) async throws {
            let cluster = Cluster.monitored
            let clients = "\(cluster.root)/Tests/JourneyTests/Clients"
            // Selenium is Debian's, like the browser that it drives.
            let result = try await Command(
                arguments: ["/usr/bin/python3", "-B", "\(clients)/monitoring/suite.py", check],
                environment: cluster.environment.merging(
                    ["PYTHONPATH": "\(clients):\(clients)/dashboard"]) { $1 },
                timeout: .seconds(900)
            ).run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }

        @Test(.needsTraefik) func `why finds the cause of each broken application`() async throws {
            try await Self.run("causes")
        }

        @Test(arguments: ["logs", "tenants", "dead_leader", "dashboard"])
        func `users are told, and find their logs`(check: String) async throws {
            try await Self.run(check)
        }

        /// Only `test --all` runs these.
        @Suite struct Slow {
            @Test(arguments: [
                "receivers", "lost_quorum", "crash_loop", "backups", "full_pvc", "full_disk",
            ])
            func `also when receivers, quorums and disks fail`(check: String) async throws {
                try await Monitoring.run(check)
            }
        }
    }
}
