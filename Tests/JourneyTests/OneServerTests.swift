import Testing

extension JourneyTests {
    /// The only server goes away under connected clients; see `Clients/connections/one_server.py`.
    @Suite(.serialized, .running(.oneServer)) struct OneServer {
        private static func run(_ check: String) async throws {
            let cluster = Cluster.oneServer
            var command = cluster.client(
                "connections/one_server",
                ["PYTHONPATH": "\(cluster.root)/Tests/JourneyTests/Clients"])
            command.arguments.append(check)
            let result = try await command.run()
            #expect(result.succeeded && result.lines.contains("ok \(check)"), "\(result)")
        }

        @Test func `its restart and its power cut harm nothing on workers`() async throws {
            try await Self.run("absence")
        }

        @Suite struct Slow {
            @Test func `after its cable was out, everything runs where it ran`() async throws {
                try await OneServer.run("cable")
            }
        }
    }
}
