import Testing

extension JourneyTests {
    /// Clients that keep their connections through a failover; see `Clients/connections/suite.py`.
    @Suite(.serialized, .needsTraefik, .running(.connected)) struct Connections {
        let cluster = Cluster.connected

        @Test(arguments: [
            "power_cut", "partition", "host_network", "lost_reset", "tunnel", "wireguard",
        ])
        func `clients with default settings work again`(check: String) async throws {
            var command = cluster.client(
                "connections/suite", ["PYTHONPATH": "\(cluster.root)/Tests/JourneyTests/Clients"])
            command.arguments.append(check)
            let result = try await command.run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }
    }
}
