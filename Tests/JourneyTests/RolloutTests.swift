import Testing

extension JourneyTests {
    /// Clients outside the cluster send requests through every node while Pods are replaced.
    @Suite(.serialized, .running(.shared)) struct Rollouts {
        let cluster = Cluster.shared

        @Test(.needsTraefik) func `rollouts and drains lose no request`() async throws {
            try await cluster.settle()
            try await cluster.perform("ingress")
            try await cluster.passChecks(of: "rollouts")
        }
    }
}
