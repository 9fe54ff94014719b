import Testing

extension JourneyTests {
    /// What operators see of the mesh, and what strangers can do to it.
    @Suite(.serialized, .running(.shared)) struct Mesh {
        let cluster = Cluster.shared

        init() async throws { try await cluster.settle() }

        @Test func `members and metrics tell how it is, and noise changes nothing`() async throws {
            try await cluster.passChecks(of: "mesh")
        }
    }
}
