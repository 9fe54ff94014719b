import Testing

extension JourneyTests {
    /// Machines of their own, of which one turns up at another address.
    @Suite(.serialized, .running(.moving)) struct Moving {
        @Test func `a copy is refused as long as its original runs`() async throws {
            try await Cluster.moving.passChecks(of: "copies")
        }
    }
}
