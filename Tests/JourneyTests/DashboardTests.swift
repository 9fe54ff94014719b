import Testing

extension JourneyTests {
    /// `podmesh dashboard` in headless Chromium, driven by the programs in `Clients/dashboard`.
    @Suite(.serialized, .running(.shared)) struct Dashboard {
        let cluster: Cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        @Test func `the page shows a failover while its own server dies`() async throws {
            try await passChecks(of: "failover", ["VICTIM": try await cluster.leader()])
        }

        func passChecks(of program: String, _ variables: [String: String] = [:])
            async throws
        {
            let clients: String = "\(cluster.root)/Tests/JourneyTests/Clients"
            var environment: [String: String] = cluster.environment.merging(variables) { $1 }
            environment["PYTHONPATH"] = clients
            // Selenium is Debian's, like the browser that it drives.
            let result: CommandResult = try await Command(
                arguments: ["/usr/bin/python3", "-B", "\(clients)/dashboard/\(program).py"],
                environment: environment, timeout: .seconds(600)
            ).run()
            #expect(result.succeeded && result.lines.contains { $0.hasPrefix("ok ") }, "\(result)")
            for line in result.lines where line.hasPrefix("dashboard: ") { print(line) }
        }
    }
}
